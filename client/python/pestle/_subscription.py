"""Messages that the broker pushes: the credit for them, and the order in which they are handed over."""

import asyncio
import math
from collections import deque
from typing import Self

from ._consumer import Consumer
from ._delivery import Delivery
from ._options import ChannelConfig, check_range
from ._shared import Shared
from ._turn import Turn


class Subscription(Consumer):
    """An asynchronous iterator of deliveries, from Channel.subscribe(). It ends when it is closed."""

    def __init__(self, shared: Shared, open_consumers: set[Consumer], channel: ChannelConfig, prefetch: int) -> None:
        check_range("prefetch", prefetch, 1)
        self._name, self._prefetch = (channel.topic, channel.name), prefetch
        self._queue: deque[Delivery] = deque()  # the waiting deliveries, and some whose leases have ended
        self._waiting = asyncio.Lock()  # Without it, each message would wake all idle workers.
        self._turn = Turn()
        self._credit = 0
        # Workers sets the remaining fields.
        self._concurrency = math.inf
        self._stuck = 0  # running handlers whose leases are lost
        self._busy_lanes: set[tuple[str, str]] = set()
        super().__init__(shared, open_consumers, channel, self._enqueue)

    def _update(self) -> None:
        # The broker no longer counts the message of a stuck handler, so the subscription does. A handler
        # that holds a lane is the exception: the next copy of its message waits for it, and uses that credit.
        unable = self._name in self._shared.paused or self._stuck >= self._concurrency
        self._credit = 0 if unable else max(1, self._prefetch - (0 if self._busy_lanes else self._stuck))
        for link in self._links:
            if session := link.connection:
                session.set_credit(self._credit)
        super()._update()

    def _enqueue(self, delivery: Delivery) -> None:
        while self._queue and self._queue[0]._lease.state != "waiting":
            self._queue.popleft()
        self._queue.append(delivery)
        self._changed.set()

    def _find_next(self) -> Delivery | None:
        self._check_links()
        if self._credit:
            for delivery in self._queue:
                if delivery._lane not in self._busy_lanes:
                    return delivery
        return None

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> Delivery:
        self._shared.check_caller()
        woken = False
        if not self._workers:  # Their handlers are waited for in any case.
            self._note_taken([])
        while not self._closing:
            if not (delivery := self._find_next()):
                async with self._waiting:
                    if not self._closing and not self._find_next():
                        self._changed.clear()
                        woken = await self._changed.wait()
            elif not woken and self._turn.is_over(self._loop):
                await asyncio.sleep(0)
            else:
                self._queue.remove(delivery)
                if delivery._lease.hand_over():
                    if not self._workers:
                        self._note_taken([delivery])
                    return delivery
        raise StopAsyncIteration

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *exception: object) -> None:
        if any(exception):
            self._abandon_taken()
        await self.close()
