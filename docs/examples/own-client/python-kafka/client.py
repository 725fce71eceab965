"""A client program for Pestle that uses Kafka through confluent-kafka.

Pestle starts this program once for each producer and consumer. It writes requests to standard input and reads
answers from standard output, one JSON object per line. See docs/guides/extending.md.

Its only argument is an ordinary properties file:

    python3 client.py consumer.properties
"""

import base64
import json
import os
import re
import sys
import threading
import time
import traceback
from collections import deque
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import confluent_kafka as kafka  # type: ignore

type Json = dict[str, Any]

MOST_QUEUED = 500
COMMIT_EVERY = 0.1  # seconds

output = threading.Lock()


def write(**line: object) -> None:
    with output:
        print(json.dumps(line), flush=True)


def position(partition: int, offset: int) -> str:
    return f"{partition}/{offset}"


def read_properties(path: str) -> dict[str, str]:
    """Return the NAME=VALUE lines of a file. A backslash continues a line."""
    config = {}
    for line in re.sub(r"\\\n\s*", "", Path(path).read_text()).splitlines():
        if found := re.fullmatch(r"\s*([^#!=:\s][^=:\s]*)\s*[=:]?\s*(.*?)\s*", line):
            config[found[1]] = found[2]
    return config


def configuration(hello: Json, path: str) -> Json:
    """Return the file's properties with the brokers of the run. A setting such as consumer.NAME overrides one."""
    config = {"client.id": hello["name"]} | read_properties(path)
    config["bootstrap.servers"] = ",".join(broker["address"] for broker in hello["brokers"])
    prefix = hello["role"] + "."
    return config | {name.removeprefix(prefix): v for name, v in hello["settings"].items() if name.startswith(prefix)}


class Role:
    """Has a thread that serves the library, whatever Pestle asks for."""

    def poll(self) -> None:
        raise NotImplementedError

    def start(self) -> None:
        self.closing = False
        self.poller = threading.Thread(target=self.poll_until_closed, daemon=True)
        self.poller.start()

    def poll_until_closed(self) -> None:
        while not self.closing:
            self.poll()

    def stop(self) -> None:
        self.closing = True
        self.poller.join()


class Producer(Role):
    def __init__(self, hello: Json, config: Json) -> None:
        if weaker_acks := {"leader": "1", "none": "0"}.get(hello["settings"].get("acks")):
            config |= {"acks": weaker_acks, "enable.idempotence": "false"}
        # One send may store one copy at most, so the library may retry only with idempotence.
        if config.get("enable.idempotence") != "true":
            config.setdefault("retries", "0")
        self.library = kafka.Producer(config)
        self.start()

    def poll(self) -> None:
        self.library.poll(0.1)

    def handle(self, send: Json) -> None:
        def answer(error: Any, stored: Any) -> None:
            if error:  # This is not a refusal: the library cannot say whether a retry was stored.
                write(id=send["id"], error=str(error))
            elif stored.offset() is None:
                write(id=send["id"])
            else:
                write(id=send["id"], positions=[position(stored.partition(), stored.offset())])

        key = (send.get("ordering_keys") or send["keys"])[0]
        self.library.produce(send["topic"], base64.b64decode(send["bodies"][0]), key, on_delivery=answer)

    def close(self) -> None:
        self.stop()
        self.library.flush(2)


@dataclass
class Progress:
    """The progress in a partition since it was last assigned to this consumer."""

    assignment: int
    unfinished: set[int] = field(default_factory=set)
    next: int = -1  # the offset after the latest polled record
    committed: int = -1

    def finished_below(self) -> int:
        """Deliveries are finished in any order, but only a prefix can be committed."""
        return min(self.unfinished, default=self.next)


