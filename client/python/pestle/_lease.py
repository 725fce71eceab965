"""The state machine of a delivery; see client/doc.go."""

import asyncio
import weakref
from collections.abc import Callable
from typing import Literal

from . import _wire as wire
from ._connection import Connection
from ._errors import Error, log, parse_error
from ._handling import Handlers, Handling, moments
from ._link import backoff
from ._shared import has_any_submit_failed
from ._turn import Turn

LeaseState = Literal[
    "waiting", "handling", "confirming", "finished", "retried", "postponed", "rejected", "given_back", "lost"
]

# The states without a row are final, and each has a counter of its name in Stats.
NEXT: dict[LeaseState, tuple[LeaseState, ...]] = {
    "waiting": ("handling", "given_back", "lost"),
    "handling": ("finished", "retried", "confirming", "lost"),
    "confirming": ("postponed", "rejected", "handling", "lost"),
}

_FIRST_RETRY, _LONGEST_RETRY = 1.0, 30.0  # as in a channel's default policy
_EXTENSIONS_PER_LEASE, _REVIEWS_PER_LEASE, _LONGEST_REVIEW_INTERVAL = 4, 8, 1.0
_MAX_SUSPECTS = 10_000
_EXPIRED = "the lease has expired"


class Leases:
    """The messages in flight to one connection."""

    def __init__(self, connection: Connection, handlers: Handlers, auto_extend: bool) -> None:
        self.connection, self.handlers, self.auto_extend = connection, handlers, auto_extend
        self.held: dict[str, Lease] = {}  # those in the states waiting and handling, by ID
        self.confirming: list[Lease] = []
        self.timeout = self.longest = 0.0  # the length of a lease, without and with extensions
        self.suspects: dict[str, None] = {}  # the IDs of the latest messages that were dropped in a batch
        self.pulls = False  # a waiting message needs another fetch, which may never come
        self.wanted = True  # waiting messages are kept
        self.closing = False
        self.turn = Turn()

    def start(self) -> None:
        self.timeout = self.connection.limits["msg_timeout"] / 1000
        self.longest = max(self.timeout, self.connection.limits["max_msg_timeout"] / 1000)
        self._review()

    def _review(self) -> None:
        for lease in list(self.held.values()):
            lease.review()
        if not self.connection.error:
            interval = min(self.timeout / _REVIEWS_PER_LEASE, _LONGEST_REVIEW_INTERVAL)
            self.connection.loop.call_later(interval, self._review)

    def handle_refusal(self, frame: bytes) -> None:
        """Handle the error for a FIN, REQ, TOUCH, REJECT or POSTPONE."""
        code, _, message_id, *_ = frame.decode(errors="replace").split(" ", 3)
        error = parse_error(frame)
        if code == "E_TOUCH_FAILED":
            if message_id in self.held:
                self.held[message_id].expire()
        elif code in ("E_FIN_FAILED", "E_REQ_FAILED"):
            self.connection.shared.stats.late_answers += 1
            log.warning("a lease had ended, so its message may be delivered again: %s", error)
        elif lease := next((each for each in self.confirming if each.id == message_id), None):
            lease.refusal = error
        elif error.code != "LEASE_LOST" and message_id not in self.held and not self.closing:
            # The cluster cannot postpone. Unlike the end of the connection, this counts as a failure.
            self.connection.send(f"REQ {message_id} 0\n".encode())


