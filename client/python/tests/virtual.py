"""Runs the same coroutines against both APIs, with a clock that advances only while all loops and threads are idle."""

import asyncio
import concurrent.futures
import contextlib
import faulthandler
import inspect
import selectors
import threading
from collections.abc import Callable, Coroutine
from pathlib import Path
from typing import Any
from unittest import mock

import pestle

from .support import PATIENCE

Job = Callable[[], Coroutine[Any, Any, object]]
Ready = list[tuple[selectors.SelectorKey, int]]

STEP = 0.1  # seconds


class Follower(selectors.DefaultSelector):
    """The selector of a blocking client's loop, which only the clock and its sockets wake."""

    def __init__(self) -> None:
        super().__init__()
        self._waiters: list[threading.Event] = []
        self.loop = asyncio.SelectorEventLoop(self)

    def select(self, timeout: float | None = None) -> Ready:
        if (ready := super().select(0)) or timeout == 0:
            return ready
        while self._waiters:
            self._waiters.pop().set()
        return super().select()

    def wait_until_idle(self) -> None:
        with contextlib.suppress(RuntimeError):  # The loop is closed.
            self.loop.call_soon_threadsafe(self._waiters.append, idle := threading.Event())
            while not idle.wait(0.01) and not self.loop.is_closed():
                pass


def _another_thread_is_runnable() -> bool:
    """Whether a thread runs or waits for a CPU. Only Linux tells; elsewhere, it looks like a slow application."""
    for task in Path("/proc/self/task").glob("*"):  # It lists a starting thread, which has no native_id yet.
        if int(task.name) != threading.get_native_id():
            with contextlib.suppress(OSError):  # The thread has ended.
                stat = (task / "stat").read_bytes()
                if stat.rpartition(b")")[2].split()[:1] in ([b"R"], [b"D"]):
                    return True
    return False


class Clock(selectors.DefaultSelector):
    now = 0.0
    follower: Follower | None = None

    def select(self, timeout: float | None = None) -> Ready:
        if (ready := super().select(0)) or timeout == 0:
            return ready
        if self.follower:
            self.follower.wait_until_idle()
            ready = super().select(0.001)
            if not ready and _another_thread_is_runnable():
                return ready
        if not ready:
            self.now += min(timeout or STEP, STEP)
        return ready


class Api:
    """Code for the blocking API runs on threads, where its awaits never suspend."""

    def __init__(self, blocking: bool) -> None:
        self.blocking, self.clock = blocking, Clock()
        self.loop = asyncio.SelectorEventLoop(self.clock)
        self._stop = threading.Event()

    def run[T](self, main: Coroutine[Any, Any, T]) -> T:
        faulthandler.dump_traceback_later(PATIENCE, exit=True)
        self.unhandled: list[object] = []
        self.loop.set_exception_handler(lambda _, context: self.unhandled.append(context))
        try:
            with (
                mock.patch("time.monotonic", lambda: self.clock.now),
                asyncio.Runner(loop_factory=lambda: self.loop) as runner,
            ):
                return runner.run(main)
        finally:
            faulthandler.cancel_dump_traceback_later()

    def create(self, address: str, **options: Any) -> Any:
        if not self.blocking:
            return pestle.Client(address, **options)
        follower = self.clock.follower = Follower()
        follower.loop.set_exception_handler(self.loop.get_exception_handler())
        with mock.patch("asyncio.new_event_loop", lambda: follower.loop):
            return pestle.sync.Client(address, **options)

    def spawn[T](self, code: Coroutine[Any, Any, T]) -> asyncio.Future[T]:
        if not self.blocking:
            return asyncio.create_task(code)
        pool = concurrent.futures.ThreadPoolExecutor(1)
        result = asyncio.wrap_future(pool.submit(_drive, code))
        pool.shutdown(wait=False)
        return result

    async def sleep(self, seconds: float) -> None:
        if not self.blocking:
            await asyncio.sleep(seconds)
            return
        self.loop.call_soon_threadsafe(self.loop.call_later, seconds, (over := threading.Event()).set)
        while not over.wait(0.1) and not self.loop.is_closed():
            pass

    def consume(
        self, client: Any, handler: Callable[[Any], Coroutine[Any, Any, object]], **options: int
    ) -> asyncio.Future[Any]:
        consume = client.channel("t", "c").consume
        if self.blocking:
            return self.spawn(call(consume, lambda delivery: _drive(handler(delivery)), stop=self._stop, **options))
        return self.spawn(call(consume, handler, **options))

    def enter(self, block: Any) -> Any:
        """Adapt a client, subscription or delivery of either API to "async with"."""
        return _Block(block) if self.blocking else block

    async def take(self, subscription: Any) -> Any:
        """Return the next delivery, or None at the end."""
        return next(subscription, None) if self.blocking else await anext(subscription, None)

    def stop(self, consuming: asyncio.Future[Any]) -> None:
        self._stop.set()
        if not self.blocking:
            consuming.cancel()


class _Block:
    def __init__(self, block: Any) -> None:
        self._block = block

    async def __aenter__(self) -> Any:
        return self._block.__enter__()

    async def __aexit__(self, *exception: object) -> Any:
        return self._block.__exit__(*exception)


class Pool:
    """Threads or tasks that run jobs for any caller, without that caller's context."""

    def __init__(self, api: Api, size: int) -> None:
        self._threads = concurrent.futures.ThreadPoolExecutor(size)
        self._jobs: asyncio.Queue[tuple[Job, asyncio.Future[None]]] = asyncio.Queue()
        self._tasks = [] if api.blocking else [asyncio.create_task(self._serve()) for _ in range(size)]

    async def run(self, job: Job) -> None:
        if self._tasks:
            done = asyncio.Future[None]()
            self._jobs.put_nowait((job, done))
            await asyncio.shield(done)
        else:
            self._threads.submit(_drive, job()).result()

    async def _serve(self) -> None:
        while True:
            job, done = await self._jobs.get()
            try:
                await job()
                done.set_result(None)
            except Exception as error:  # noqa: BLE001 - The future passes it on.
                done.set_exception(error)

    def close(self) -> None:
        self._threads.shutdown(wait=False)
        for task in self._tasks:
            task.cancel()


async def call(method: Callable[..., Any], *arguments: object, **options: object) -> Any:
    """Call a method of either API."""
    result = method(*arguments, **options)
    return await result if inspect.iscoroutine(result) else result


def _drive[T](code: Coroutine[Any, Any, T]) -> T:
    try:
        code.send(None)
    except StopIteration as end:
        result: T = end.value
        return result
    raise AssertionError("code for the blocking API has suspended")
