"""Remembers the failures of submit() for the calls of flush() that must raise them."""

import asyncio
import contextlib
import copy
import threading
from collections.abc import Coroutine
from contextvars import ContextVar
from dataclasses import dataclass
from functools import partial
from typing import Any, NamedTuple
from weakref import ref

from ._errors import Error
from ._handling import Handling, moments

_calling_task: ContextVar[object] = ContextVar("pestle.calling_task", default=None)


class ForCallingTask(partial[Coroutine[Any, Any, None]]):
    """An async function that notes which task calls it, because gather() and wait_for() run it in another.

    As a partial, it still passes inspect.iscoroutinefunction().
    """

    def __call__(self, /, *arguments: object, **options: object) -> Coroutine[Any, Any, None]:
        task = None
        with contextlib.suppress(RuntimeError):  # No event loop runs on this thread.
            task = asyncio.current_task()

        async def run() -> None:
            _calling_task.set(task)
            try:
                await self.func(*arguments, **options)
            finally:
                _calling_task.set(None)

        return run()


def find_calling_task() -> object:
    return _calling_task.get() or asyncio.current_task()


class Caller(NamedTuple):
    actor: object  # a task or a thread
    handling: Handling | None

    def answers_for(self, other: Handling | None) -> bool:
        """Report whether this caller's flush() covers another's publishes.

        A handler leaves out those of another handler that still runs, or whose message will come again.
        """
        own = self.handling
        if not (other and own and own.running) or own.is_within(other) or other.is_within(own):
            return True
        return not (other.running or other.repeats)


@dataclass(slots=True)
class _Failure:
    error: Error
    owed: set[ref[object]] | None = None  # the actors that have yet to hear of it; None until a flush has raised it
    raised_at: int = 0  # from moments
    handled: bool = False  # a flush within its own handler has raised it

    def absorb(self, other: "_Failure") -> None:
        if self.owed is None or other.owed is None:
            self.error, self.owed = self.error if self.owed is None else other.error, None
        else:
            self.owed = {actor for actor in self.owed | other.owed if actor()}
        self.raised_at, self.handled = max(self.raised_at, other.raised_at), self.handled and other.handled


class _Origin(NamedTuple):
    actor: ref[object] | None
    handling: Handling | None
    repeats: bool = False  # its handler has ended, and the message will come again


class Failures:
    """A failure is kept until its submitter has flushed.

    The submitter may work for any other task or thread, and Python does not say for which. So when
    somebody else raises the failure first, all that are alive at that moment get it once too.
    """

    def __init__(self) -> None:
        self._open: dict[_Origin, _Failure] = {}
        self._merged = 0  # the size of _open after the latest merge

    def add(self, caller: Caller, error: Error) -> None:
        # The traceback of the original error would keep the actor alive.
        self._insert(_Origin(ref(caller.actor), caller.handling), _Failure(copy.copy(error)))
        if len(self._open) > 2 * self._merged:
            self._merge_ended()

    def take(self, caller: Caller) -> Error | None:
        self._merge_ended()
        actor, own = ref(caller.actor), caller.handling if caller.handling and caller.handling.running else None
        error, alive = None, set[ref[object]]()
        for origin, failure in list(self._open.items()):
            if not caller.answers_for(origin.handling) or (own and origin.repeats):
                continue
            within = bool(own and origin.handling)
            if origin.actor == actor:
                del self._open[origin]
            elif failure.owed is None:
                alive = alive or {ref(each) for each in _list_peers(caller.actor)}
                failure.owed, failure.raised_at = alive - {actor}, next(moments)
            elif (within and not failure.handled) or (
                actor in failure.owed and (within or not own or own.began < failure.raised_at)
            ):
                failure.owed.discard(actor)
            else:
                continue
            failure.handled |= within
            error = error or failure.error
        return error

    def _insert(self, origin: _Origin, failure: _Failure) -> None:
        if (earlier := self._open.setdefault(origin, failure)) is not failure:
            earlier.absorb(failure)

    def _merge_ended(self) -> None:
        """Combine the failures of actors and handlers that have ended, so that they do not pile up."""
        before, self._open = self._open, {}
        for (actor, handling, repeats), failure in before.items():
            if handling and not handling.running and failure.handled:
                continue
            while handling and not handling.running:
                repeats, handling = handling.repeats, handling.outer
            self._insert(_Origin(actor if actor and actor() else None, handling, repeats and not handling), failure)
        self._merged = len(self._open)


def _list_peers(actor: object) -> list[object]:
    return [*threading.enumerate()] if isinstance(actor, threading.Thread) else [*asyncio.all_tasks()]
