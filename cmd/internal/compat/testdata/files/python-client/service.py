"""Sends every kind of command to the broker at the given address, with a release's Python client.

It prints what it got as a JSON object of facts. The blocking API runs the one for asyncio.
"""

import contextlib
import faulthandler
import json
import ssl
import sys
import threading
import time
from collections.abc import Iterator

import pestle

facts: dict[str, str] = {}


@contextlib.contextmanager
def refusal(name: str) -> Iterator[None]:
    try:
        yield
    except pestle.Error as error:
        facts[name] = f"{type(error).__name__} {error.code}"


def describe(m: pestle.Message) -> str:
    recent = abs(time.time() - m.timestamp) < 3600
    return f"{m.id} {m.body!r}, attempt {m.attempts}, key {m.key}, unit {m.headers.get('unit')}, recent {recent}"


def publish(client: pestle.sync.Client) -> None:
    for i, body in enumerate(["finish", "finish", "retry", "postpone", "reject", "last"]):
        receipt = client.publish("orders", body, key="customer-7", idempotency_key=body, headers={"unit": "µs"})
        facts[f"receipt {i}"] = str(receipt)
    for delay in (86400, 0.001):
        client.submit("jobs", b"\xff after %g" % delay, key="job", partition=0, delay=delay, ttl=2 * 86400)
    client.flush()
    with refusal("publish to a missing partition"):
        client.publish("orders", "lost", partition=9)


def consume(client: pestle.sync.Client) -> None:
    stop = threading.Event()
    seen: list[str] = []

    def handle(delivery: pestle.sync.Delivery) -> None:
        seen.append(describe(delivery))
        match delivery.body, delivery.attempts:
            case b"retry", 1:
                delivery.retry()
            case b"postpone", 1:
                raise pestle.Postpone(0.001)
            case b"reject", _:
                raise pestle.Reject("not an order")
            case b"last", _:
                stop.set()

    client.channel("orders", "billing", max_in_flight_bytes=1 << 20).consume(handle, stop=stop)
    facts.update({f"delivery {n}": text for n, text in enumerate(seen, 1)})


def fetch_one(channel: pestle.sync.Channel) -> pestle.sync.Delivery:
    while True:
        if batch := channel.fetch():
            return batch[0]


def fetch(client: pestle.sync.Client) -> None:
    with client.channel("orders.dead", "support").subscribe() as letters, next(letters) as letter:
        facts["dead letter"] = f"{letter.body.decode()}: {letter.headers['dead-letter-error']}"

    jobs = client.channel("jobs", "worker")
    job = fetch_one(jobs)
    facts["fetched"] = describe(job)
    job.extend()
    job.retry(0)
    job = fetch_one(jobs)
    facts["fetched again"] = describe(job)
    with refusal("reject without a policy"):
        job.reject("no")
    job.finish()
    facts["fetched at the end"] = str(len(jobs.fetch(wait=0.1)))

    with refusal("fetch from an ordered channel"):
        client.channel("orders", "billing").fetch()


def connect(token: str) -> pestle.sync.Client:
    tls = ssl.create_default_context(cafile="broker.crt")
    return pestle.sync.connect(sys.argv[1], token=token, tls=tls, connect_timeout=30, heartbeat=30)


def main() -> None:
    faulthandler.dump_traceback_later(60, exit=True)
    with refusal("wrong token"):
        connect("wrong")
    with connect("service") as client:
        client.ping()
        publish(client)
        consume(client)
        fetch(client)
    print(json.dumps(facts))


main()
