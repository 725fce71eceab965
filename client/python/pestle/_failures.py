"""Remembers the failures of submit() for the calls of flush() that must raise them."""

import asyncio
import contextlib
import copy
import threading
from collections.abc import Coroutine
from contextvars import ContextVar
from dataclasses import dataclass, field
from functools import partial
from typing import Any, NamedTuple
from weakref import WeakSet, ref

from ._errors import Error
from ._handling import Handling, is_alive, list_running, moments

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

    @property
    def is_unowned(self) -> bool:
        """Whether it was made outside all handlers, and so may be the work of a pool for any of them."""
        return not self.handling and not self.left_by_handler


class Submit(NamedTuple):
    origin: Origin
    moment: int


def note_submit(actor: object) -> Submit:
    blocks = list_running()
    return Submit(Origin(ref(actor), blocks[0] if blocks else None), next(moments))


class Caller:
    """Who calls flush()."""

    def __init__(self, actor: object) -> None:
        self.actor = ref(actor)
        self.blocks = list_running()

    def answers_for(self, origin: Origin) -> bool:
        """Report whether all submits of an origin may be the caller's, whenever they were made."""
        if not self.blocks:
            return True
        if origin.handling:
            return self.blocks[0].is_within(origin.handling) or origin.handling.is_within(self.blocks[0])
        return origin.is_unowned and origin.actor == self.actor

    def may_own(self, submit: Submit) -> bool:
        follows_delivery = any(block.delivered < submit.moment for block in self.blocks)
        return self.answers_for(submit.origin) or (submit.origin.is_unowned and follows_delivery)


class _Unowned(NamedTuple):
    """The latest failure outside all handlers."""

    error: Error
    submitted: int  # the latest moment of any such failed submit
    told: WeakSet[Handling]

    def is_news_to(self, block: Handling) -> bool:
        return block.delivered < self.submitted and block not in self.told


@dataclass(slots=True)
class _Failure:
    """The failures of one origin."""

    error: Error
    submitted: int  # the moment of the latest
    owed: set[ref[object]] | None = None  # the actors that have yet to hear of it; None until a flush has raised it
    told: WeakSet[object] = field(default_factory=WeakSet)  # the actors that have heard of it
    heard: bool = False  # its handler's flush has raised it, or its submitter's if it has no handler

    def absorb(self, other: "_Failure") -> None:
        if self.owed is None or other.owed is None:
            self.error, self.owed = self.error if self.owed is None else other.error, None
        else:
            self.owed = {actor for actor in self.owed | other.owed if actor()}
        self.submitted = max(self.submitted, other.submitted)
        self.told &= other.told
        self.heard &= other.heard

    def tell(self, actor: ref[object], concerns_newcomers: bool) -> bool:
        """Report whether this is news to an actor. A newcomer is one that started after the first report."""
        if self.owed is None:
            self.owed = {actor, *map(ref, _list_peers(actor()))}
        is_news = actor in self.owed or (concerns_newcomers and actor() not in self.told)
        self.told.add(actor())
        self.owed.discard(actor)
        return is_news


class Failures:
    """Raises a failure once for each handler, task and thread that may own it.

    A submitter may work for any other task or thread, and Python does not say for which. So a failure
    is kept until its submitter has flushed. While that submitter runs on, as a pool does, it is also
    kept until the deliveries whose output it may be are answered.
    """

    def __init__(self, unanswered: set[int]) -> None:
        self._unanswered = unanswered
        self._open: dict[Origin, _Failure] = {}
        self._merged = 0  # the size of _open after the latest merge
        self._unowned: _Unowned | None = None

    def add(self, submit: Submit, error: Error) -> None:
        origin = submit.origin
        if origin.actor and not origin.actor():  # A dead reference cannot be hashed.
            origin = origin._replace(actor=None)
        error = copy.copy(error)  # The traceback of the original would keep the actor alive.
        if origin.is_unowned:
            earlier = self._unowned.submitted if self._unowned else 0
            self._unowned = _Unowned(error, max(earlier, submit.moment), WeakSet())
        self._insert(origin, _Failure(error, submit.moment))
        if len(self._open) > 2 * self._merged:
            self._merge_ended()

    def take(self, caller: Caller) -> Error | None:
        """Return a failure that the caller must raise, if possible one of its own submits."""
        self._merge_ended()
        origins = sorted(filter(caller.answers_for, self._open), key=lambda origin: origin.actor != caller.actor)
        errors = [self._take_from(origin, caller) for origin in origins]
        for block in caller.blocks:
            if self._unowned and self._unowned.is_news_to(block):
                errors.append(self._unowned.error)
                self._unowned.told.add(block)
        return next(filter(None, errors), None)

    def _take_from(self, origin: Origin, caller: Caller) -> Error | None:
        failure, is_submitter = self._open[origin], origin.actor == caller.actor
        concerns_newcomers = origin.is_unowned and self._may_be_output(failure)
        is_news = failure.tell(caller.actor, concerns_newcomers)
        if not origin.handling:
            failure.heard |= is_submitter
        elif not caller.blocks:  # Each such call may be the one that a pool makes for the handler.
            is_news = not failure.heard
        else:
            is_news |= not failure.heard
            failure.heard = True
            if is_submitter:
                del self._open[origin]
        return failure.error if is_news else None

    def _is_settled(self, origin: Origin, failure: _Failure) -> bool:
        if not failure.heard:
            return False
        if origin.handling:
            return not origin.handling.running
        may_serve_others = origin.is_unowned and origin.actor and is_alive(origin.actor())
        return not (may_serve_others and self._may_be_output(failure))

    def _may_be_output(self, failure: _Failure) -> bool:
        """Report whether the application may still finish a delivery that it held at the submit."""
        unanswered = self._unanswered.copy()  # The garbage collector may change the set on any thread.
        return any(moment < failure.submitted for moment in unanswered)

    def _insert(self, origin: Origin, failure: _Failure) -> None:
        if (earlier := self._open.setdefault(origin, failure)) is not failure:
            earlier.absorb(failure)

    def _merge_ended(self) -> None:
        """Combine the failures of actors and handlers that have ended, so that they do not pile up."""
        before, self._open = self._open, {}
        for origin, failure in before.items():
            if self._is_settled(origin, failure):
                continue
            actor, handling, left = origin
            while handling and not handling.running:
                left, handling = True, handling.outer
            self._insert(Origin(actor if actor and actor() else None, handling, left and not handling), failure)
        self._merged = len(self._open)


def _list_peers(actor: object) -> list[object]:
    return [*threading.enumerate()] if isinstance(actor, threading.Thread) else [*asyncio.all_tasks()]
