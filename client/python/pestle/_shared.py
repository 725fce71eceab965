"""What all parts of one client share, and how it finds the other clients of its process."""

import asyncio
import os
import secrets
import socket
from dataclasses import dataclass
from weakref import WeakSet, ref

from ._options import Config, clean_token


@dataclass(slots=True)
class Stats:
    """A client's counters since its creation. pending, pending_bytes and in_flight are gauges."""

    published: int = 0
    not_stored: int = 0
    outcome_unknown: int = 0
    publish_retries: int = 0
    pending: int = 0
    pending_bytes: int = 0
    received: int = 0
    """The sum of the next seven fields."""
    in_flight: int = 0
    finished: int = 0
    retried: int = 0
    postponed: int = 0
    rejected: int = 0
    given_back: int = 0
    """Deliveries that were returned before the application saw them."""
    lost: int = 0
    """Deliveries that ended without an answer."""
    late_answers: int = 0
    """Finished or retried deliveries whose lease had already ended at the broker."""
    disconnects: int = 0


class Shared:
    def __init__(self, config: Config, clusters: dict[str, list[str]]) -> None:
        self.config, self.clusters = config, clusters
        self.token = clean_token(config.token)
        self.stats = Stats()
        self.paused: set[tuple[str, str]] = set()  # topic and channel
        self.unanswered: set[int] = set()  # when the application got each delivery whose lease lasts
        self.takers: WeakSet[object] = WeakSet()  # the tasks and threads that loop over deliveries or fetch them
        self.failed_submit = 0  # the moment of the latest submit outside all handlers that has failed
        self.loop: asyncio.AbstractEventLoop | None = None
        self.client_id = config.client_id or socket.gethostname()
        self._process = self._consumers = 0

    def check_caller(self) -> None:
        """Refuse a call that would use the sockets of another process or event loop."""
        if self.loop and os.getpid() != self._process:
            raise RuntimeError("a client does not survive fork(); create it in the child process")
        if self.loop and asyncio.get_running_loop() is not self.loop:
            raise RuntimeError("the client belongs to another event loop; create one in each loop, or use pestle.sync")

    def bind(self) -> asyncio.AbstractEventLoop:
        """Like check_caller(), for a call that leaves connections open. The first one decides who may call."""
        self.check_caller()
        if not self.loop:
            self.loop, self._process = asyncio.get_running_loop(), os.getpid()
            self.client_id = self.config.client_id or f"{self.client_id}-{secrets.token_hex(4)}"
            _bound.add(ref(self, _bound.discard))
        return self.loop

    def name_consumer(self) -> str:
        """Return a new client ID. The broker serves connections with the same ID one at a time."""
        self._consumers += 1
        return self.client_id if self._consumers == 1 else f"{self.client_id}/{self._consumers}"


_bound: set[ref[Shared]] = set()  # Other threads change it, and unlike a WeakSet it can be copied in one step.


def _list_clients() -> list[Shared]:
    """Return the clients of this process, because a program may consume with one and publish with another."""
    process = os.getpid()
    return [shared for each in _bound.copy() if (shared := each()) and shared._process == process]


def is_any_unanswered(before: int) -> bool:
    """Report whether the application still holds a delivery, of any client, that it got before a moment."""
    running = [shared for shared in _list_clients() if shared.loop and not shared.loop.is_closed()]
    return any(moment < before for shared in running for moment in shared.unanswered.copy())


def has_any_submit_failed(since: int) -> bool:
    """Report whether a submit outside all handlers has failed, in any client, that was made after a moment."""
    return any(since < shared.failed_submit for shared in _list_clients())
