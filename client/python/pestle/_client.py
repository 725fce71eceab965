"""The entry points for asyncio."""

import asyncio
import contextlib
import contextvars
import dataclasses
import itertools
import time
from collections.abc import AsyncIterator, Mapping
from typing import Self, Unpack

from ._batch import Batch
from ._connection import Connection
from ._consumer import Consumer
from ._delivery import Delivery
from ._errors import Error
from ._failures import ForCallingTask, find_calling_task
from ._fetcher import Fetcher
from ._handling import find_caller
from ._link import unreachable
from ._options import (
    ChannelConfig,
    ChannelOptions,
    Config,
    Nodes,
    Options,
    PublishOptions,
    check_range,
    clean_token,
    parse_nodes,
)
from ._publisher import Publisher
from ._shared import Shared, Stats
from ._subscription import Subscription
from ._wire import Receipt
from ._workers import Handler, Workers, check_handler


class Client:
    """Publishes and consumes for all tasks of one event loop. It connects on first use."""

    def __init__(self, nodes: Nodes, **options: Unpack[Options]) -> None:
        self._shared = Shared(Config(**options), parse_nodes(nodes))
        self._publisher = Publisher(self._shared)
        self._consumers: set[Consumer] = set()
        self._fetchers: dict[ChannelConfig, Fetcher] = {}
        self._closing: asyncio.Task[None] | None = None
        self.flush = ForCallingTask(self.flush)  # type: ignore[method-assign]

    async def publish(
        self,
        topic: str,
        body: bytes | str,
        *,
        headers: Mapping[str, str] | None = None,
        timeout: float | None = None,
        **options: Unpack[PublishOptions],
    ) -> Receipt:
        """Store a message, or raise NotStored or OutcomeUnknown. After a cancellation, the outcome is unknown."""
        return await self._publisher.start(topic, body, headers, timeout, options).outcome

    async def submit(
        self,
        topic: str,
        body: bytes | str,
        *,
        headers: Mapping[str, str] | None = None,
        timeout: float | None = None,
        **options: Unpack[PublishOptions],
    ) -> asyncio.Future[Receipt]:
        """Start a publish, and return the future of its result. It waits only while the buffer is full."""
        publish = self._publisher.start(topic, body, headers, timeout, options, asyncio.current_task())
        return await self._publisher.wait_for_room(publish)

    def batch(self) -> Batch:
        """Return an empty batch, whose wait() raises exactly the failures of its own submits. This sends nothing."""
        return Batch(self._publisher)

    async def flush(self) -> None:
        """Wait for the pending publishes, and raise if a submit() has failed that may be the caller's.

        In a handler or a with block, it waits and raises for the submits of that handler, of its
        tasks and of the blocks around and inside it, and for those that a pool or a shared worker
        may have made since its message was delivered. Elsewhere, any submit may be the caller's.
        It never raises the failure of a batch.
        """
        await self._publisher.flush(find_calling_task())

    def set_token(self, token: str | None) -> None:
        """Use another token for later publishes. A subscription uses it when it next connects."""
        self._shared.check_caller()
        self._shared.token = clean_token(token)
        self._publisher.resume()

    def stats(self) -> Stats:
        """Return a copy of the counters. Any thread may call it, also after close()."""
        return dataclasses.replace(self._shared.stats)

    def channel(self, topic: str, name: str, **options: Unpack[ChannelOptions]) -> Channel:
        """Name a channel to consume from. This sends nothing."""
        return Channel(self, ChannelConfig(topic, name, **options))

    async def ping(self) -> float:
        """Return the round-trip time to the first node that accepts a new connection, or raise Error."""
        failures = {}
        for address in itertools.chain(*self._shared.clusters.values()):
            connection = Connection(self._shared, address)
            try:
                await connection.open()
                start = time.monotonic()
                await connection.call(b"PING\n")
                return time.monotonic() - start
            except Error as error:
                failures[address] = error
            finally:
                connection.abort()
        raise unreachable(failures)

    async def close(self) -> None:
        """Wait for handlers and answers, then for pending publishes, each up to shutdown_timeout, and disconnect.

        It logs what it abandons. In a handler, it starts the shutdown and waits only for publishes.
        """
        if self._closing and self._closing.done():
            return
        self._start_closing()
        if not await self._wait_until_closed():
            await self._publisher.wait_for_pending()

    def _abandon_taken(self) -> None:
        for consumer in self._consumers:
            consumer._abandon_taken()

    def _start_closing(self) -> asyncio.Task[None]:
        loop = self._shared.bind()
        for consumer in self._consumers:
            consumer._leave_latest(find_caller())
        if not self._closing:
            consumers = [consumer._start_closing() for consumer in self._consumers]
            self._closing = loop.create_task(self._drain(consumers), context=contextvars.Context())
            self._closing.add_done_callback(lambda _: self._publisher.disconnect())  # also after a cancellation
        return self._closing

    async def _drain(self, consumers: list[asyncio.Task[None]]) -> None:
        if consumers:
            await asyncio.wait(consumers)  # Their handlers may still publish.
        self._publisher.refuse_more()
        await self._publisher.wait_for_pending()

    async def _wait_until_closed(self) -> bool:
        """Wait for a shutdown that has begun. Report False instead if the shutdown waits for the caller."""
        if any(consumer._handlers.include_caller() for consumer in self._consumers):
            return False
        if self._closing:
            await asyncio.wait([self._closing])
        return True

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *exception: object) -> None:
        if any(exception):
            self._abandon_taken()
        await self.close()


