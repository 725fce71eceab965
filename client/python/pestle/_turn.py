"""Keeps a loop of calls that never have to wait from starving the connections."""

import asyncio

TURN = 0.005  # seconds


class Turn:
    """The time that some callers have used since the event loop last looked at its sockets and timers."""

    def __init__(self) -> None:
        self._end: float | None = None

    def is_over(self, loop: asyncio.AbstractEventLoop) -> bool:
        """Report whether the caller should yield."""
        if self._end is None:
            self._end = loop.time() + TURN
            loop.call_soon(self._reset)
            return False
        return loop.time() > self._end

    def _reset(self) -> None:
        self._end = None