class Lease:
    """The library's part of a Delivery. It does not keep the Delivery alive, and so notices a forgotten one."""

    state: LeaseState = "waiting"
    reason = ""  # why it is lost
    refusal: Error | None = None  # of the answer that is being confirmed
    may_finish = False  # it has expired in the application's hands, and the broker may still accept a FIN
    loss_seen = False  # the application has been told that it is lost
    handed_over = 0  # the moment at which the application got it
    taker: weakref.ref[object] | None = None  # the task or thread that got it from a loop or a fetch
    left = False  # the task or thread that took it has stopped working on it
    alone = True  # the application got it by itself, and not in a batch
    on_loss: Callable[[Lease], None] | None = None

    def __init__(self, table: Leases, message: wire.Message) -> None:
        self.table, self.connection = table, table.connection
        self.id, self._attempts, self._message = message.id, message.attempts, weakref.ref(message)
        self.received = self._extended = self.connection.loop.time()
        self.blocks: list[Handling] = []  # the handlers and "with" blocks that work on it
        if earlier := table.held.get(self.id):
            earlier.expire()
        table.held[self.id] = self
        stats = self.connection.shared.stats
        stats.received += 1
        stats.in_flight += 1

    def become(self, state: LeaseState) -> bool:
        """Change the state, and report whether that was allowed."""
        if state not in NEXT.get(self.state, ()):
            return False
        if state == "handling":
            self.table.held[self.id] = self
        elif self.state != "confirming":
            del self.table.held[self.id]
        self.state = state
        if state not in NEXT:
            stats = self.connection.shared.stats
            stats.in_flight -= 1
            self.connection.shared.unanswered.discard(self.handed_over)
            setattr(stats, state, getattr(stats, state) + 1)
        return True

    def is_running(self) -> bool:
        """Report whether the application may still be working on the message."""
        return self.state == "handling" and not self.left and self._message() is not None

    def hand_over(self) -> bool:
        """Pass a waiting message to the application, and report whether it was not too late."""
        self.expire_if_due()
        if not self.become("handling"):
            return False
        self.handed_over = next(moments)
        self.connection.shared.unanswered.add(self.handed_over)
        return True

    def finish(self) -> bool:
        """Send a FIN, and report whether that was possible. The broker decides whether it is too late."""
        copy = self.table.held.get(self.id)
        copy_runs = copy is not None and copy.state == "handling"  # The broker would take the FIN for its answer.
        # flush() keeps no failure for a lost delivery.
        may_lack_output = self.may_finish and has_any_submit_failed(since=self.handed_over)
        is_late = self.may_finish and not copy_runs and not may_lack_output and not self.connection.error
        self.may_finish = False
        if not is_late and not self.become("finished"):
            return False
        if copy and copy.state == "waiting":  # The FIN answers it too.
            copy.lose(_EXPIRED)
        self.connection.send(f"FIN {self.id}\n".encode(), now=not self.table.held)
        return True

    def retry(self, delay: float | None = None) -> None:
        command = self._encode_retry(delay)
        if self.become("retried"):
            self.connection.send(command, now=not self.table.held)

    def _encode_retry(self, delay: float | None) -> bytes:
        if delay is None:
            delay = backoff(_FIRST_RETRY, _LONGEST_RETRY, self._attempts)
        return f"REQ {self.id} {wire.milliseconds('delay', delay)}\n".encode()

    async def confirm(self, answer: LeaseState, command: bytes) -> Error | None:
        """Send a REJECT or POSTPONE, and return its refusal, which would precede a PONG."""
        concluded = asyncio.Event()

        def conclude(response: bytes | Error) -> None:
            self.table.confirming.remove(self)
            if isinstance(response, Error):
                self.lose(str(response))
            elif not self.refusal:
                self.become(answer)
            elif self.refusal.code == "LEASE_LOST" or self.id in self.table.held:
                self.lose(_EXPIRED)
            else:
                self.become("handling")
            concluded.set()

        if self.become("confirming"):
            self.refusal = None
            self.table.confirming.append(self)
            self.connection.send(command)
            self.connection.request(b"PING\n", conclude)
            await concluded.wait()
        return self.refusal

    def extend(self) -> None:
        self._extended = self.connection.loop.time()
        self.connection.send(f"TOUCH {self.id}\n".encode())

    def lose(self, reason: str) -> None:
        """End the lease without an answer, and tell the application if that has seen the message."""
        seen = self.state != "waiting"
        if self.become("lost") and seen:
            self.reason = reason
            log.warning("message %s has lost its lease, and may be delivered again: %s", self.id, reason)
            if self.on_loss:
                self.on_loss(self)

    def give_back(self, reason: str = "the consumer has stopped") -> None:
        """Return an unanswered message without counting a failure."""
        if self.state == "handling":
            self.lose(reason)
        elif not self.become("given_back"):
            return
        self.connection.send(f"POSTPONE {self.id} 0\n".encode())

    def expire_if_due(self) -> None:
        deadline = min(self._extended + self.table.timeout, self.received + self.table.longest)
        if self.connection.loop.time() >= deadline and self.state != "confirming":
            self.expire()

    def expire(self) -> None:
        if self.state == "handling":
            self.may_finish = True
        self.lose(_EXPIRED)

    def review(self) -> None:
        """Do what the passing of time requires. A message never expires while it only waits."""
        self.expire_if_due()
        table, now, waits = self.table, self.connection.loop.time(), self.state == "waiting"
        if not waits and not (self.state == "handling" and table.auto_extend):
            return
        longest_wait = min(table.timeout, table.longest / 2) if table.pulls else table.longest / 2
        if waits and (not table.wanted or now >= self.received + longest_wait):
            self.give_back()
        elif not self._message():
            self._return_forgotten()
        elif now >= self._extended + table.timeout / _EXTENSIONS_PER_LEASE:
            self.extend()

    def _return_forgotten(self) -> None:
        """Count a failure, unless another message of its batch may be the cause. It then comes alone next time."""
        reason = "the application has dropped it without an answer"
        if self.alone:
            self.lose(reason)
            self.connection.send(self._encode_retry(None))
        else:
            suspects = self.table.suspects
            suspects[self.id] = None
            if len(suspects) > _MAX_SUSPECTS:
                del suspects[next(iter(suspects))]
            self.give_back(reason)
