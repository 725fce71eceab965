"""A broker with one channel, which records the rules that its client breaks."""

import asyncio
import contextlib
import json
import struct
import time
from collections import Counter
from collections.abc import AsyncIterator
from dataclasses import dataclass, field

from .test_wire import frame

HEARTBEAT, LEASE, PARTITIONS, MAX_PENDING = 1, 2, 2, 8
REFUSALS = {"full": "E_PUB_FAILED TOPIC_FULL", "missing": "E_PUB_FAILED TOPIC_NOT_FOUND", "forbidden": "E_UNAUTHORIZED"}
HEADERS = b'{"##ttl":"1h","tenant":"7"}'  # of every input


@dataclass(eq=False)
class Peer:
    writer: asyncio.StreamWriter
    heard: float
    capabilities: list[str] = field(default_factory=list)
    unanswered: Counter[str] = field(default_factory=Counter)
    subscribed: bool = False
    ready: int = 0
    ignored: int = 0  # publishes
    beat: float = 0
    fault: str = ""

    def send(self, text: str | bytes) -> None:
        if self.fault != "silence" and not self.writer.is_closing():
            self.writer.write(frame(2, text) if isinstance(text, bytes) else frame(text[:2] == "E_", text.encode()))


@dataclass
class Attempt:
    to: Peer
    began: float
    extended: float
    ended: bool = False
    expired: bool = False
    seen: bool = False


@dataclass
class Input:
    number: int
    attempts: list[Attempt] = field(default_factory=list)
    due: float = 0
    done: bool = False
    dead: bool = False
    succeeded: bool = False

    @property
    def in_flight(self) -> Attempt | None:
        return self.attempts[-1] if self.attempts and not self.attempts[-1].ended else None


