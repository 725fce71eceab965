"""Tracks which code is handling a delivery, in a handler or a "with" block."""

import asyncio
import itertools
import threading
from collections.abc import Callable, Mapping
from contextvars import ContextVar
from typing import Any
from weakref import ref

from ._errors import Error
from ._loop import list_ready
from ._outputs import Output, Outputs

moments = itertools.count(1)  # It orders events, even within one tick of a clock.

_MOST_TURNS = 100  # how many turns of the event loop a handler's tasks get to reach a publish; one may spin for ever
_BLIND_TURNS = 5  # the same if the loop does not tell whether they can run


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
        "on_return",
        "on_wait",
        "outer",
        "outputs",
        "task",
        "thread",
    )

    def __init__(self, handlers: Handlers, headers: Mapping[str, str], delivered: int) -> None:
        self._handlers, self.headers = handlers, headers
        self.outer: Handling | None = current.get()
        self.delivered = delivered  # the moment at which the application got the message
        self.on_return: list[Callable[[], None]] = []
        self.on_wait: Callable[[], None] | None = None  # called if the answer waits after the handler has returned
        task = find_task()
        self.task = ref(task) if task else None
        self.thread = threading.get_ident()  # the one that runs the handler
        self.outputs = Outputs(self.task)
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

    def may_have_outputs(self) -> bool:
        """Report whether its answer may have to wait. Most handlers publish nothing, and skip that work."""
        return not self.outputs.is_empty or self.may_have_new_task()

    def note_wait(self) -> None:
        """Call on_wait if the answer has to wait for a publish, or for a task that has published."""
        if self.on_wait and (self.outputs.pending or self.outputs.publishers):
            self.on_wait()

    async def let_tasks_run(self) -> None:
        """Yield until its tasks and callbacks have ended or wait, as for a publish."""
        ready = list_ready()
        for _ in range(_BLIND_TURNS if ready is None else _MOST_TURNS):
            if ready is not None and not self._owns_any(list(ready)):  # Other threads add to the original.
                return
            await asyncio.sleep(0)

    def _owns_any(self, handles: list[Any]) -> bool:
        handlings = (handle._context.get(current) for handle in handles)
        return any(handling and handling.is_within(self) for handling in handlings)

    def is_within(self, other: Handling) -> bool:
        """Report whether this is the other one, or a block inside it."""
        handling: Handling | None = self
        while handling and handling is not other:
            handling = handling.outer
        return handling is other

    def note_return(self) -> None:
        """Note that the handler's own code has ended. It counts as running until its answer is decided."""
        self.outputs.returned = True
        while self.on_return:
            self.on_return.pop()()

    def end(self) -> None:
        self.outputs.close()
        self._last_callback = None
        self._handlers.running.discard(self)
        self._handlers.ended.set()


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
    ready = list_ready()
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
    task = find_task()
    is_own = handling.task and handling.task() is task
    return task if isinstance(task, asyncio.Task) and not is_own else None


def note_refusal(error: Error) -> None:
    """Note that a call has raised instead of starting a publish, which a handler misses if a task of it dies so."""
    if task := find_child_task():
        output = Output(list_outputs(), None, task)
        output.seen = True
        output.decide(error)


def claim_thread() -> None:
    """Note that the current handler runs on this thread."""
    if handling := current.get():
        handling.thread = threading.get_ident()


def note_blocking_refusal(error: Error) -> None:
    """Like note_refusal(), on the thread that has called. A handler cannot be known to look at another thread."""
    handling = current.get()
    if handling and handling.thread != threading.get_ident():
        Output(list_outputs(), None, None).decide(error)
    else:
        note_refusal(error)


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
