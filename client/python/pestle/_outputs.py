"""The publishes that a handler has started, for which the answer to its delivery waits."""

import asyncio
import contextlib
import copy
from collections.abc import Callable, Iterable
from functools import partial

from ._errors import Error


class Output:
    """One publish of some handlers."""

    __slots__ = ("_owners", "_task", "batch", "error", "seen")

    def __init__(self, owners: list["Outputs"], batch: object, task: asyncio.Task[object] | None) -> None:
        """The task is given if it awaits the publish itself, and the handler may never await that task."""
        self._owners, self.batch, self._task = owners, batch, task
        self.error: Error | None = None
        self.seen = False  # the program has taken the error from the future, or from the call
        for owner in owners:
            owner.pending.add(self)

    def decide(self, error: Error | None) -> None:
        self.error = copy.copy(error)  # The traceback of the original would keep the body alive.
        if all(owner.closed for owner in self._owners):
            self._task = None  # Whatever the task does with the error, the handler cannot look at it any more.
        for owner in self._owners:
            owner.take(self)
        self._owners = []

    @property
    def is_seen(self) -> bool:
        if self._task:  # It has caught the error, unless it has ended with an exception that nobody retrieved.
            return not getattr(self._task, "_log_traceback", False)
        return self.seen


class Outputs:
    """The publishes of one handler. They may belong to clients on other threads."""

    __slots__ = ("_failed", "_failed_batches", "_waiters", "closed", "pending")

    def __init__(self) -> None:
        self.closed = False  # the handler has ended, so later publishes are not its own
        self.pending: set[Output] = set()
        self._failed: dict[Output, None] = {}  # in order
        self._failed_batches: dict[object, Error] = {}  # those whose submit() has raised since their latest wait()
        self._waiters: list[Callable[[], object]] = []

    @property
    def is_empty(self) -> bool:
        """Whether nothing is pending, and nothing has failed. Another thread adds a failure before it ends the wait."""
        return not (self.pending or self._failed or self._failed_batches)

    def take(self, output: Output) -> None:
        if output.error:
            self._failed[output] = None
        self.pending.discard(output)
        for wake in self._waiters.copy():
            with contextlib.suppress(RuntimeError):  # The waiter's loop is closed.
                wake()

    def fail_batch(self, batch: object, error: Error) -> None:
        self._failed_batches.setdefault(batch, error)

    def note_wait(self, batch: object) -> None:
        """Note that the handler has got the failure of a batch."""
        self._failed_batches.pop(batch, None)
        self._forget(batch)

    def note_flush(self) -> None:
        """Note that the handler has got the failure of a flush."""
        self._forget(None)

    def _forget(self, batch: object) -> None:
        for output in self._failed.copy():
            if output.batch is batch:
                self._failed.pop(output, None)

    async def find_unseen_failure(self) -> Error | None:
        """Wait for the pending publishes, and return a failure that the handler has not looked at."""
        if self.pending:
            await self._wait_for(self.pending.copy())
        if self._failed:
            await asyncio.sleep(0)  # The callbacks of its future may still look at it.
        unseen = (output.error for output in self._failed.copy() if not output.is_seen)
        return next(unseen, None) or next(iter(self._failed_batches.copy().values()), None)

    async def _wait_for(self, outputs: Iterable[Output]) -> None:
        changed = asyncio.Event()
        wake = partial(asyncio.get_running_loop().call_soon_threadsafe, changed.set)
        self._waiters.append(wake)
        try:
            for output in outputs:
                while output in self.pending:
                    await changed.wait()
                    changed.clear()
        finally:
            self._waiters.remove(wake)
