"""The client for blocking code. Its methods are those of the asyncio client, and any thread may call them.

with pestle.sync.connect("mq1:4150,mq2:4150,mq3:4150") as client:
    client.publish("orders", body, key="customer-7")
    for delivery in client.channel("orders", "billing").fetch(10, wait=5):
        with delivery:
            bill(delivery.body)
"""

import asyncio
import contextlib
import contextvars
import inspect
import multiprocessing.util
import threading
from collections.abc import Awaitable, Callable, Coroutine, Mapping
from concurrent.futures import Future
from functools import partial
from typing import Self, Unpack

from . import _batch, _client, _delivery, _subscription
from ._consumer import RETURN_TIMEOUT
from ._errors import Error, LeaseLost, NotStored, log
from ._handling import claim_thread, note_blocking_refusal
from ._options import ChannelOptions, Nodes, Options, PublishOptions, check_range
from ._pool import HandlerPool
from ._publisher import mark_seen, peek_error
from ._shared import Stats
from ._thread import LoopThread
from ._wire import Message, Receipt
from ._workers import check_handler

__all__ = ["Batch", "Channel", "Client", "Delivery", "Subscription", "connect"]

_STOP_POLL = 0.05  # seconds between two looks at the event that stops consume()


class Delivery(Message):
    """Like pestle.Delivery, with "with delivery:" in place of "async with"."""

    def __init__(self, thread: LoopThread, inner: _delivery.Delivery) -> None:
        super().__init__(inner.id, inner.body, inner.key, inner.headers, inner.attempts, inner.timestamp, inner.address)
        self.partition, self.offset, self.ttl = inner.partition, inner.offset, inner.ttl
        self._thread, self._inner = thread, inner

    @property
    def lost(self) -> bool:
        """Whether the lease is known to have ended without an answer."""
        return self._inner.lost

    def finish(self) -> None:
        """Report success."""
        self._thread.call(self._inner.finish, LeaseLost)

    def retry(self, delay: float | None = None) -> None:
        """Report a failure."""
        self._thread.call(lambda: self._inner.retry(delay), LeaseLost)

    def postpone(self, delay: float) -> None:
        """Get the message again after a delay, without counting a failure."""
        self._thread.call(lambda: self._inner.postpone(delay), LeaseLost)

    def reject(self, reason: str = "") -> None:
        """Make the message a dead letter."""
        self._thread.call(lambda: self._inner.reject(reason), LeaseLost)

    def extend(self) -> None:
        """Restart the message timeout."""
        self._thread.call(self._inner.extend, LeaseLost)

    def __enter__(self) -> Self:
        self._inner._enter()
        return self

    def __exit__(self, kind: object, raised: BaseException | None, traceback: object) -> bool:
        self._inner._leave()
        try:
            return self._thread.call(lambda: self._inner._settle(raised), LeaseLost)
        except LeaseLost:  # The client is closed.
            if raised is None and self.lost:
                raise
            return False


class _Closed(Error):
    """The client's thread has ended, which is no error for a call that only wants to end too."""


class Subscription:
    """An iterator of deliveries, from Channel.subscribe(). It ends when it is closed."""

    def __init__(self, thread: LoopThread, inner: _subscription.Subscription) -> None:
        self._thread, self._inner = thread, inner

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> Delivery:
        try:
            return Delivery(self._thread, self._thread.call(self._inner.__anext__, _Closed))
        except StopAsyncIteration, _Closed:
            raise StopIteration from None

    def close(self) -> None:
        """Stop the deliveries, wait for running handlers, and disconnect."""
        with contextlib.suppress(_Closed):
            self._thread.call(self._inner.close, _Closed)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        if any(exception):
            self._thread.post(self._inner._abandon_taken)
        self.close()