class Model:
    """It refuses publishes to the topics "full", "missing" and "forbidden"."""

    def __init__(self, inputs: int = 0) -> None:
        self.inputs = [Input(number) for number in range(inputs)]
        self.ordered, self.redelivers, self.longest_lease = False, True, 6
        self.responses: list[str] = []  # to the next publishes
        self.refusal = ""  # TOUCH, or the cause with which it refuses REJECT and POSTPONE
        self.peers: list[Peer] = []
        self.commands: list[str] = []  # RDY and the answers
        self.offsets: dict[str, int] = {}  # of the stored messages, by body
        self.violations: dict[str, object] = {}  # the first example, by rule

    def require(self, holds: object, rule: str, example: object = "") -> None:
        if not holds:
            self.violations.setdefault(rule, example)

    @contextlib.asynccontextmanager
    async def listen(self) -> AsyncIterator[str]:
        server, steps = await asyncio.start_server(self._serve, "127.0.0.1", 0), asyncio.create_task(self._step())
        with contextlib.closing(server):
            yield f"127.0.0.1:{server.sockets[0].getsockname()[1]}"
        steps.cancel()

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.peers.append(peer := Peer(writer, time.monotonic(), beat=time.monotonic()))
        with contextlib.closing(writer), contextlib.suppress(OSError, EOFError, asyncio.CancelledError):
            while (words := (await reader.readline()).decode().split()) and not writer.is_closing():
                block = b""
                if words[0] in ("V2IDENTIFY", "PUB", "PUB_EXT", "REJECT"):
                    block = await reader.readexactly(int.from_bytes(await reader.readexactly(4)))
                self.require(
                    time.monotonic() - peer.heard <= 2 * HEARTBEAT or peer.fault, "the node hears from the client"
                )
                peer.heard = time.monotonic()
                if peer.fault != "denied":
                    self._execute(peer, words, block)
        self.peers.remove(peer)

    def _execute(self, peer: Peer, words: list[str], block: bytes) -> None:
        match words:
            case ["V2IDENTIFY"]:
                peer.capabilities = json.loads(block)["capabilities"]
                leases = {"msg_timeout": LEASE * 1000, "max_msg_timeout": self.longest_lease * 1000}
                peer.send(
                    json.dumps({"capabilities": peer.capabilities, "max_msg_size": 999, "max_rdy_count": 99, **leases})
                )
            case ["SUB" | "CLS", *_]:
                peer.subscribed, peer.ready = True, 0
                peer.send("OK")
            case ["PING"]:
                peer.send("PONG")
            case ["RDY", count]:
                peer.ready = int(count)
                self.commands.append(f"RDY {count}")
            case ["PULL", "0"]:
                pass  # Every pull ends at once, so there is none to cancel.
            case ["PULL", count, _]:
                self._deliver(peer, int(count))
                peer.send(f"E_PULL_FAILED {self.refusal}" if self.refusal else "PULL_END")
            case ["PUB" | "PUB_EXT", topic]:
                self.require(b"ttl" not in block, "an output does not expire with its input", block)
                self._publish(peer, topic, block.rpartition(b"}")[2].decode(), b"##idempotency_key" in block)
            case [verb, message_id, *delay]:
                self._answer(peer, verb, message_id, int(delay[0]) / 1000 if delay else 0)

    def _publish(self, peer: Peer, topic: str, body: str, idempotent: bool) -> None:
        peer.ignored += peer.fault == "silence" and topic == "healthy"
        self.require(peer.ignored <= MAX_PENDING, "a silent node gets no more than the buffer holds")
        usual = "E_PUB_FAILED READ_ONLY_DEGRADED" if peer.fault == "no majority" else "OK"
        usual = REFUSALS.get(topic, usual)
        match response := self.responses.pop(0) if self.responses else usual:
            case "OK":
                self.require(idempotent or body not in self.offsets, "no publish is stored twice", body)
                offset = self.offsets.setdefault(body, len(self.offsets))
                peer.send("OK " + json.dumps({"id": "0" * 16, "partition": 0, "offset": offset, "duplicate": False}))
            case "hang up" | "silence":
                peer.fault = response
            case _:
                peer.send(response)
                if response == "E_UNAUTHORIZED":
                    peer.fault = "denied"

    def _answer(self, peer: Peer, verb: str, message_id: str, delay: float) -> None:
        message = self.inputs[int(message_id[5:], 16)]
        self.require(peer.unanswered[message_id], "nothing follows the answer to a delivery", message.number)
        self.require(verb != "FIN" or message.succeeded, "only a success finishes a message", message.number)
        if verb != "TOUCH":
            peer.unanswered[message_id] -= 1
            self.commands.append(f"{verb} {delay:.0f}s" if delay else verb)
        refused = self.refusal == verb or (self.refusal and verb in ("REJECT", "POSTPONE"))
        attempt = message.attempts[-1]
        is_late_finish = verb == "FIN" and attempt.expired and not message.done
        if refused or attempt.to is not peer or (attempt.ended and not is_late_finish):
            peer.send(f"E_{verb}_FAILED {self.refusal or 'LEASE_LOST'} {message_id} failed")
        elif verb == "TOUCH":
            attempt.extended = time.monotonic()
        else:
            attempt.ended, message.done, message.due = True, verb in ("FIN", "REJECT"), time.monotonic() + min(delay, 1)
            message.dead = verb == "REJECT"

    async def _step(self) -> None:
        while True:
            await asyncio.sleep(0.1)
            now = time.monotonic()
            for message in self.inputs:
                if attempt := message.in_flight:
                    attempt.expired = now > min(attempt.extended + LEASE, attempt.began + self.longest_lease)
                    attempt.ended = attempt.expired or attempt.to not in self.peers
            for peer in self.peers:
                held = sum(message.in_flight.to is peer for message in self.inputs if message.in_flight)
                self._deliver(peer, peer.ready - held)
                if peer.fault in ("hang up", "denied"):
                    peer.writer.close()
                elif now >= peer.beat + HEARTBEAT:
                    peer.beat = now
                    peer.send("_heartbeat_")

    def _deliver(self, peer: Peer, room: int) -> None:
        blocked, now = set[int](), time.monotonic()
        for message in self.inputs:
            if message.done or ((partition := message.number % PARTITIONS) in blocked and self.ordered):
                continue
            blocked.add(partition)
            if room > 0 and not message.in_flight and now >= message.due and (self.redelivers or not message.attempts):
                room -= 1
                message.attempts.append(Attempt(peer, now, now))
                peer.unanswered[message_id := f"{partition + 1:05x}{message.number:011x}"] += 1
                head = struct.pack(">qH16s", 0, len(message.attempts), message_id.encode())
                if "origin" in peer.capabilities:
                    head += struct.pack(">iQB", partition, message.number, self.ordered)
                peer.send(head + struct.pack(">BH", 4, len(HEADERS)) + HEADERS + bytes([message.number]))
