"""The state machine of a publish; see client/doc.go."""

import asyncio
import contextlib
import copy
import hashlib
from collections import deque
from collections.abc import Callable, Generator, Iterable, Mapping
from dataclasses import dataclass
from functools import lru_cache, partial
from typing import Any, Literal

from . import _trace as trace
from . import _wire as wire
from ._buffer import Buffer, Share
from ._busy import BUSY, time_for_retry
from ._connection import DENIALS, Connection
from ._deadlines import Deadlines
from ._errors import Error, NotStored, OutcomeUnknown, log, look_up
from ._failures import Failures, Submit
from ._handling import current, find_child_task, list_outputs, note_refusal
from ._link import Link, backoff, explain
from ._options import PublishOptions, check_range
from ._outputs import Output
from ._shared import Shared
from ._tally import Tally
from ._turn import Turn

_FIRST_RETRY, _LONGEST_RETRY = 0.05, 1.0


def choose_cluster(names: Iterable[str], key: str) -> str:
    """Return the cluster of a key by rendezvous hashing. The Go client makes the same choice."""
    return max(names, key=lambda name: hashlib.sha256(f"{name}\0{key}".encode()).digest())


class _Outcome(asyncio.Future[wire.Receipt]):
    """It reports a cancellation at once. A done callback would cost every publish a turn of the event loop."""

    on_cancel: Callable[[], None] | None = None

    def cancel(self, msg: object = None) -> bool:
        if (cancelled := super().cancel(msg)) and self.on_cancel:
            self.on_cancel()
        return cancelled


class _WatchedOutcome(_Outcome):
    """The future of a handler's submit. It notes when the program looks at its result."""

    output: Output

    def result(self) -> wire.Receipt:
        self.output.note_look(find_child_task())
        return super().result()

    def exception(self) -> BaseException | None:
        self.output.note_look(find_child_task())
        return super().exception()

    def __await__(self) -> Generator[Any, None, wire.Receipt]:
        try:
            return (yield from super().__await__())
        finally:
            self.output.note_look(find_child_task())


def peek_error(outcome: asyncio.Future[wire.Receipt]) -> BaseException | None:
    """Return the error of a decided publish, which does not count as the program's look at it."""
    return asyncio.Future.exception(outcome)


def mark_seen(outcome: asyncio.Future[wire.Receipt]) -> None:
    """Note that the program has looked at a copy of a result. Any thread may call it."""
    if isinstance(outcome, _WatchedOutcome):
        outcome.output.note_look(None)


def _create_outcome(
    loop: asyncio.AbstractEventLoop, is_submit: bool, tally: Tally | None
) -> tuple[_Outcome, Output | None]:
    """Return the future of a new publish, and its record if the answer to a delivery must wait for it."""
    if not tally and not current.get():
        return _Outcome(loop=loop), None
    task = find_child_task()
    owners = tally.list_owners() if tally else list_outputs() if is_submit or task else []
    if not owners:
        return _Outcome(loop=loop), None
    output = Output(owners, tally, task)
    if not is_submit:
        return _Outcome(loop=loop), output
    outcome = _WatchedOutcome(loop=loop)
    outcome.output = output
    return outcome, output


@dataclass(eq=False, slots=True)
class Publish:
    heads: list[tuple[bytes, int]]  # from encode_publish(): with the inherited trace, if any, and without it
    body: bytes
    links: list[Link[Connection]]  # the clusters that may store the message
    order: tuple[str, str] | None  # topic and key
    idempotent: bool
    share: Share[Publish]
    outcome: _Outcome
    submit: Submit | None  # flush() does not report the failure of a publish(), or of a batch
    tally: Tally | None  # of its batch
    output: Output | None  # None unless the answer to a delivery waits for it
    stage: Literal["wants room", "queued", "offline", "sent", "backing off", "over"] = "wants room"
    admission: asyncio.Future[bool] | None = None  # tells a waiting submit() whether it is accepted
    held_up: bool = False
    maybe_stored: bool = False  # an earlier attempt had an unknown outcome
    unknown_since: float = 0.0  # when the first such attempt was sent, by the event loop's clock
    failures: int = 0
    error: Error | None = None  # of the latest attempt
    sent_at: float = 0.0  # of the latest attempt, by the event loop's clock
    needs: float = 0.0  # the time that a retry must have left; 0 unless the node was busy

    @property
    def size(self) -> int:
        return self.heads[0][1]

    @property
    def is_unknown(self) -> bool:
        return self.maybe_stored or self.stage == "sent"

    def explain_wait(self) -> Error:
        """Return why the publish has no connection. Unless a node has failed, that is the refusal before the move."""
        if any(link.failures for link in self.links):
            return explain(self.links)
        return self.error or next((link.busy for link in self.links if link.busy), None) or explain(self.links)