class Channel:
    """A channel of a topic, from Client.channel()."""

    def __init__(self, thread: LoopThread, inner: _client.Channel) -> None:
        self._thread, self._inner = thread, inner

    def consume(
        self,
        handler: Callable[[Delivery], object],
        *,
        concurrency: int = 1,
        prefetch: int | None = None,
        stop: threading.Event | None = None,
    ) -> None:
        """Call a handler on a pool of threads, until stop is set, Ctrl-C is pressed or the client is closed."""
        if inspect.iscoroutinefunction(handler):
            raise TypeError("the handler is an async function; use pestle.connect instead of pestle.sync.connect")
        check_range("concurrency", concurrency, 1)
        check_handler(handler)
        pool = HandlerPool(concurrency)

        def call_handler(delivery: _delivery.Delivery) -> object:
            claim_thread()
            try:
                if inspect.iscoroutine(result := handler(Delivery(self._thread, delivery))):
                    result.close()
                    raise TypeError("the handler returned a coroutine, which nothing would run")
                return result
            except (StopIteration, KeyboardInterrupt) as error:  # These would mean something else to the event loop.
                raise RuntimeError(f"the handler raised {error!r}") from error
            except BaseException as error:  # noqa: BLE001 - As a result, even SystemExit fails only the message.
                return error

        def start_handler(delivery: _delivery.Delivery) -> asyncio.Future[object]:
            return asyncio.wrap_future(pool.start(partial(contextvars.copy_context().run, call_handler, delivery)))

        try:
            with self.subscribe(prefetch=prefetch or concurrency) as subscription:
                run = partial(self._inner._run, subscription._inner, start_handler, concurrency, cancellable=False)
                running = self._thread.start(run, _Closed)
                while not (stop and stop.is_set()) and not running.wait(_STOP_POLL):
                    pass
            with contextlib.suppress(_Closed):
                running.result()
        finally:
            pool.close()

    def subscribe(self, *, prefetch: int = 1) -> Subscription:
        """Start to receive messages, with up to prefetch unanswered ones from each cluster."""
        return Subscription(self._thread, self._thread.apply(lambda: self._inner.subscribe(prefetch=prefetch)))

    def pause_consuming(self) -> None:
        """Stop this client's consume() and subscribe() for the channel from handing over more messages."""
        self._thread.apply(self._inner.pause_consuming)

    def resume_consuming(self) -> None:
        """Undo pause_consuming()."""
        self._thread.apply(self._inner.resume_consuming)

    def fetch(self, count: int = 1, *, wait: float = 5) -> list[Delivery]:
        """Return up to count messages, soon after the first arrives, or none after the wait."""
        batch = self._thread.call(lambda: self._inner.fetch(count, wait=wait))
        return [Delivery(self._thread, delivery) for delivery in batch]


class _Result(Future[Receipt]):
    """A copy of a submit's future for any thread. It tells the original when the program looks at it."""

    source: asyncio.Future[Receipt]

    def result(self, timeout: float | None = None) -> Receipt:
        self.exception(timeout)
        return super().result()

    def exception(self, timeout: float | None = None) -> BaseException | None:
        error = super().exception(timeout)
        mark_seen(self.source)
        return error


def _submit(thread: LoopThread, start: Callable[[], Awaitable[asyncio.Future[Receipt]]]) -> Future[Receipt]:
    """Run a submit on the client's thread, and return a future that any thread may wait for."""
    result = _Result()
    result.set_running_or_notify_cancel()

    def copy_result(source: asyncio.Future[Receipt]) -> None:
        if error := peek_error(source):
            result.set_exception(error)
        else:
            result.set_result(source.result())

    async def submit() -> None:
        result.source = await start()
        result.source.add_done_callback(copy_result)

    thread.call(submit, NotStored)
    return result


class Batch:
    """Like pestle.Batch, with "with batch:" in place of "async with". Any thread may use it."""

    def __init__(self, thread: LoopThread, inner: _batch.Batch) -> None:
        self._thread, self._inner = thread, inner

    def submit(
        self,
        topic: str,
        body: bytes | str,
        *,
        headers: Mapping[str, str] | None = None,
        timeout: float | None = None,
        **options: Unpack[PublishOptions],
    ) -> Future[Receipt]:
        """Like Client.submit(). The batch also fails if this call raises."""
        with self._inner._tally.note_exception():
            return _submit(
                self._thread, lambda: self._inner.submit(topic, body, headers=headers, timeout=timeout, **options)
            )

    def wait(self) -> None:
        """Wait until every submit has an outcome, and raise NotStored or OutcomeUnknown unless all are stored."""
        with contextlib.suppress(_Closed):  # Closing has given every publish its outcome.
            self._thread.call(self._inner.wait, _Closed)
            return
        self._inner._tally.check()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
        if raised is None:
            self.wait()


