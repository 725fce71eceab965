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
from weakref import WeakKeyDictionary, WeakSet, ref

from ._errors import Error
from ._handling import Handling, find_task, is_alive, list_running, moments
from ._shared import Shared, is_any_unanswered

_CLAIM_TIMEOUT = 5.0  # how many seconds a flush waits to learn whether the task with a failure is a shared worker

_calling_task: ContextVar[object] = ContextVar("pestle.calling_task", default=None)


class ForCallingTask(partial[Coroutine[Any, Any, None]]):
    """An async function that notes which task calls it, because gather() and wait_for() run it in another.

    As a partial, it still passes inspect.iscoroutinefunction().
    """

    def __call__(self, /, *arguments: object, **options: object) -> Coroutine[Any, Any, None]:
        task = find_task()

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


class _Child:
    """The submits since the latest flush of a task that a handler has started."""

    def __init__(self, task: object) -> None:
        self._task = ref(task)
        self.flushed = asyncio.Future[None]()
        self.failure: _Unowned | None = None
        self._outlived_handler = False

    @property
    def may_serve_others(self) -> bool:
        """Whether it may be a shared worker, which has only inherited the context of its first user."""
        return not self.flushed.done() and is_alive(self._task())

    def add_failure(self, submit: Submit, error: Error) -> None:
        handling = submit.origin.handling
        if not handling or handling.outputs.returned:
            self._note_end_of_handler()
        elif not self.failure:
            handling.on_return.append(self._note_end_of_handler)
        self.failure = _supersede(self.failure, submit, error)

    def _note_end_of_handler(self) -> None:
        self._outlived_handler |= is_alive(self._task())

    @property
    def has_claimed_failure(self) -> bool:
        """Whether it has flushed, or has ended before its handler. A worker may end later, as in a shutdown."""
        return self.flushed.done() or not (self._outlived_handler or is_alive(self._task()))

    async def wait_for_flush_or_end(self) -> None:
        task = self._task()
        if isinstance(task, asyncio.Task) and self.may_serve_others:
            await asyncio.wait([task, self.flushed], return_when=asyncio.FIRST_COMPLETED)


class Submit(NamedTuple):
    origin: Origin
    moment: int
    child: _Child | None

    @property
    def may_be_shared(self) -> bool:
        return self.child.may_serve_others if self.child else self.origin.is_unowned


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

    def surely_owns(self, origin: Origin) -> bool:
        """Report whether the submits of an origin are known to be the caller's."""
        if self.blocks and origin.handling:
            return self.answers_for(origin)
        return origin.actor == self.actor

    def may_own(self, submit: Submit) -> bool:
        follows_delivery = any(block.delivered < submit.moment for block in self.blocks)
        return self.answers_for(submit.origin) or (submit.may_be_shared and follows_delivery)


class _Unowned(NamedTuple):
    """The latest failure among some submits that may be the work of any handler."""

    error: Error
    submitted: int  # the latest moment of any such failed submit
    told: WeakSet[Handling]

    def is_news_to(self, block: Handling) -> bool:
        return block.delivered < self.submitted and block not in self.told


def _mark_uncertain(error: Error) -> Error:
    advice = "the failed publish may be another caller's; use client.batch() to wait for only your own"
    return type(error)(f"{error} ({advice})", error.code, error.retryable)


def _supersede(earlier: _Unowned | None, submit: Submit, error: Error) -> _Unowned:
    return _Unowned(error, max(earlier.submitted if earlier else 0, submit.moment), WeakSet())


