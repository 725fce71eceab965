"""The publishes that a handler has started, for which the answer to its delivery waits."""

import asyncio
import contextlib
import copy
from collections.abc import Awaitable, Callable
from functools import partial
from typing import Any

from ._errors import Error, log
from ._loop import has_unretrieved_exception, list_dependents

TASK_TIMEOUT = 5.0  # how many seconds an answer waits for a handler's tasks, which may be workers that never end


class Output:
    """One publish of some handlers."""

    __slots__ = ("_holders", "_owners", "_task", "batch", "error", "seen")

    def __init__(self, owners: list[Outputs], batch: object, task: asyncio.Task[object] | None) -> None:
        """The task is given if a handler has started it, and so may never await it."""
        self._owners, self.batch, self._task = owners, batch, task
        self._holders: set[asyncio.Future[Any]] = set()  # the tasks and futures that the error may end up in
        self.error: Error | None = None
        self.seen = False  # some code has taken the error from the future, or from the call
        for owner in owners:
            owner.pending.add(self)
            if task:
                owner.watch(task, owner.publishers)

    @property
    def is_late(self) -> bool:
        """Whether its handlers have returned, and so cannot look at their tasks any more."""
        return all(owner.returned for owner in self._owners)

    def decide(
        self,
        error: Error | None,
        outcome: asyncio.Future[Any] | None = None,
        canceller: asyncio.Task[object] | None = None,
    ) -> None:
        """Call it before the outcome is set, while that still knows who waits for it."""
        if error:
            self.error = copy.copy(error)  # The traceback of the original would keep the body alive.
            self._follow(canceller)
            self._follow(self._task)
            if outcome:
                self._holders |= self._list_dependents(outcome)
        self._task = None
        for owner in self._owners:
            owner.take(self)

    def note_look(self, task: asyncio.Task[object] | None) -> None:
        """Note that the error has been raised or returned, in this task if a handler has started it."""
        if self.error:
            self._follow(task)
            self.seen = True

    def _follow(self, task: asyncio.Task[object] | None) -> None:
        if not task:
            return
        for holder in {task, *self._list_dependents(task)}:
            self._holders.add(holder)
            if isinstance(holder, asyncio.Task):
                for owner in self._owners:
                    owner.watch(holder, owner.holders)

    def _list_dependents(self, future: asyncio.Future[Any]) -> set[asyncio.Future[Any]]:
        return list_dependents(future, {owner.task() for owner in self._owners if owner.task})

    @property
    def is_seen(self) -> bool:
        """Whether the error was taken, and has not ended a task that nobody looks at."""
        return self.seen and not any(map(has_unretrieved_exception, self._holders.copy()))


class Outputs:
    """The publishes of one handler. They may belong to clients on other threads."""

    __slots__ = ("_failed", "_waiters", "closed", "holders", "pending", "publishers", "returned", "task")

    def __init__(self, task: Callable[[], object] | None) -> None:
        self.task = task  # a weak reference to the handler's own task
        self.returned = False  # the handler's own code has ended
        self.closed = False  # later publishes are not the handler's
        self.pending: set[Output] = set()
        self.publishers: set[asyncio.Task[object]] = set()  # its running tasks that have published
        self.holders: set[asyncio.Task[object]] = set()  # the running tasks that may yet die of a failure
        self._failed: dict[Output, None] = {}  # in order
        self._waiters: list[Callable[[], object]] = []

    @property
    def is_empty(self) -> bool:
        """Whether there is nothing to wait for or report. Another thread adds a failure before it ends the wait."""
        return not (self.pending or self._failed or self.publishers)

    def close(self) -> None:
        self.closed = True
        self._failed.clear()  # They refer to this object, and to tasks that asyncio logs only once it frees them.

    def take(self, output: Output) -> None:
        if output.error:
            self._failed[output] = None
        self.pending.discard(output)
        self._wake()

    def watch(self, task: asyncio.Task[object], group: set[asyncio.Task[object]]) -> None:
        """Keep a task in publishers or holders until it ends."""
        if not self.closed and task not in group and not task.done():
            group.add(task)
            task.add_done_callback(partial(self._note_end, group))

    def _note_end(self, group: set[asyncio.Task[object]], task: asyncio.Task[object]) -> None:
        group.discard(task)
        self._wake()

    def _wake(self) -> None:
        for wake in self._waiters.copy():
            with contextlib.suppress(RuntimeError):  # The waiter's loop is closed.
                wake()

    def note_report(self, batch: object, task: asyncio.Task[object] | None) -> None:
        """Note that the wait for a batch has raised, or a flush if the batch is None."""
        for output in self._failed.copy():
            if output.batch is batch:
                output.note_look(task)
                if not task:
                    self._failed.pop(output, None)

    async def find_unseen_failure(self, let_tasks_run: Callable[[], Awaitable[None]]) -> Error | None:
        """Wait for the publishes and for the tasks that make them, and return a failure that nobody has looked at."""
        await self._wait_for_pending()
        if not self.closed:
            await self._wait_for_tasks(let_tasks_run)
        return next((output.error for output in self._failed.copy() if not output.is_seen), None)

    async def _wait_for_tasks(self, let_tasks_run: Callable[[], Awaitable[None]]) -> None:
        try:
            async with asyncio.timeout(TASK_TIMEOUT):
                await let_tasks_run()
                while self._is_busy():
                    await self._wait_until(lambda: not self._is_busy())
                    await let_tasks_run()
        except TimeoutError:
            log.warning("a handler's task still runs after %g s, so the answer omits its later publishes", TASK_TIMEOUT)
            self.closed |= self.returned
            await self._wait_for_pending()
            await let_tasks_run()

    def _is_busy(self) -> bool:
        # Before the handler has returned, a task that has published may be waiting for it.
        tasks = self.holders | self.publishers if self.returned else self.holders.copy()
        return bool(self.pending or tasks - {asyncio.current_task()})

    async def _wait_for_pending(self) -> None:
        """Wait for the publishes that are pending now."""
        for output in self.pending.copy():
            await self._wait_until(partial(self._is_decided, output))

    def _is_decided(self, output: Output) -> bool:
        return output not in self.pending

    async def _wait_until(self, condition: Callable[[], bool]) -> None:
        changed = asyncio.Event()
        wake = partial(asyncio.get_running_loop().call_soon_threadsafe, changed.set)
        self._waiters.append(wake)
        try:
            while not condition():
                await changed.wait()
                changed.clear()
        finally:
            self._waiters.remove(wake)
