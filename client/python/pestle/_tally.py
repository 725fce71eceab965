"""What a batch remembers of its publishes."""

import asyncio
import contextlib
import copy
from collections.abc import Iterator

from ._errors import Error, NotStored, OutcomeUnknown
from ._handling import find_child_task, list_outputs
from ._outputs import Output, Outputs
from ._wire import Receipt


class Tally:
    """It keeps nothing of a stored message, and at most two errors. Any thread may add an error."""

    def __init__(self) -> None:
        self.pending: set[asyncio.Future[Receipt]] = set()
        self._first: dict[type[Error], Error] = {}
        self._creators = list_outputs()

    def list_owners(self) -> list[Outputs]:
        """Return the caller's handlers or, for a pool that has none, those that have created the batch."""
        return list_outputs() or [outputs for outputs in self._creators if not outputs.closed]

    def add(self, error: Error) -> None:
        self._first.setdefault(type(error), copy.copy(error))  # The original's traceback would keep the body alive.

    @contextlib.contextmanager
    def note_exception(self) -> Iterator[None]:
        """Fail the batch if a submit raises, because a pool may drop that exception."""
        try:
            yield
        except (NotStored, OutcomeUnknown) as error:
            self._add_raised(error)
            raise
        except Exception as error:
            self._add_raised(NotStored(f"the message was not stored: its submit raised {error!r}"))
            raise
        except BaseException as error:
            self._add_raised(
                OutcomeUnknown(f"the message may have been stored: its submit was interrupted by {error!r}")
            )
            raise

    def _add_raised(self, error: Error) -> None:
        self.add(error)
        Output(self.list_owners(), self, None).decide(error)

    def check(self) -> None:
        """Raise unless all messages are stored. NotStored is then true of every publish that has failed."""
        if self.pending:
            raise OutcomeUnknown("the message may have been stored: the client has stopped without its outcome")
        if error := self._first.get(OutcomeUnknown) or self._first.get(NotStored):
            for owner in self.list_owners():
                owner.note_report(self, find_child_task())
            raise copy.copy(error)
