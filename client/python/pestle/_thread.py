"""An event loop on a thread of its own, which keeps heartbeats and leases going while callers block.

A signal handler may close the client in the middle of any call. Callers therefore take no lock, and
wait on a SimpleQueue, which is reentrant.
"""

import asyncio
import contextlib
import os
import queue
import threading
from collections.abc import Callable, Coroutine
from typing import Any

from ._errors import Error
from ._handling import calling_thread


class Call[T]:
    """A coroutine that one caller waits for."""

    def __init__(self, closed: type[Error]) -> None:
        self.task: asyncio.Task[T] | None = None
        self._closed, self._done = closed, False
        self._signal: queue.SimpleQueue[None] = queue.SimpleQueue()

    def end(self) -> None:
        self._done = True
        self._signal.put(None)

    def wait(self, timeout: float | None = None) -> bool:
        """Report whether the call has ended in time."""
        if not self._done:
            with contextlib.suppress(queue.Empty):
                self._signal.get(timeout=timeout and min(timeout, threading.TIMEOUT_MAX / 2))
        return self._done

    def result(self) -> T:
        self.wait()
        if not self.task or not self.task.done() or self.task.cancelled():
            raise self._closed("the client is closed")
        return self.task.result()

    def cancel(self) -> None:
        if self.task:
            self.task.cancel()


class LoopThread:
    def __init__(self) -> None:
        self._loop = asyncio.new_event_loop()
        self._stop = asyncio.Event()
        self._calls: set[Call[Any]] = set()
        self._process = os.getpid()
        self._thread = threading.Thread(target=self._run, name="pestle", daemon=True)
        self._thread.start()

    def _run(self) -> None:
        try:
            self._loop.run_until_complete(self._serve())
        finally:
            self._loop.close()
            for call in self._calls.copy():
                call.end()

    async def _serve(self) -> None:
        await self._stop.wait()
        if tasks := asyncio.all_tasks() - {asyncio.current_task()}:
            await asyncio.wait(tasks)  # They end soon, because the client is closed.

    def call[T](self, function: Callable[[], Coroutine[Any, Any, T]], closed: type[Error] = Error) -> T:
        """Run a coroutine with the caller's context variables. After stop(), it raises closed."""
        call = self.start(function, closed)
        try:
            call.wait()
        except BaseException:  # such as KeyboardInterrupt
            self._schedule(call.cancel)
            raise
        return call.result()

    def apply[T](self, function: Callable[[], T], closed: type[Error] = Error) -> T:
        """Like call(), for a plain function."""

        async def run() -> T:
            return function()

        return self.call(run, closed)

    def post(self, function: Callable[[], None]) -> None:
        """Run a plain function before the caller's later calls, without waiting. After stop(), it does nothing."""

        async def run() -> None:
            function()

        self.start(run)

    def start[T](self, function: Callable[[], Coroutine[Any, Any, T]], closed: type[Error] = Error) -> Call[T]:
        if os.getpid() != self._process:
            raise RuntimeError("a client does not survive fork(); create it in the child process")
        if threading.current_thread() is self._thread:
            raise RuntimeError("a callback must not call the client, because it runs on the client's thread")
        call: Call[T] = Call(closed)
        caller = threading.current_thread()

        async def run() -> T:
            calling_thread.set(caller)
            return await function()

        def end(_: object = None) -> None:
            self._calls.discard(call)
            call.end()

        def begin() -> None:
            if self._stop.is_set():
                end()
            else:
                call.task = self._loop.create_task(run())
                call.task.add_done_callback(end)

        self._calls.add(call)
        if not self._schedule(begin):
            end()
        return call

    def _schedule(self, callback: Callable[[], None]) -> bool:
        try:
            self._loop.call_soon_threadsafe(callback)
        except RuntimeError:  # The loop is closed.
            return False
        return True

    def stop(self) -> None:
        """Let the thread end after its present calls. Only the thread itself calls this."""
        self._stop.set()

    def join(self, timeout: float) -> None:
        if self._stop.is_set():
            self._thread.join(timeout)