class Client:
    """Publishes and consumes for all threads of one process. It connects on first use."""

    def __init__(self, nodes: Nodes, **options: Unpack[Options]) -> None:
        self._inner = _client.Client(nodes, **options)
        self._thread = LoopThread()
        # Unlike a function of atexit, this also runs in a child of multiprocessing, and only in its own process.
        self._finalizer = multiprocessing.util.Finalize(None, self._flush_at_exit, exitpriority=0)

    def publish(
        self,
        topic: str,
        body: bytes | str,
        *,
        headers: Mapping[str, str] | None = None,
        timeout: float | None = None,
        **options: Unpack[PublishOptions],
    ) -> Receipt:
        """Store a message, or raise NotStored or OutcomeUnknown."""
        return self._thread.call(
            lambda: self._inner.publish(topic, body, headers=headers, timeout=timeout, **options), NotStored
        )

    def submit(
        self,
        topic: str,
        body: bytes | str,
        *,
        headers: Mapping[str, str] | None = None,
        timeout: float | None = None,
        **options: Unpack[PublishOptions],
    ) -> Future[Receipt]:
        """Start a publish, and return the future of its result. Callbacks of the future must not block."""
        publisher, caller = self._inner._publisher, threading.current_thread()
        start = partial(publisher.start, topic, body, headers, timeout, options, caller)
        try:
            return _submit(self._thread, lambda: publisher.wait_for_room(start()))
        except Exception as error:
            note_blocking_refusal(NotStored(f"the message was not stored: its submit raised {error!r}"))
            raise

    def batch(self) -> Batch:
        """Return an empty batch, whose wait() raises exactly the failures of its own submits. This sends nothing."""
        return Batch(self._thread, self._inner.batch())

    def flush(self) -> None:
        """Wait for the pending publishes, and raise if a submit() outside any batch has failed."""
        self._thread.call(partial(self._inner._publisher.flush, threading.current_thread()))

    def set_token(self, token: str | None) -> None:
        """Use another token for later publishes. A subscription uses it when it next connects."""
        self._thread.apply(lambda: self._inner.set_token(token))

    def stats(self) -> Stats:
        """Return a copy of the counters, also after close()."""
        return self._inner.stats()

    def channel(self, topic: str, name: str, **options: Unpack[ChannelOptions]) -> Channel:
        """Name a channel to consume from. This sends nothing."""
        return Channel(self._thread, self._inner.channel(topic, name, **options))

    def ping(self) -> float:
        """Return the round-trip time to the first node that accepts a new connection, or raise Error."""
        return self._thread.call(self._inner.ping)

    def close(self) -> None:
        """Wait for running handlers and pending publishes, and disconnect."""

        async def close() -> None:
            self._inner._start_closing().add_done_callback(self._release)
            await self._inner.close()

        self._wait_for(close)
        self._thread.join(RETURN_TIMEOUT)

    def _flush_at_exit(self) -> None:
        """Wait for pending publishes. The client stays open, because other threads and exit hooks may need it."""

        async def flush() -> None:
            await self._inner._publisher.wait_for_pending()
            self._inner._publisher.warn_of_exit()

        self._wait_for(flush)

    def _wait_for(self, shutdown: Callable[[], Coroutine[None, None, None]]) -> None:
        # A signal may have interrupted the caller while it held a lock that the client needs, such as the log's.
        limit = 2 * (self._inner._shared.config.shutdown_timeout + 2 * RETURN_TIMEOUT)
        if not self._thread.start(shutdown, _Closed).wait(limit):
            log.error("the client's thread is blocked, so the shutdown is not complete")

    def _release(self, _: object) -> None:
        self._finalizer.cancel()
        self._thread.stop()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        if any(exception):
            self._thread.post(self._inner._abandon_taken)
        self.close()


def connect(nodes: Nodes, **options: Unpack[Options]) -> Client:
    """Return a client, which the caller must close. It raises Error if no node accepts the client."""
    client = Client(nodes, **options)
    try:
        client.ping()
    except BaseException:
        client.close()
        raise
    return client
