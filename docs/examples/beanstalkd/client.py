"""A beanstalkd client for Pestle, with only the standard library.

Pestle writes one JSON request per line to standard input, and this program
writes one answer for each; see docs/guides/extending.md.

beanstalkd has no topics, so each channel is a tube, and a producer puts a copy
of each message into every tube. Job IDs differ between tubes, so the position
of a message is the name of its try, stored as the first line of the job.
"""

from __future__ import annotations

import base64
import json
import re
import socket
import sys
import time
from contextlib import closing
from typing import Any

Json = dict[str, Any]

TIMEOUT = 3.0  # seconds that a consumer waits for the server
ADMIN_TIMEOUT = 0.5  # short, so that a paused server does not hold up Pestle's polls
POLL = 0.02  # seconds between two attempts to reserve a job

# The responses to put which mean that nothing was stored.
REJECTIONS = ("DRAINING", "JOB_TOO_BIG", "OUT_OF_MEMORY")

POSITION = re.compile(rb"[0-9A-Za-z._:-]{1,128}")


class ServerError(Exception):
    """The server answered a command with an error. The connection still works."""


class Refused(Exception):
    """A send certainly stored nothing."""


class Connection:
    """One connection to beanstalkd."""

    def __init__(self, node: Json, timeout: float) -> None:
        self.socket = socket.create_connection((node["host"], node["port"]), timeout)
        self.reader = self.socket.makefile("rb")

    def close(self) -> None:
        self.reader.close()
        self.socket.close()

    def call(self, command: str, expect: str, body: bytes | None = None) -> list[str]:
        """Send a command, and return the words after the expected response."""
        request = command.encode() + b"\r\n"
        self.socket.sendall(request if body is None else request + body + b"\r\n")
        line = self.reader.readline()
        if not line.endswith(b"\r\n"):
            raise ConnectionError("the server closed the connection")
        response, *words = line.decode().split()
        if response != expect:
            raise ServerError(response)
        return words

    def read_data(self, size: str) -> bytes:
        data = self.reader.read(int(size) + 2)
        if len(data) < int(size) + 2:
            raise ConnectionError("the server closed the connection")
        return data[:-2]

    def stats(self, command: str) -> dict[str, str]:
        """Send a stats command, whose response is a flat YAML mapping."""
        lines = self.read_data(self.call(command, "OK")[0]).decode().splitlines()
        pairs = (line.partition(": ") for line in lines[1:])
        return {key: value.strip('"') for key, _, value in pairs}


def seconds(milliseconds: int) -> int:
    """Round up to whole seconds, so that nothing happens early."""
    return -(-milliseconds // 1000)


class Client:
    """The producer, the consumer and the admin. Each method answers one op."""

    def __init__(self) -> None:
        self.config: Json = {}
        self.connection: Connection | None = None

    def connected(self) -> Connection:
        if self.connection is None:
            raise ConnectionError("not connected")
        return self.connection

    def disconnect(self) -> None:
        if self.connection is not None:
            self.connection.close()
            self.connection = None

    def hello(self, request: Json) -> Json:
        self.config = request
        return {"protocol": 1, "version": "example client for beanstalkd"}

    # The producer.

    def send(self, request: Json) -> Json:
        timeout = request["within_ms"] / 1000
        job = request["try"].encode() + b"\n" + base64.b64decode(request["bodies"][0])
        delay, lease = seconds(request["delay_ms"]), seconds(self.config["lease_ms"])
        maybe_stored = False
        try:
            if self.connection is None:
                self.connection = Connection(self.config["brokers"][0], timeout)
            self.connection.socket.settimeout(timeout)
            for i, channel in enumerate(self.config["channels"]):
                self.connection.call(f"use {request['topic']}.{channel}", "USING")
                maybe_stored = True
                try:
                    put = f"put 0 {delay} {lease} {len(job)}"
                    self.connection.call(put, "INSERTED", job)
                except ServerError as error:
                    maybe_stored = i > 0 or str(error) not in REJECTIONS
                    raise
        except (OSError, ServerError) as error:
            self.disconnect()
            if maybe_stored:
                raise  # the outcome is unknown
            raise Refused(error) from error
        return {"positions": [request["try"]]}

    # The consumer.

    def open(self, request: Json) -> Json:
        self.disconnect()
        self.connection = Connection(request["broker"], TIMEOUT)
        tube = f"{self.config['topic']}.{self.config['channel']}"
        self.connection.call(f"watch {tube}", "WATCHING")
        return {}

    def fetch(self, request: Json) -> Json:
        server = self.connected()
        try:
            job_id, size = server.call("reserve-with-timeout 0", "RESERVED")
        except ServerError as error:
            if str(error) not in ("TIMED_OUT", "DEADLINE_SOON"):
                raise
            time.sleep(min(POLL, request["wait_ms"] / 1000))
            return {"deliveries": []}
        job = server.read_data(size)
        position, _, body = job.partition(b"\n")
        if not POSITION.fullmatch(position):  # Pestle must see the damaged job
            position, body = f"damaged-{job_id}".encode(), job
        delivery = {
            "handle": job_id,
            "body": base64.b64encode(body).decode(),
            "position": position.decode(),
            "attempts": int(server.stats(f"stats-job {job_id}")["reserves"]),
        }
        return {"deliveries": [delivery]}

    def finish(self, request: Json) -> Json:
        self.connected().call(f"delete {request['handle']}", "DELETED")
        return {}

    def requeue(self, request: Json) -> Json:
        delay = seconds(request["delay_ms"])
        self.connected().call(f"release {request['handle']} 0 {delay}", "RELEASED")
        return {}

    def touch(self, request: Json) -> Json:
        self.connected().call(f"touch {request['handle']}", "TOUCHED")
        return {}

    # The admin.

    def ready(self, request: Json) -> Json:
        with closing(Connection(request["node"], ADMIN_TIMEOUT)) as server:
            stats = server.stats("stats")
        return {"ready": stats.get("draining") != "true", "version": stats["version"]}

    def create(self, request: Json) -> Json:
        return {}  # beanstalkd creates a tube on first use

    def survey(self, request: Json) -> Json:
        prefix, left = request["topic"] + ".", {}
        with closing(Connection(request["nodes"][0], ADMIN_TIMEOUT)) as server:
            tubes = server.read_data(server.call("list-tubes", "OK")[0]).decode()
            for tube in tubes.split():
                if tube.startswith(prefix):
                    stats = server.stats(f"stats-tube {tube}")
                    left[tube.removeprefix(prefix)] = sum(
                        int(stats[f"current-jobs-{state}"])
                        for state in ("ready", "reserved", "delayed", "buried")
                    )
        return {"leader": request["nodes"][0]["name"], "left": left}


def main() -> None:
    client = Client()
    for line in sys.stdin:
        request = json.loads(line)
        try:
            answer = getattr(client, request["op"])(request)
        except Refused as error:
            answer = {"error": str(error), "refused": True}
        except ServerError as error:
            answer = {"error": str(error)}
        except OSError as error:
            client.disconnect()  # or a late response would be read as the next one
            answer = {"error": str(error)}
        print(json.dumps({"id": request["id"], **answer}), flush=True)


if __name__ == "__main__":
    main()
