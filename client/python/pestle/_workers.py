"""The tasks of consume(), which pass deliveries to a handler and interpret how it ends."""

import asyncio
import concurrent.futures
import contextvars
import inspect
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from typing import Any

from ._delivery import Delivery
from ._errors import Error, log
from ._lease import Lease
from ._subscription import Subscription

Handler = Callable[[Delivery], Awaitable[object]]


def check_handler(handler: object) -> None:
    if not callable(handler) or inspect.isgeneratorfunction(handler) or inspect.isasyncgenfunction(handler):
        raise TypeError(f"the handler must be a function without yield, not {handler!r}")


async def _find_failure(result: object) -> BaseException | None:
    """Interpret what a handler has returned. A message is not finished while its work is undone."""
    while inspect.isawaitable(result) or isinstance(result, concurrent.futures.Future):
        result = await (asyncio.wrap_future(result) if isinstance(result, concurrent.futures.Future) else result)
    if isinstance(result, Iterator | AsyncIterator):
        return TypeError(f"the handler returned an iterator ({type(result).__name__}), which nothing would run")
    if result is False:  # as in pynsq
        return Error("the handler returned False")
    if isinstance(result, type) and issubclass(result, BaseException):
        return result()
    return result if isinstance(result, BaseException) else None


def _current_task() -> asyncio.Task[Any]:
    task = asyncio.current_task()
    assert task
    return task


class Workers:
    """Workers start when they are needed. A cancelled one ends after its delivery, and is replaced."""

    def __init__(self, subscription: Subscription, handler: Handler, concurrency: int, cancellable: bool) -> None:
        self._subscription, self._handler, self._cancellable = subscription, handler, cancellable
        subscription._concurrency = concurrency
        self._tasks = subscription._workers
        self._owner, self._context = _current_task(), contextvars.copy_context()
        self._earlier_cancellations = self._owner.cancelling()
        self._running: dict[Lease, asyncio.Task[None]] = {}
        self._leaving: set[asyncio.Task[None]] = set()  # workers that end once their delivery is answered
        self._stuck: dict[Lease, asyncio.TimerHandle] = {}  # each with the timer that cancels its handler
        self._ended: asyncio.Queue[asyncio.Task[None]] = asyncio.Queue()

    async def run(self) -> None:
        """Handle messages until the subscription is closed, refused or cancelled."""
        async with self._subscription:
            self._subscription._on_closed = self._ended.put_nowait
            while not self._subscription._closing:
                self._start_worker()
                self._tasks.discard(ended := await self._ended.get())
                self._leaving.discard(ended)
                if not ended.cancelled():
                    ended.result()

    def _start_worker(self) -> None:
        if len(self._tasks) - len(self._leaving) < self._subscription._concurrency:
            self._tasks.add(task := asyncio.create_task(self._work(), context=self._context.copy()))
            task.add_done_callback(self._note_end)

    def _note_end(self, task: asyncio.Task[None]) -> None:
        if not task.cancelled():
            task.exception()  # All workers get the same refusal, and run() raises only the first.
        self._ended.put_nowait(task)

    def _is_cancelled(self) -> bool:
        return self._owner.cancelling() > self._earlier_cancellations

    async def _work(self) -> None:
        await asyncio.sleep(0)  # An eager task starts before _start_worker() has counted it.
        subscription, task = self._subscription, _current_task()
        async for delivery in subscription:
            lease, lane = delivery._lease, delivery._lane
            self._running[lease], lease.on_loss = task, self._note_loss
            if lane:
                subscription._busy_lanes.add(lane)
            if len(self._running) == len(self._tasks):
                self._start_worker()
            try:
                await self._handle(delivery)
            finally:
                del self._running[lease]
                lease.on_loss = None
                if lane:
                    subscription._busy_lanes.remove(lane)
                if lease in self._stuck:
                    self._stuck.pop(lease).cancel()
                    self._count_stuck()
            if task.cancelling() or self._is_cancelled() or task in self._leaving:
                subscription._update()  # Another worker may wait for the lane.
                return
            del delivery  # An idle worker must not keep a large body.

    async def _handle(self, delivery: Delivery) -> None:
        raised: BaseException | None = None
        is_async = True
        delivery._enter()
        try:
            if not (is_async := inspect.isawaitable(call := self._handler(delivery))):
                raise TypeError("the handler must be an async function; use pestle.sync for blocking code")
            if (result := await call) is not None:
                raised = await _find_failure(result)
        except (KeyboardInterrupt, SystemExit) as error:
            await delivery._settle(error)
            raise
        except BaseException as error:
            if self._subscription._loop.is_closed():  # The garbage collector ends the coroutine.
                raise
            raised = error
        delivery._leave()
        delivery._lease.blocks[-1].on_wait = self._make_way
        interrupted = isinstance(raised, asyncio.CancelledError) and (self._is_cancelled() or delivery.lost)
        if await delivery._settle(raised, interrupted or not is_async) or raised is None or interrupted:
            return
        if not is_async:
            raise raised
        log.error("the handler failed at attempt %d of message %s", delivery.attempts, delivery.id, exc_info=raised)

    def _make_way(self) -> None:
        """Let another worker replace the caller. Each message would otherwise cost a round trip and a sync."""
        if self._subscription._prefetch > self._subscription._concurrency:
            self._leaving.add(_current_task())
            self._start_worker()

    def _note_loss(self, lease: Lease) -> None:
        # A cancellation can interrupt a write, so the handler keeps the time that its lease could have had.
        self._stuck[lease] = lease.connection.loop.call_at(lease.received + lease.table.longest, self._cancel, lease)
        self._count_stuck()

    def _cancel(self, lease: Lease) -> None:
        log.error("the handler of message %s has outlasted the broker's --max-msg-timeout", lease.id)
        if self._cancellable:
            lease.loss_seen = True
            self._running[lease].cancel()

    def _count_stuck(self) -> None:
        self._subscription._stuck = len(self._stuck)
        self._subscription._update()
