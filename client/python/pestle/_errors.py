"""The exceptions, and the meaning of the broker's error frames."""

import logging

from ._codes import CODES, Code

log = logging.getLogger("pestle")


class Error(Exception):
    """A failure of the broker or the network. An invalid argument is a ValueError instead."""

    def __init__(self, text: str, code: str = "", retryable: bool = False) -> None:
        super().__init__(text)
        self.code = code
        """The broker's error code, such as TOPIC_FULL. It is empty if the broker sent none."""
        self.retryable = retryable
        """Whether the same request may succeed later."""


class NotStored(Error):
    """The message was not stored, and never will be."""


class OutcomeUnknown(Error):
    """The message may have been stored, or may still be. Only an idempotency key makes a retry safe."""


class LeaseLost(Error):
    """The delivery can no longer be answered. The broker delivers the message again."""


class Reject(Exception):
    """A handler raises Reject("reason") to make its message a dead letter without further attempts."""


class Postpone(Exception):
    """A handler raises Postpone(seconds) to get its message again later. No failure is counted."""

    def __init__(self, delay: float) -> None:
        super().__init__(delay)
        self.delay = delay


# Callers see the same codes for a refused publish as for a refused connection.
_USUAL_CODES = {"FORBIDDEN": "E_UNAUTHORIZED", "UNAUTHORIZED": "E_AUTH_FIRST"}
_UNLISTED = Code(cause=False, unknown=True, retry=False, closes=True)


def look_up(code: str) -> Code:
    """Return the first row of the table that matches a code."""
    for pattern, row in CODES.items():
        if pattern == code or (pattern.endswith("*") and code.startswith(pattern[:-1])):
            return row
    return _UNLISTED


def parse_error(frame: bytes) -> Error:
    """Decode "CODE text" or "CODE CAUSE text". A cause takes the place of the code."""
    text = frame.decode(errors="replace")
    code, cause, *_ = (text + " ").split(" ", 2)
    if code in CODES and look_up(cause).cause:
        code = _USUAL_CODES.get(cause, cause)
        text += "" if code == cause else f" ({code})"
    return Error(text, code, look_up(code).retry)