class Consumer(Role):
    def __init__(self, hello: Json, config: Json) -> None:
        self.topic = hello["topic"]
        self.changed = threading.Condition()  # guards the queue and the progress
        self.queue: deque[tuple[Any, Progress]] = deque()
        self.assigned: dict[int, Progress] = {}
        self.assignments = 0
        self.paused: bool | None = None
        self.committed_at = 0.0
        defaults = {"auto.offset.reset": "earliest", "enable.auto.commit": "false"}
        group = {"group.id": f"{self.topic}.{hello['channel']}"}  # Pestle watches this group's lag
        self.library = kafka.Consumer(defaults | config | group)
        self.library.subscribe([self.topic], on_assign=self.on_assign, on_revoke=self.on_revoke, on_lost=self.on_lost)
        self.start()

    def handle(self, request: Json) -> None:
        with self.changed:
            match request["op"]:
                case "open":  # The library manages its own connections.
                    write(id=request["id"])
                case "fetch":
                    write(id=request["id"], deliveries=self.fetch(request["most"], request["wait_ms"]))
                case "finish":
                    self.finish(*request["handle"])
                    write(id=request["id"])
                case _:
                    write(id=request["id"], error="unknown operation")

    def fetch(self, most: int, wait_ms: int) -> list[Json]:
        self.changed.wait_for(lambda: self.queue, wait_ms / 1000)
        deliveries: list[Json] = []
        while self.queue and len(deliveries) < most:
            record, progress = self.queue.popleft()
            if self.assigned.get(record.partition()) is progress:  # Otherwise the next owner reads it.
                deliveries.append(
                    {
                        "handle": [record.partition(), record.offset(), progress.assignment],
                        "body": base64.b64encode(record.value()).decode(),
                        "position": position(record.partition(), record.offset()),
                        "attempts": 1,
                    }
                )
        return deliveries

    def finish(self, partition: int, offset: int, assignment: int) -> None:
        progress = self.assigned.get(partition)
        if progress and progress.assignment == assignment:  # Otherwise the next owner rereads it.
            progress.unfinished.discard(offset)

    def poll(self) -> None:
        is_full = len(self.queue) >= MOST_QUEUED
        if is_full != self.paused:
            self.paused = is_full
            change = self.library.pause if is_full else self.library.resume
            change(self.library.assignment())
        record = self.library.poll(COMMIT_EVERY)
        if record is not None and record.error():
            print("a poll failed:", record.error(), file=sys.stderr)
        elif record is not None:
            self.track(record)
        if time.monotonic() > self.committed_at + COMMIT_EVERY:
            self.commit()

    def track(self, record: Any) -> None:
        with self.changed:
            progress = self.assigned[record.partition()]
            if progress.next < 0:
                write(event="assigned", position=position(record.partition(), record.offset()))
                progress.committed = record.offset()
            progress.unfinished.add(record.offset())
            progress.next = record.offset() + 1
        self.enqueue(record, progress)

    def enqueue(self, record: Any, progress: Progress) -> None:
        """Pestle gets the records in the order of these calls. Put your own threads or buffers before it."""
        with self.changed:
            self.queue.append((record, progress))
            self.changed.notify()

    def commit(self) -> None:
        with self.changed:
            offsets = [
                kafka.TopicPartition(self.topic, partition, progress.finished_below())
                for partition, progress in self.assigned.items()
                if progress.finished_below() > progress.committed
            ]
        try:
            results = self.library.commit(offsets=offsets, asynchronous=False) if offsets else []
        except kafka.KafkaException as error:
            print("a commit failed:", error, file=sys.stderr)
            results = []
        for result in results:
            if not result.error:
                self.assigned[result.partition].committed = result.offset
                write(event="committed", position=position(result.partition, result.offset))
        self.committed_at = time.monotonic()

    def on_assign(self, _: Any, partitions: list[Any]) -> None:
        with self.changed:
            self.assignments += 1
            self.assigned |= {p.partition: Progress(self.assignments) for p in partitions}
            self.paused = None

    def on_revoke(self, library: Any, partitions: list[Any]) -> None:
        self.commit()
        self.on_lost(library, partitions)

    def on_lost(self, _: Any, partitions: list[Any]) -> None:
        with self.changed:
            for p in partitions:
                self.assigned.pop(p.partition, None)

    def close(self) -> None:
        self.stop()
        self.library.close()  # This revokes the partitions, and so commits.


def start(hello: Json) -> Producer | Consumer:
    settings = hello["settings"]
    is_plain = settings.get("transactions", "no") == "no" and settings.get("positions", "group") == "group"
    if not is_plain or hello.get("at_most_once"):
        raise ValueError("this example needs transactions: no, positions: group and at-least-once delivery")
    if len(sys.argv) != 2:
        raise ValueError("the only argument must be a properties file")
    role = Producer if hello["role"] == "producer" else Consumer
    return role(hello, configuration(hello, sys.argv[1]))


def exit_after(failure: threading.ExceptHookArgs) -> None:
    """End the program if one of its threads fails."""
    traceback.print_exception(failure.exc_value)
    os._exit(1)


def main() -> None:
    threading.excepthook = exit_after
    hello = json.loads(sys.stdin.readline())
    try:
        role = start(hello)
    except (OSError, ValueError, kafka.KafkaException) as error:
        write(id=hello["id"], error=str(error))
        return
    version = f"confluent-kafka {kafka.__version__}"
    write(id=hello["id"], protocol=1, parallel=64, version=version, can=["ordering_keys"])
    for line in sys.stdin:  # The input ends when Pestle wants the program to exit.
        request = json.loads(line)
        try:
            role.handle(request)
        except (BufferError, kafka.KafkaException) as error:
            write(id=request["id"], error=str(error))
    role.close()


if __name__ == "__main__":
    main()
