"""The deadlines of a client's publishes."""

import asyncio
import contextvars
from collections import OrderedDict
from collections.abc import Callable


class Deadlines[T]:
    """Items with the usual timeout expire in their order, so they share one timer. A timer for each would be a
    sixth of the cost of a publish."""

    def __init__(self, usual: float, expire: Callable[[T], None]) -> None:
        self._usual, self._expire = usual, expire
        self._queue: OrderedDict[T, float] = OrderedDict()
        self._timer: asyncio.TimerHandle | None = None  # it may be that of an item which has left the queue
        self._unusual: dict[T, asyncio.TimerHandle] = {}

    def add(self, loop: asyncio.AbstractEventLoop, item: T, timeout: float | None) -> float:
        """Return the deadline, by the event loop's clock."""
        if timeout:
            timer = self._unusual[item] = loop.call_later(timeout, self._expire, item)
            return timer.when()
        deadline = self._queue[item] = loop.time() + self._usual
        if not self._timer:
            self._wake_at(loop, deadline)
        return deadline

    def remove(self, item: T) -> None:
        if self._queue.pop(item, None) is None and (timer := self._unusual.pop(item, None)):
            timer.cancel()

    def stop(self) -> None:
        """Cancel the shared timer, once all items are removed."""
        if self._timer:
            self._timer.cancel()
            self._timer = None

    def _wake_at(self, loop: asyncio.AbstractEventLoop, moment: float) -> None:
        self._timer = loop.call_at(moment, self._expire_due, loop, moment, context=contextvars.Context())

    def _expire_due(self, loop: asyncio.AbstractEventLoop, moment: float) -> None:
        now = max(moment, loop.time())  # A timer may fire early by the clock's resolution.
        while self._queue:
            item, deadline = next(iter(self._queue.items()))
            if deadline > now:
                self._wake_at(loop, deadline)
                return
            del self._queue[item]
            self._expire(item)
        self._timer = None
