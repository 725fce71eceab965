"""Messages that the client asks for, one batch at a time."""

import asyncio
import contextlib

from ._codes import MAX_PULL_WAIT_MS
from ._consumer import Consumer
from ._delivery import Delivery
from ._errors import Error
from ._link import explain
from ._options import ChannelConfig
from ._session import Session
from ._shared import Shared

_TURN_MS = 100  # Several clusters are asked in turn, because together they could send too many messages.
_SHORTEST_PULL = 0.01  # It prevents a busy loop at a node that ends every pull at once, as it may while it stops.


class Fetcher(Consumer):
    def __init__(self, shared: Shared, open_consumers: set[Consumer], channel: ChannelConfig) -> None:
        super().__init__(shared, open_consumers, channel)
        self._lock = asyncio.Lock()  # A connection has one pull at a time.
        self._refusal_reported = False
        self._problems: dict[str, Error | None] = {}  # the failure of each cluster's latest pull

    async def fetch(self, count: int, wait: float) -> list[Delivery]:
        deadline = self._loop.time() + wait
        self._note_taken([])
        try:
            async with asyncio.timeout_at(deadline):
                await self._lock.acquire()
        except TimeoutError:
            batch = []
        else:
            try:
                batch = await self._pull_until(deadline, count)
            finally:
                self._lock.release()
        if not batch and not self._closing:
            self._check_outage()
        self._note_taken(batch)
        return batch

    async def _pull_until(self, deadline: float, count: int) -> list[Delivery]:
        longest, pulls = MAX_PULL_WAIT_MS if len(self._links) == 1 else _TURN_MS, 0
        if self._refusal_reported and not self._closing:
            for link in self._links:
                link.start()  # Its cause may be gone.
        while session := await self._next_session():
            began, pulls = self._loop.time(), pulls + 1
            result = await session.pull(count, int(min(max(deadline - began, 0) * 1000 + 1, longest)))
            if isinstance(result, Error) and not result.retryable:
                raise result
            if not session.error:
                self._problems[session.cluster] = result if isinstance(result, Error) else None
            if isinstance(result, list) and result:
                return result
            if self._loop.time() >= deadline and pulls >= sum(bool(link.connection) for link in self._links):
                if session.error and len(self._links) == 1 and not self._closing:
                    raise Error(f"cannot fetch from {session.address}: {session.error}", retryable=True)
                break
            await asyncio.sleep(began + _SHORTEST_PULL - self._loop.time())
        return []

    def _check_outage(self) -> None:
        """Raise unless some cluster serves pulls, so that an outage does not look like an empty channel."""
        problems = [self._problems.get(link.connection.cluster) for link in self._links if link.connection]
        if problems and all(problems) and (first := problems[0]):
            raise Error(f"cannot fetch: {first}", first.code, retryable=True)
        if all(link.failures for link in self._links):
            raise explain(self._links)

    async def _next_session(self) -> Session | None:
        """Wait for a connection to any cluster. The result is None once the fetcher is closed."""
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(self._shared.config.timeout):
                while not self._closing:
                    self._refusal_reported = any(link.fatal for link in self._links)
                    self._check_links()
                    for _ in range(len(self._links)):
                        self._links.append(self._links.pop(0))
                        if session := self._links[0].connection:
                            return session
                    self._changed.clear()
                    await self._changed.wait()
                return None
        raise explain(self._links)
