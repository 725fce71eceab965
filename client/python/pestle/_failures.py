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
from weakref import WeakSet, ref

from ._errors import Error
from ._handling import Handling, current, moments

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


class Origin(NamedTuple):
    """Who made a submit."""

    actor: ref[object] | None  # a task or a thread
    handling: Handling | None
    left_by_handler: bool = False  # its handler has ended, and is forgotten

    def is_orphan(self) -> bool:
        """Report whether the submitter has ended, and so cannot flush."""
        if self.left_by_handler:
            return True
        if self.handling:
            return not self.handling.running
        actor = self.actor() if self.actor else None
        if isinstance(actor, threading.Thread):
            return not actor.is_alive()
        return not isinstance(actor, asyncio.Task) or actor.done()


class Caller(NamedTuple):
    """Who calls flush()."""

    actor: object
    handling: Handling | None  # a running one
    delegates: bool  # it has submitted nothing, so other tasks or threads must have done that for it

    def answers_for(self, origin: Origin) -> bool:
        own = self.handling
        if own and origin.handling:
            return own.is_within(origin.handling) or origin.handling.is_within(own)
        if own and origin.left_by_handler:
            return False
        if self.delegates or origin.actor == ref(self.actor):
            return True
        return not own and origin.is_orphan()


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


class Failures:
    """A failure is kept until its submitter has flushed.

    The submitter may work for any caller that delegates, and Python does not say for which. So when
    somebody else raises the failure first, those that are alive at that moment get it once too.
    """

    def __init__(self) -> None:
        self._open: dict[Origin, _Failure] = {}
        self._merged = 0  # the size of _open after the latest merge
        self._submitters: WeakSet[object] = WeakSet()  # the actors and handlers that have submitted since their flush

    def note_submit(self, actor: object) -> Origin:
        origin = Origin(ref(actor), current.get())
        self._submitters.add(actor)
        if origin.handling:
            self._submitters.add(origin.handling)
        return origin

    def note_flush(self, actor: object) -> Caller:
        handling = current.get()
        own = handling if handling and handling.running else None
        has_submitted = (own or actor) in self._submitters
        self._submitters.discard(actor)
        # A handler's tasks inherit its context, so their submits are its own. Those of its threads are not.
        may_delegate = not own or isinstance(actor, threading.Thread)
        return Caller(actor, own, may_delegate and not has_submitted)

    def add(self, origin: Origin, error: Error) -> None:
        if origin.actor and not origin.actor():  # A dead reference cannot be hashed.
            origin = origin._replace(actor=None)
        # The traceback of the original error would keep the actor alive.
        self._insert(origin, _Failure(copy.copy(error)))
        if len(self._open) > 2 * self._merged:
            self._merge_ended()

    def take(self, caller: Caller) -> Error | None:
        self._merge_ended()
        actor, own = ref(caller.actor), caller.handling
        error, alive = None, set[ref[object]]()
        for origin, failure in list(self._open.items()):
            if not caller.answers_for(origin):
                continue
            within = bool(own and origin.handling)
            concerned = within or (caller.delegates and (not own or own.began < failure.raised_at))
            if origin.actor == actor:
                del self._open[origin]
            elif failure.owed is None:
                alive = alive or {ref(each) for each in _list_peers(caller.actor)}
                failure.owed, failure.raised_at = alive - {actor}, next(moments)
            elif (within and not failure.handled) or (concerned and actor in failure.owed):
                failure.owed.discard(actor)
            else:
                continue
            failure.handled |= within
            error = error or failure.error
        return error

    def _insert(self, origin: Origin, failure: _Failure) -> None:
        if (earlier := self._open.setdefault(origin, failure)) is not failure:
            earlier.absorb(failure)

    def _merge_ended(self) -> None:
        """Combine the failures of actors and handlers that have ended, so that they do not pile up."""
        before, self._open = self._open, {}
        for (actor, handling, left), failure in before.items():
            if handling and not handling.running and failure.handled:
                continue
            while handling and not handling.running:
                left, handling = True, handling.outer
            self._insert(Origin(actor if actor and actor() else None, handling, left and not handling), failure)
        self._merged = len(self._open)


def _list_peers(actor: object) -> list[object]:
    return [*threading.enumerate()] if isinstance(actor, threading.Thread) else [*asyncio.all_tasks()]