@contextlib.asynccontextmanager
async def connect(nodes: Nodes, **options: Unpack[Options]) -> AsyncIterator[Client]:
    """Open a client for an "async with" block. It raises Error if no node accepts the client."""
    async with Client(nodes, **options) as client:
        await client.ping()
        yield client


class Channel:
    """A channel of a topic, from Client.channel()."""

    def __init__(self, client: Client, config: ChannelConfig) -> None:
        self._client, self._config = client, config

    async def consume(self, handler: Handler, *, concurrency: int = 1, prefetch: int | None = None) -> None:
        """Call a handler for each message, until the task is cancelled or the client is closed.

        The handler runs as if in "async with delivery:", and its exceptions are logged. Running
        handlers may finish before the call ends. By default, prefetch equals concurrency.
        """
        check_range("concurrency", concurrency, 1)
        check_handler(handler)
        await self._run(self.subscribe(prefetch=prefetch or concurrency), handler, concurrency, cancellable=True)

    async def _run(self, subscription: Subscription, handler: Handler, concurrency: int, cancellable: bool) -> None:
        await Workers(subscription, handler, concurrency, cancellable).run()
        await self._client._wait_until_closed()  # If a handler has closed the client, nobody else waits.

    def pause_consuming(self) -> None:
        """Stop this client's consume() and subscribe() for the channel from handing over more messages.

        Running handlers continue, and prefetched messages go back within a second.
        """
        self._set_paused(True)

    def resume_consuming(self) -> None:
        """Undo pause_consuming()."""
        self._set_paused(False)

    def _set_paused(self, paused: bool) -> None:
        shared, name = self._client._shared, {(self._config.topic, self._config.name)}
        shared.check_caller()
        shared.paused = shared.paused | name if paused else shared.paused - name
        for consumer in self._client._consumers:
            consumer._update()

    def subscribe(self, *, prefetch: int = 1) -> Subscription:
        """Start to receive messages, with up to prefetch unanswered ones from each cluster."""
        client = self._open_client()
        return Subscription(client._shared, client._consumers, self._config, prefetch)

    async def fetch(self, count: int = 1, *, wait: float = 5) -> list[Delivery]:
        """Return up to count messages, soon after the first arrives, or none after the wait. An outage raises."""
        check_range("count", count, 1)
        check_range("wait", wait, 0)
        client = self._open_client()
        if self._config not in client._fetchers:
            client._fetchers[self._config] = Fetcher(client._shared, client._consumers, self._config)
        return await client._fetchers[self._config].fetch(count, wait)

    def _open_client(self) -> Client:
        self._client._shared.check_caller()
        if self._client._closing:
            raise Error("the client is closed")
        return self._client
