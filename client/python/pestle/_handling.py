"""Tracks which code is handling a delivery, in a handler or a "with" block."""

import asyncio
import itertools
import threading
from collections.abc import Callable, Mapping
from contextvars import ContextVar
from weakref import ref

from ._outputs import Outputs

moments = itertools.count(1)  # It orders events, even within one tick of a clock.


class Handlers:
    """The running handlers of one consumer."""

    def __init__(self) -> None:
        self.running: set[Handling] = set()
        self.ended = asyncio.Event()

    def include_caller(self) -> bool:
        """Report whether waiting for them would make the caller wait for itself."""
        handling = current.get()
        while handling and handling not in self.running:
            handling = handling.outer
        return handling is not None

    async def wait(self) -> None:
        while self.running:
            self.ended.clear()
            await self.ended.wait()


class Handling:
    """One run of a handler. Creating it, on any thread, makes it current for the caller and its new tasks."""

    __slots__ = (
        "__weakref__",
        "_handlers",
        "_last_callback",
        "delivered",
        "headers",
        "on_end",
        "outer",
        "outputs",
        "task",
    )

    def __init__(self, handlers: Handlers, headers: Mapping[str, str], delivered: int) -> None:
        self._handlers, self.headers = handlers, headers
        self.outer: Handling | None = current.get()
        self.delivered = delivered  # the moment at which the application got the message
        self.on_end: list[Callable[[], None]] = []
        self.outputs = Outputs()
        task = find_task()
        self.task = ref(task) if task else None
        self._last_callback = _find_last_callback() if task else None
        handlers.running.add(self)
        current.set(self)

    @property
    def running(self) -> bool:
        return self in self._handlers.running

    def may_have_new_task(self) -> bool:
        """Report whether it may have created a task that has yet to start. Yielding would double a message's cost."""
        last = _find_last_callback()
        return last is not None and last is not self._last_callback

    def is_within(self, other: "Handling") -> bool:
        """Report whether this is the other one, or a block inside it."""
        handling: Handling | None = self
        while handling and handling is not other:
            handling = handling.outer
        return handling is other

    def end(self) -> None:
        self.outputs.closed, self._last_callback = True, None
        self._handlers.running.discard(self)
        self._handlers.ended.set()
        while self.on_end:
            self.on_end.pop()()


current: ContextVar[Handling | None] = ContextVar("pestle.handling", default=None)
calling_thread: ContextVar[object] = ContextVar("pestle.calling_thread", default=None)  # of a blocking call


def list_running() -> list[Handling]:
    """Return the caller's handlers and blocks, the innermost first. A task may have outlived some of them."""
    running, handling = [], current.get()
    while handling:
        if handling.running:
            running.append(handling)
        handling = handling.outer
    return running


def _find_last_callback() -> object:
    """Return the last callback that the event loop has yet to run, or a new object if the loop does not tell."""
    ready = getattr(asyncio.get_running_loop(), "_ready", None)
    if ready is None:
        return object()
    return ready[-1] if ready else None


def list_outputs() -> list[Outputs]:
    """Return the publishes of the caller's handlers and blocks, which a new publish joins."""
    return [handling.outputs for handling in list_running() if not handling.outputs.closed]


def find_child_task() -> asyncio.Task[object] | None:
    """Return the current task if a handler has started it."""
    handling = current.get()
    if not handling or calling_thread.get():
        return None
    task = asyncio.current_task()
    return None if handling.task and handling.task() is task else task


def is_alive(caller: object) -> bool:
    """Report whether a result of find_caller() still runs."""
    if isinstance(caller, threading.Thread):
        return caller.is_alive()
    return isinstance(caller, asyncio.Task) and not caller.done()


def find_task() -> object:
    """Return the current task, or None on a thread without an event loop."""
    try:
        return asyncio.current_task()
    except RuntimeError:
        return None


def find_caller() -> object:
    """Return the application's thread or task."""
    return calling_thread.get() or asyncio.current_task()
