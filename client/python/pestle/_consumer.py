"""What subscriptions and fetches share: one session in each cluster, and a clean shutdown."""

import asyncio
import contextvars
from collections.abc import Callable
from functools import partial
from weakref import WeakKeyDictionary, ref

from ._delivery import Delivery
from ._errors import log
from ._handling import Handlers, find_caller, is_alive
from ._lease import Lease
from ._link import Link, explain
from ._options import ChannelConfig
from ._session import Session
from ._shared import Shared

RETURN_TIMEOUT = 1.0  # the seconds after shutdown_timeout for cancelled handlers and the last answers
_ANSWER_POLL = 0.01  # seconds; a shutdown polls, because nothing announces that a delivery is dropped


class Consumer:
    """A consumer is in the set open_consumers until it is closed, so that its client can close it."""

    def __init__(
        self,
        shared: Shared,
        open_consumers: set[Consumer],
        channel: ChannelConfig,
        deliver: Callable[[Delivery], None] | None = None,
    ) -> None:
        self._shared, self._loop, self._open_consumers = shared, shared.bind(), open_consumers
        self._channel = channel
        self._changed = asyncio.Event()
        self._handlers = Handlers()
        create = partial(Session, shared, channel, shared.name_consumer(), self._handlers, deliver)
        self._links = [
            Link(shared, nodes, partial(create, name), self._update) for name, nodes in shared.clusters.items()
        ]
        self._latest: WeakKeyDictionary[object, list[Lease]] = WeakKeyDictionary()  # what each caller took last
        self._workers: set[asyncio.Task[None]] = set()
        self._closing: asyncio.Task[None] | None = None
        self._draining: list[Session] = []  # the sessions that were open when the shutdown began
        self._on_closed: Callable[[asyncio.Task[None]], None] = lambda _: None
        for link in self._links:
            link.start()
        open_consumers.add(self)

    def _update(self) -> None:
        """React to a change of the connections or the settings."""
        self._changed.set()

    def _check_links(self) -> None:
        """Raise if any cluster refuses the consumer, because its messages would pile up unnoticed."""
        for link in self._links:
            if link.fatal:
                raise explain([link])

    def _note_taken(self, deliveries: list[Delivery]) -> None:
        caller = find_caller()
        self._shared.takers.add(caller)
        self._latest[caller] = [delivery._lease for delivery in deliveries]
        for delivery in deliveries:
            delivery._lease.taker = ref(caller)

    def _abandon_taken(self) -> None:
        """Note that an exception has left the caller's block. Only other tasks and threads are still at work."""
        self._shared.check_caller()
        caller = find_caller()
        for session in self._draining or [link.connection for link in self._links if link.connection]:
            for lease in session.leases.held.values():
                if lease.taker and (lease.taker() is caller or not is_alive(lease.taker())):
                    lease.left = True

    def _leave_latest(self, caller: object) -> None:
        """Keep a shutdown from waiting for the deliveries of a caller that cannot answer them."""
        for lease in self._latest.pop(caller, []):
            lease.left = True

    async def close(self) -> None:
        """Stop the deliveries, wait up to shutdown_timeout for handlers and answers, and disconnect.

        In one of those handlers, it only starts that.
        """
        self._shared.check_caller()
        self._leave_latest(find_caller())
        closing = self._start_closing()
        if not self._handlers.include_caller():
            await asyncio.wait([closing])

    def _start_closing(self) -> asyncio.Task[None]:
        if not self._closing:
            sessions = [session for link in self._links if (session := link.stop())]
            self._draining = sessions
            for session in sessions:
                session.stop_deliveries()
            self._closing = asyncio.create_task(self._drain(sessions), context=contextvars.Context())
            self._closing.add_done_callback(lambda _: self._disconnect(sessions))
            self._closing.add_done_callback(self._on_closed)
            self._changed.set()
        return self._closing

    async def _drain(self, sessions: list[Session]) -> None:
        deadline = self._loop.time() + self._shared.config.shutdown_timeout
        self._log_wait(sessions)
        try:
            async with asyncio.timeout_at(deadline):
                await self._handlers.wait()
                while self._count_running(sessions):
                    await asyncio.sleep(_ANSWER_POLL)
                    await self._handlers.wait()
        except TimeoutError:
            count = max(len(self._handlers.running), self._count_running(sessions))
            log.error("shutdown_timeout has passed; handlers that are abandoned: %d", count)
        for session in sessions:
            session.give_back_all()
        for worker in self._workers:
            worker.cancel()
        confirmations = [asyncio.create_task(session.confirm_answers()) for session in sessions]
        if tasks := [*self._workers, *confirmations]:
            await asyncio.wait(tasks, timeout=max(deadline - self._loop.time(), RETURN_TIMEOUT))
        if not all(confirmation.done() for confirmation in confirmations):
            log.warning("the broker did not confirm the last answers, so their messages may be delivered again")

    def _log_wait(self, sessions: list[Session]) -> None:
        if count := sum(not lease.blocks for lease in self._list_running(sessions)):
            log.warning(
                "the shutdown waits up to %g s for unanswered deliveries of %s/%s: %d",
                self._shared.config.shutdown_timeout,
                self._channel.topic,
                self._channel.name,
                count,
            )

    def _list_running(self, sessions: list[Session]) -> list[Lease]:
        for caller in list(self._latest):
            if isinstance(caller, asyncio.Task) and caller.cancelled():
                self._leave_latest(caller)
        return [lease for session in sessions for lease in session.leases.held.values() if lease.is_running()]

    def _count_running(self, sessions: list[Session]) -> int:
        return len(self._list_running(sessions)) + sum(len(session.leases.confirming) for session in sessions)

    def _disconnect(self, sessions: list[Session]) -> None:
        for session in sessions:
            session.give_back_all()
            session.flush()
            session.abort()
        self._open_consumers.discard(self)
