"""A client program for Pestle, in Python 3.10 or later with only the standard library.

Pestle starts this program once for each producer and consumer. It writes requests to
standard input and reads answers from standard output, one JSON object per line. See
docs/guides/extending.md.

The program speaks the NSQ protocol, so it works with Pestle's own broker and with one
nsqd. To test another library, keep main() and rewrite Producer and Consumer.
"""

from __future__ import annotations

import base64
import json
import platform
import socket
import struct
import sys
import time
from typing import Any

Json = dict[str, Any]

TIMEOUT = 2.0  # seconds for a connection attempt or a command
HEARTBEAT = 2.0  # seconds between the broker's heartbeats to a consumer
RESPONSE, ERROR, MESSAGE = 0, 1, 2  # NSQ's frame types


class Refused(Exception):
    """The request certainly had no effect. Any other exception leaves that open."""


class Connection:
    """One TCP connection to a broker. This class stands in for your client library."""

    def __init__(self, broker: Json, options: Json, timeout: float) -> None:
        self.name: str = broker["name"]
        self.buffer = b""
        self.heard = time.monotonic()
        self.socket = socket.create_connection((broker["host"], broker["port"]), timeout)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket.sendall(b"  V2")
        self.call("IDENTIFY", json.dumps(options).encode(), timeout)

    def write(self, command: str, body: bytes | None = None, timeout: float = TIMEOUT) -> None:
        self.socket.settimeout(timeout)
        self.socket.sendall(command.encode() + b"\n" + (b"" if body is None else sized(body)))

    def read(self, timeout: float) -> tuple[int, bytes] | None:
        """Return the next frame, or None if none arrives in time."""
        while True:
            end = 4 + int.from_bytes(self.buffer[:4], "big")
            if len(self.buffer) >= end:
                kind, data = int.from_bytes(self.buffer[4:8], "big"), self.buffer[8:end]
                self.buffer = self.buffer[end:]
                if (kind, data) != (RESPONSE, b"_heartbeat_"):
                    return kind, data
                self.write("NOP")
                continue
            self.socket.settimeout(timeout)
            try:
                more = self.socket.recv(1 << 16)
            except (TimeoutError, BlockingIOError):
                return None
            if not more:
                raise ConnectionError("the broker closed the connection")
            self.buffer, self.heard = self.buffer + more, time.monotonic()

    def call(self, command: str, body: bytes | None, timeout: float) -> None:
        """Send a command, and wait for the broker's OK."""
        self.write(command, body, timeout)
        frame = self.read(timeout)
        if frame is None:
            raise TimeoutError("no response in time")
        if frame[0] == ERROR:
            raise ConnectionError(frame[1].decode(errors="replace"))


def sized(data: bytes) -> bytes:
    return struct.pack(">I", len(data)) + data


class Producer:
    can = ("defer", "batch")

    def __init__(self, hello: Json) -> None:
        self.brokers: list[Json] = hello["brokers"]
        self.connection: Connection | None = None

    def send(self, request: Json) -> Json:
        timeout = request["within_ms"] / 1000
        bodies = [base64.b64decode(body) for body in request["bodies"]]
        if len(bodies) > 1:
            command = f"MPUB {request['topic']}"
            body = struct.pack(">I", len(bodies)) + b"".join(map(sized, bodies))
        elif request["delay_ms"]:
            command, body = f"DPUB {request['topic']} {request['delay_ms']}", bodies[0]
        else:
            command, body = f"PUB {request['topic']}", bodies[0]
        connection = self.connect(timeout)
        try:
            connection.call(command, body, timeout)
        except OSError:
            connection.socket.close()
            self.connection = None
            raise  # The broker may have stored the message, so this is not a refusal.
        return {}

    def connect(self, timeout: float) -> Connection:
        if self.connection is None:
            broker = self.brokers.pop(0)
            self.brokers.append(broker)  # Try the next broker after the next failure.
            try:
                self.connection = Connection(broker, {"heartbeat_interval": -1}, timeout)
            except OSError as error:
                raise Refused(f"not sent: {error}") from error
        return self.connection


class Consumer:
    can = ("requeue", "touch")

    def __init__(self, hello: Json) -> None:
        if hello["system"] == "nsq" and len(hello["brokers"]) > 1:
            raise ValueError("this example reads from one nsqd; set target.nodes to 1")
        self.hello = hello
        self.connection: Connection | None = None
        self.opened = 0  # A delivery can be answered only on its own connection.

    def open(self, request: Json) -> Json:
        if self.connection:
            self.connection.socket.close()
        self.opened += 1
        options = {"heartbeat_interval": int(HEARTBEAT * 1000), "msg_timeout": self.hello["lease_ms"]}
        self.connection = Connection(request["broker"], options, TIMEOUT)
        self.connection.call(f"SUB {self.hello['topic']} {self.hello['channel']}", None, TIMEOUT)
        self.connection.write(f"RDY {self.hello['in_flight']}")
        return {}

    def fetch(self, request: Json) -> Json:
        assert self.connection  # Pestle fetches only after a successful open.
        deliveries: list[Json] = []
        while len(deliveries) < request["most"]:
            try:
                frame = self.connection.read(0 if deliveries else request["wait_ms"] / 1000)
            except OSError:
                if not deliveries:
                    raise
                break  # Deliver what has arrived. The next fetch reports the error.
            if frame is None:
                break
            kind, data = frame
            if kind != MESSAGE:
                print("the broker says:", data.decode(errors="replace"), file=sys.stderr)
                continue
            message_id = data[10:26].decode()
            deliveries.append({
                "handle": [self.opened, message_id],
                "body": base64.b64encode(data[26:]).decode(),
                "position": message_id,
                "attempts": int.from_bytes(data[8:10], "big"),
                "broker": self.connection.name,
            })
        if not deliveries and time.monotonic() - self.connection.heard > 2 * HEARTBEAT:
            raise TimeoutError("the broker has stopped sending heartbeats")
        return {"deliveries": deliveries}

    def finish(self, request: Json) -> Json:
        return self.respond(request, "FIN {}")

    def requeue(self, request: Json) -> Json:
        return self.respond(request, "REQ {} " + str(request["delay_ms"]))

    def touch(self, request: Json) -> Json:
        return self.respond(request, "TOUCH {}")

    def respond(self, request: Json, command: str) -> Json:
        opened, message_id = request["handle"]
        if self.connection and opened == self.opened:  # Otherwise the broker redelivers it.
            self.connection.write(command.format(message_id))
        return {}


def main() -> None:
    client: Producer | Consumer | None = None
    for line in sys.stdin:  # The input ends when Pestle wants the program to exit.
        request = json.loads(line)
        answer: Json
        try:
            if request["op"] == "hello":
                client = Producer(request) if request["role"] == "producer" else Consumer(request)
                version = f"NSQ example on Python {platform.python_version()}"
                answer = {"protocol": 1, "version": version, "can": client.can}
            else:
                answer = getattr(client, request["op"])(request)
        except Refused as error:
            answer = {"error": str(error), "refused": True}
        except OSError as error:  # Any other exception is a bug here, and ends the run.
            answer = {"error": str(error)}
        print(json.dumps({"id": request["id"], **answer}), flush=True)


if __name__ == "__main__":
    main()