def _fail_output(publish: Publish, output: Output, error: Error) -> None:
    is_cancelled, is_awaited = publish.outcome.cancelled(), not (publish.submit or publish.tally)
    # The program knows what it has cancelled. A publish() raises, but that may be too late for its handler.
    output.seen = is_cancelled or (is_awaited and not output.is_late)
    output.decide(error, publish.outcome, find_child_task() if is_cancelled else None)


@lru_cache(maxsize=1024)
def _encode_plain(topic: str, size: int) -> tuple[bytes, int]:
    return wire.encode_publish(topic, size, {})


class Publisher:
    def __init__(self, shared: Shared) -> None:
        self._shared, self._config, self._stats = shared, shared.config, shared.stats
        create = partial(Connection, shared)
        self._clusters = {name: Link(shared, nodes, create, self.resume) for name, nodes in shared.clusters.items()}
        self._links = list(self._clusters.values())
        self._next_link = 0
        self._buffer: Buffer[Publish] = Buffer(shared)
        self._undecided: dict[Publish, float] = {}  # each with its deadline
        self._deadlines: Deadlines[Publish] = Deadlines(
            self._config.timeout, partial(self._give_up, reason="timed out")
        )
        self._offline: dict[Publish, None] = {}  # in order
        self._queues: dict[tuple[str, str], deque[Publish]] = {}  # only the first of each key is sent
        self._failures = Failures(shared)
        self._turn = Turn()
        self._watch: asyncio.Task[None] | None = None
        self._admitting = self._closed = False

    def start(
        self,
        topic: str,
        body: bytes | str,
        headers: Mapping[str, str] | None,
        timeout: float | None,
        options: PublishOptions,
        submitter: object = None,
        tally: Tally | None = None,
    ) -> Publish:
        """Start a publish. The submitter is the task or thread whose flush() must report its failure."""
        try:
            return self._start(topic, body, headers, timeout, options, submitter, tally)
        except Exception as error:
            if not tally:  # A batch notes its own.
                note_refusal(NotStored(f"the message was not stored: its call raised {error!r}"))
            raise

    def _start(
        self,
        topic: str,
        body: bytes | str,
        headers: Mapping[str, str] | None,
        timeout: float | None,
        options: PublishOptions,
        submitter: object,
        tally: Tally | None,
    ) -> Publish:
        if self._closed:
            self._stats.not_stored += 1
            raise NotStored("the client is closed")
        loop = self._shared.bind()
        if timeout is not None:
            check_range("timeout", timeout, 0.001)
        body = wire.encode_body(body)
        heads = self._encode(topic, len(body), headers or {}, options)
        key, once, links, cluster = options.get("key"), options.get("idempotency_key"), self._links, None
        if len(links) > 1 and (text := once if key is None else key) is not None:
            links = [self._clusters[cluster := choose_cluster(self._clusters, text)]]
        order, share = None if key is None else (topic, key), self._buffer.share_of((topic, cluster))
        submit = self._failures.note_submit(submitter) if submitter else None
        outcome, output = _create_outcome(loop, bool(submit or tally), tally)
        publish = Publish(heads, body, links, order, bool(once), share, outcome, submit, tally, output)
        if tally:
            tally.pending.add(publish.outcome)
        publish.outcome.on_cancel = partial(self._give_up, publish, "cancelled")
        self._undecided[publish] = self._deadlines.add(loop, publish, timeout)
        if not self._watch or self._watch.done():
            self._watch = loop.create_task(self._wait_for_cancellation())
            self._watch.add_done_callback(lambda _: self.warn_of_exit())
        if self._buffer.enter(share, publish, publish.size):
            self._accept(publish)
        else:
            self._admit()
        return publish

    def _encode(
        self, topic: str, size: int, headers: Mapping[str, str], options: PublishOptions
    ) -> list[tuple[bytes, int]]:
        is_plain = not headers and not options and type(topic) is str
        heads = [_encode_plain(topic, size) if is_plain else wire.encode_publish(topic, size, headers, **options)]
        if inherited := trace.inherit(headers, self._config.inject):
            with contextlib.suppress(ValueError, TypeError):  # A trace is not worth a failure.
                heads.insert(0, wire.encode_publish(topic, size, {**inherited, **headers}, **options))
        return heads

    async def wait_for_room(self, publish: Publish) -> asyncio.Future[wire.Receipt]:
        """Return the outcome of a publish once that is accepted, or raise why it is not."""
        loop = publish.outcome.get_loop()
        if publish.stage == "wants room":
            publish.admission = loop.create_future()
            try:
                if not await publish.admission:
                    publish.outcome.result()
            except asyncio.CancelledError:
                publish.outcome.cancel()
                raise
        elif self._turn.is_over(loop):
            await asyncio.sleep(0)
        return publish.outcome

    def _admit(self) -> None:
        if self._buffer.turns and not self._admitting and not self._closed:
            self._admitting = True  # A publish that fails at once frees its room again.
            while publish := self._buffer.admit_next():
                self._accept(publish)
            self._admitting = False

    def _accept(self, publish: Publish) -> None:
        publish.stage = "queued"
        if publish.admission and not publish.admission.done():
            publish.admission.set_result(True)
        for link in publish.links:
            link.start()
        if publish.order:
            self._queues.setdefault(publish.order, deque()).append(publish)
        if not publish.order or len(self._queues[publish.order]) == 1:
            self._send(publish)

    def _send(self, publish: Publish) -> None:
        if publish.stage == "over":
            return
        for _ in publish.links:
            self._next_link += len(publish.links) > 1
            link = publish.links[self._next_link % len(publish.links)]
            if connection := link.connection:
                self._send_on(publish, link, connection)
                return
        if all(link.fatal for link in publish.links):
            self._fail(publish, explain(publish.links))
        else:
            publish.stage, self._offline[publish] = "offline", None
            if len(self._links) > 1:
                self._hold_up(publish)

    def _send_on(self, publish: Publish, link: Link[Connection], connection: Connection) -> None:
        now, limit = connection.loop.time(), connection.limits["max_msg_size"]
        if publish.needs and not publish.maybe_stored and self._undecided[publish] - now < publish.needs:
            publish.stage = "backing off"
            self._give_up(publish, "timed out, because too little time is left for another attempt")
            return
        heads = publish.heads
        if publish.maybe_stored and connection.checks_retries:
            heads = [wire.add_age(head, size, now - publish.unknown_since) for head, size in heads]
        for head, size in heads:
            if size <= limit:
                publish.stage, publish.sent_at = "sent", now
                connection.request(head, partial(self._handle_response, publish, link, connection), publish.body)
                return
        self._fail(publish, Error(f"it has {size} bytes, and --max-msg-size is {limit}", "MSG_TOO_BIG"))

    def resume(self) -> None:
        """React to a change of the connections or the token."""
        for link in self._links:
            if link.connection and link.connection.has_old_token:
                link.leave("the token has changed")
        offline, self._offline = self._offline, {}
        for publish in offline:
            self._send(publish)

    def _hold_up(self, publish: Publish) -> None:
        if not publish.held_up:
            publish.held_up = True
            self._buffer.add(publish.share, 0, 0, 1)
            self._admit()

    def _handle_response(
        self, publish: Publish, link: Link[Connection], connection: Connection, response: bytes | Error
    ) -> None:
        if isinstance(response, Error):
            self._fail_attempt(publish, link, connection, response)
            return
        try:
            receipt = wire.parse_receipt(response)
        except ValueError as error:
            self._fail_attempt(publish, link, connection, Error(f"protocol error: {error}", retryable=True))
            raise
        connection.progressed = True
        if self._decide(publish):
            self._stats.published += 1
            publish.outcome.set_result(receipt)
            if publish.output:
                publish.output.decide(None)
        self._retire(publish)

    def _fail_attempt(self, publish: Publish, link: Link[Connection], connection: Connection, error: Error) -> None:
        """Repeat a publish if that is useful and cannot store it twice."""
        unread = connection.denied and error is connection.error
        publish.stage, publish.error = "backing off", error
        if not publish.maybe_stored:
            publish.unknown_since = publish.sent_at
        publish.maybe_stored |= look_up(error.code).unknown and not unread
        connection.progressed |= not error.retryable
        if error.retryable and error.code != "TOPIC_FULL":  # A topic is full at every node.
            link.move(error)
        waited = connection.loop.time() - publish.sent_at
        publish.needs = max(publish.needs, time_for_retry(waited)) if error.code == BUSY else 0
        useful = error.retryable or (error.code in DENIALS and connection.has_old_token)
        if publish.outcome.done() or not useful or (publish.maybe_stored and not publish.idempotent):
            self._fail(publish, error)
            return
        publish.failures += 1
        self._stats.publish_retries += 1
        connection.loop.call_later(backoff(_FIRST_RETRY, _LONGEST_RETRY, publish.failures), self._send, publish)
        if error.code:
            self._hold_up(publish)

    def _give_up(self, publish: Publish, reason: str) -> None:
        cause = publish.explain_wait() if publish.stage == "offline" else publish.error
        if publish.stage == "wants room":
            reason += " while the buffer of pending publishes was full"
        elif publish.stage == "sent" and cause:
            reason += " during a retry; the attempt before it had failed"
        self._fail(publish, Error(f"{reason}: {cause}" if cause else reason, cause.code if cause else "", True))

    def _decide(self, publish: Publish) -> bool:
        """Report whether a publish has no outcome yet. If so, the caller must give it one."""
        if self._undecided.pop(publish, None) is None:
            return False
        self._deadlines.remove(publish)
        publish.body, publish.outcome.on_cancel = b"", None
        if publish.tally:
            publish.tally.pending.remove(publish.outcome)
        return True

    def _fail(self, publish: Publish, cause: Error) -> None:
        if self._decide(publish):
            self._stats.outcome_unknown += publish.is_unknown
            self._stats.not_stored += not publish.is_unknown
            self._report(publish, cause)
        # An attempt that was sent keeps its room and holds up its key, because the connection may hold its bytes.
        if publish.stage not in ("sent", "over"):
            self._retire(publish)

    def _report(self, publish: Publish, cause: Error) -> None:
        kind, outcome = (OutcomeUnknown, "may have been") if publish.is_unknown else (NotStored, "was not")
        error = kind(f"the message {outcome} stored: {cause}", cause.code, cause.retryable)
        if publish.tally:
            publish.tally.add(error)
        if publish.output:
            _fail_output(publish, publish.output, error)
        if publish.outcome.cancelled():
            return
        publish.outcome.set_exception(error)
        peek_error(publish.outcome)  # Otherwise asyncio would log it again.
        if publish.stage == "wants room":  # Its call raises the error.
            return
        if publish.submit or publish.tally:
            log.warning("a submitted publish failed: %s", error)
        if publish.submit:
            self._failures.add(publish.submit, error)

    def _retire(self, publish: Publish) -> None:
        """End the last stage of a publish, and start those that wait for its room or its key."""
        stage, publish.stage = publish.stage, "over"
        if stage == "wants room":
            self._buffer.leave_line(publish.share, publish)
            if publish.admission and not publish.admission.done():
                publish.admission.set_result(False)
        else:
            self._buffer.add(publish.share, -1, -publish.size, -publish.held_up)
            self._offline.pop(publish, None)
            if publish.order:
                self._leave_queue(publish, publish.order)
        self._admit()

    def _leave_queue(self, publish: Publish, order: tuple[str, str]) -> None:
        queue = self._queues[order]
        was_first = queue[0] is publish
        queue.remove(publish)
        if not queue:
            del self._queues[order]
        elif was_first:
            publish.outcome.get_loop().call_soon(self._send, queue[0])

    async def flush(self, actor: object) -> None:
        self._shared.check_caller()
        caller = self._failures.note_flush(actor)
        own = [publish for publish in self._undecided if publish.submit and caller.may_own(publish.submit)]
        await self._wait(own if caller.blocks else self._undecided, None)
        seen = [
            (publish.submit, error)
            for publish in own
            if publish.submit and not publish.outcome.cancelled()
            if isinstance(error := peek_error(publish.outcome), Error)
        ]
        if failure := await self._failures.take(caller, seen):
            for block in caller.blocks:
                block.outputs.note_report(None, find_child_task())
            raise copy.copy(failure)

    async def wait_for_batch(self, tally: Tally) -> None:
        while tally.pending:
            self._shared.check_caller()
            await self._wait_for_outcomes(list(tally.pending), None)

    async def _wait(self, publishes: Iterable[Publish], timeout: float | None) -> None:
        await self._wait_for_outcomes([publish.outcome for publish in publishes], timeout)

    async def _wait_for_outcomes(self, outcomes: list[asyncio.Future[wire.Receipt]], timeout: float | None) -> None:
        if outcomes:
            for link in self._links:
                if not link.fatal:
                    link.start()  # The application may have cancelled all tasks.
            await asyncio.wait(outcomes, timeout=timeout)

    async def wait_for_pending(self) -> None:
        await self._wait(self._undecided, self._config.shutdown_timeout)

    def refuse_more(self) -> None:
        self._closed = True
        for publish in [publish for publish in self._undecided if publish.stage == "wants room"]:
            self._give_up(publish, "the client was closed")

    def disconnect(self) -> None:
        """Fail the remaining publishes."""
        self.refuse_more()
        if self._undecided:
            log.error("the client is closed; publishes that are abandoned: %d", len(self._undecided))
        for publish in list(self._undecided):
            self._give_up(publish, "the client was closed")
        for link in self._links:
            if connection := link.stop():
                connection.abort()
        self._deadlines.stop()
        if self._watch:
            self._watch.cancel()

    async def _wait_for_cancellation(self) -> None:
        """Wait until asyncio.run() cancels all tasks, which is the only sign that it is about to end."""
        await asyncio.Event().wait()

    def warn_of_exit(self) -> None:
        if count := len(self._undecided):
            log.error("the event loop is ending; publishes that are dropped unless the client is closed: %d", count)
