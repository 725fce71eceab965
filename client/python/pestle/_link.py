"""Keeps one connection to a cluster, and moves it to another node after a failure."""

import asyncio
import contextvars
import random
import time
from collections import deque
from collections.abc import Callable, Iterable, Mapping

from ._busy import BUSY, Search
from ._connection import Connection
from ._errors import Error, log
from ._options import State
from ._shared import Shared

_FIRST_BACKOFF = 0.5
_STABLE_AFTER = 1.0  # A connection that ends sooner without progress counts as a failed attempt.


def backoff(first: float, longest: float, failures: int) -> float:
    """Return the wait after a number of failures, from 1. It doubles each time, less up to 20% of jitter."""
    return min(first * 2.0 ** min(failures - 1, 32), longest) * random.uniform(0.8, 1)


def unreachable(failures: Mapping[str, Error]) -> Error:
    """Combine the latest failures of several nodes."""
    reasons = "; ".join(f"{address}: {error}" for address, error in failures.items())
    code = next((error.code for error in failures.values() if error.code), "")
    retryable = not failures or any(error.retryable for error in failures.values())
    return Error(f"cannot use any node ({reasons or 'none has responded yet'})", code, retryable)


class Link[C: Connection]:
    """Runs the state machine of State. It calls changed() when it becomes READY or FATAL."""

    def __init__(
        self, shared: Shared, addresses: list[str], create: Callable[[str], C], changed: Callable[[], None]
    ) -> None:
        self.failures: dict[str, Error] = {}  # by address, since the last success
        self.fatal = False  # every node has refused the client for a reason that waiting does not cure
        self.busy: Error | None = None  # the refusal because of which the link is moving to another node
        self._config, self._stats, self._create, self._changed = shared.config, shared.stats, create, changed
        self._addresses = deque(random.sample(addresses, len(addresses)))
        self._connection: C | None = None
        self._ready_at = 0.0
        self._leaving = ""  # why the connection takes no new commands
        self._search = Search()
        self._task: asyncio.Task[None] | None = None

    @property
    def connection(self) -> C | None:
        """The connection, if it takes new commands."""
        return self._connection if self._connection and not self._connection.error and not self._leaving else None

    def start(self) -> None:
        """Start to connect, unless the link is running already."""
        if not self._task or self._task.done():
            # Without the pause, a busy caller would turn a lasting refusal into a flood of connections.
            pause = _FIRST_BACKOFF if self.fatal else 0
            self.fatal, self.failures = False, {}
            self._task = asyncio.create_task(self._run(pause), context=contextvars.Context())

    def stop(self) -> C | None:
        """Stop reconnecting, and return the latest connection, which the caller must end."""
        if self._task:
            self._task.cancel()
        return self._connection

    def move(self, refusal: Error) -> None:
        """Leave a node that may be cut off, at most once a second. Even the same address may lead to another."""
        if not self.connection or not self._is_stable():
            return
        if refusal.code != BUSY:
            self.leave("it refuses publishes")
        elif self._search.may_move(len(self._addresses)):
            self.busy = refusal
            self.leave("it is busy")

    def leave(self, reason: str) -> None:
        """Reconnect once the node has responded to all commands."""
        if connection := self.connection:
            self._leaving = reason
            connection.close_when_answered()

    def _is_stable(self) -> bool:
        return time.monotonic() - self._ready_at >= _STABLE_AFTER

    async def _run(self, pause: float) -> None:
        await asyncio.sleep(pause)
        if self._connection:  # It is still open if the application has cancelled all tasks.
            await self._connection.ended.wait()
        failed = 0
        while len(self.failures) < len(self._addresses) or unreachable(self.failures).retryable:
            rounds, rest = divmod(failed, len(self._addresses))
            if rounds and not rest:
                self._enter(State.BACKOFF)
                await asyncio.sleep(backoff(_FIRST_BACKOFF, self._config.max_backoff, rounds))
            self._addresses.rotate()
            failed = 0 if await self._use_node(self._addresses[0]) else failed + 1
        self.fatal = True
        self._enter(State.FATAL)
        self._changed()

    async def _use_node(self, address: str) -> bool:
        """Connect, wait until the connection ends, and report whether it was stable."""
        self._enter(State.CONNECTING)
        connection = self._create(address)
        try:
            await connection.open()
        except Error as error:
            log.warning("cannot use %s: %s", address, error)
            self.failures = {} if connection.has_old_token else {**self.failures, address: error}
            return False
        self._connection, self._ready_at, self._leaving, self.failures = connection, time.monotonic(), "", {}
        self.busy = None
        self._enter(State.READY)
        self._changed()
        await connection.ended.wait()
        log.warning("disconnected from %s: %s", address, self._leaving or connection.error)
        self._stats.disconnects += 1
        self._enter(State.DISCONNECTED)
        return self._is_stable() or connection.progressed or connection.has_old_token

    def _enter(self, state: State) -> None:
        if self._config.on_state:  # The event loop logs an exception of the callback.
            asyncio.get_running_loop().call_soon(self._config.on_state, state, self._addresses[0])


def explain[C: Connection](links: Iterable[Link[C]]) -> Error:
    """Return the reasons why some links have no connection."""
    return unreachable({address: error for link in links for address, error in link.failures.items()})
