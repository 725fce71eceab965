"""Tracks which code is handling a delivery, in a handler or a "with" block."""

import asyncio
import itertools
from collections.abc import Mapping
from contextvars import ContextVar

moments = itertools.count()  # It orders events, even within one tick of a clock.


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

    __slots__ = ("__weakref__", "_handlers", "began", "headers", "outer")

    def __init__(self, handlers: Handlers, headers: Mapping[str, str]) -> None:
        self._handlers, self.headers = handlers, headers
        self.outer: Handling | None = current.get()
        self.began = next(moments)
        handlers.running.add(self)
        current.set(self)

    @property
    def running(self) -> bool:
        return self in self._handlers.running

    def is_within(self, other: "Handling") -> bool:
        """Report whether this is the other one, or a block inside it."""
        handling: Handling | None = self
        while handling and handling is not other:
            handling = handling.outer
        return handling is other

    def end(self) -> None:
        self._handlers.running.discard(self)
        self._handlers.ended.set()


current: ContextVar[Handling | None] = ContextVar("pestle.handling", default=None)
calling_thread: ContextVar[object] = ContextVar("pestle.calling_thread", default=None)  # of a blocking call


def find_caller() -> object:
    """Return the application's thread or task."""
    return calling_thread.get() or asyncio.current_task()