@dataclass(slots=True)
class _Failure:
    """The failures of one origin."""

    error: Error
    submitted: int  # the moment of the latest
    owed: set[ref[object]] | None = None  # the actors that have yet to hear of it; None until a flush has raised it
    told: WeakSet[object] = field(default_factory=WeakSet)  # the actors that have heard of it
    heard: bool = False  # its handler's flush has raised it, or its submitter's if it has no handler

    def absorb(self, other: _Failure) -> None:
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

    def __init__(self, shared: Shared) -> None:
        self._shared = shared
        self._open: dict[Origin, _Failure] = {}
        self._merged = 0  # the size of _open after the latest merge
        self._unowned: _Unowned | None = None
        self._children: WeakKeyDictionary[object, _Child] = WeakKeyDictionary()  # by task
        self._failed_children: set[_Child] = set()
        self._repeats: WeakKeyDictionary[object, _Failure] = WeakKeyDictionary()  # by actor, until it submits

    def note_submit(self, actor: object) -> Submit:
        self._repeats.pop(actor, None)  # A loop that submits again until its flush succeeds must end.
        blocks = list_running()
        origin = Origin(ref(actor), blocks[0] if blocks else None)
        is_child = blocks and isinstance(actor, asyncio.Task) and blocks[0].task != origin.actor
        if is_child and actor not in self._children:
            self._children[actor] = _Child(actor)
        child = self._children[actor] if is_child else None
        return Submit(origin, next(moments), child)

    def note_flush(self, actor: object) -> Caller:
        if child := self._children.pop(actor, None):
            child.flushed.set_result(None)
        return Caller(actor)

    def add(self, submit: Submit, error: Error) -> None:
        origin = submit.origin
        if origin.actor and not origin.actor():  # A dead reference cannot be hashed.
            origin = origin._replace(actor=None)
        error = copy.copy(error)  # The traceback of the original would keep the actor alive.
        if origin.is_unowned:
            self._unowned = _supersede(self._unowned, submit, error)
            self._shared.failed_submit = self._unowned.submitted
        elif submit.child and submit.child.may_serve_others:
            submit.child.add_failure(submit, error)
            self._failed_children.add(submit.child)
        self._insert(origin, _Failure(error, submit.moment))
        if len(self._open) > 2 * self._merged:
            self._merge_ended()

    async def take(self, caller: Caller, seen: list[tuple[Submit, Error]]) -> Error | None:
        """Return a failure that the caller must raise, if possible one of its own submits.

        The caller has waited for those in seen, so they count even if another flush has taken them.
        """
        self._merge_ended()
        error = self._take_recorded(caller)
        suspects = {
            child: child.failure
            for child in self._failed_children
            if child.failure and any(map(child.failure.is_news_to, caller.blocks))
        }
        for submit, failure in seen:
            if not caller.may_own(submit):  # A task of another handler has ended or flushed meanwhile.
                continue
            if submit.child and submit.child.failure and not caller.answers_for(submit.origin):
                suspects[submit.child] = submit.child.failure
            else:
                error = error or (failure if caller.surely_owns(submit.origin) else _mark_uncertain(failure))
        if suspects and not error:
            error = await _find_unclaimed(suspects)
        for unowned in suspects.values():
            unowned.told.update(caller.blocks)
        return error

    def _take_recorded(self, caller: Caller) -> Error | None:
        """Return a failure, apart from those of other handlers' tasks."""
        origins = sorted(filter(caller.answers_for, self._open), key=lambda origin: origin.actor != caller.actor)
        errors = [self._take_from(origin, caller) for origin in origins]
        for block in caller.blocks:
            if self._unowned and self._unowned.is_news_to(block):
                errors.append(_mark_uncertain(self._unowned.error))
                self._unowned.told.add(block)
        repeat = None if caller.blocks else self._repeats.get(caller.actor())
        if repeat and self._may_be_output(repeat):
            errors.append(_mark_uncertain(repeat.error))
        return next(filter(None, errors), None)

    def _repeat_for_pool(self, actor: object, failure: _Failure) -> None:
        """Keep a failure for an actor that takes no deliveries, because its next flush may be for another caller."""
        if actor not in self._shared.takers:
            self._repeats[actor] = max(failure, self._repeats.get(actor, failure), key=lambda each: each.submitted)

    def _take_from(self, origin: Origin, caller: Caller) -> Error | None:
        failure, is_submitter = self._open[origin], origin.actor == caller.actor
        concerns_newcomers = origin.is_unowned and self._may_be_output(failure)
        is_news = failure.tell(caller.actor, concerns_newcomers)
        if is_news and concerns_newcomers:
            self._repeat_for_pool(caller.actor(), failure)
        if not origin.handling:
            failure.heard |= is_submitter
        elif not caller.blocks:  # Each such call may be the one that a pool makes for the handler.
            is_news = not failure.heard
        else:
            is_news |= not failure.heard
            failure.heard = True
            if is_submitter:
                del self._open[origin]
        if not is_news:
            return None
        return failure.error if caller.surely_owns(origin) else _mark_uncertain(failure.error)

    def _is_settled(self, origin: Origin, failure: _Failure) -> bool:
        if not failure.heard:
            return False
        if origin.handling:
            return not origin.handling.running
        may_serve_others = origin.is_unowned and origin.actor and is_alive(origin.actor())
        return not (may_serve_others and self._may_be_output(failure))

    def _may_be_output(self, failure: _Failure) -> bool:
        """Report whether the application still holds a delivery that it held at the submit."""
        return is_any_unanswered(before=failure.submitted)

    def _insert(self, origin: Origin, failure: _Failure) -> None:
        if (earlier := self._open.setdefault(origin, failure)) is not failure:
            earlier.absorb(failure)

    def _merge_ended(self) -> None:
        """Combine the failures of actors and handlers that have ended, so that they do not pile up."""
        self._failed_children = {child for child in self._failed_children if child.may_serve_others}
        before, self._open = self._open, {}
        for origin, failure in before.items():
            if self._is_settled(origin, failure):
                continue
            actor, handling, left = origin
            while handling and not handling.running:
                left, handling = True, handling.outer
            self._insert(Origin(actor if actor and actor() else None, handling, left and not handling), failure)
        self._merged = len(self._open)


async def _find_unclaimed(suspects: dict[_Child, _Unowned]) -> Error | None:
    """Give tasks with failures time to show that they work for their own handlers, and return a failure that is left."""
    with contextlib.suppress(TimeoutError):
        async with asyncio.timeout(_CLAIM_TIMEOUT):
            for child in suspects:
                await child.wait_for_flush_or_end()
    left = (failure.error for child, failure in suspects.items() if not child.has_claimed_failure)
    return next(map(_mark_uncertain, left), None)


def _list_peers(actor: object) -> list[object]:
    return [*threading.enumerate()] if isinstance(actor, threading.Thread) else [*asyncio.all_tasks()]
