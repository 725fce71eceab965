"""Records each order in the ledger. With the argument send, it queues the orders on its input."""

import importlib
import os
import sys
import time

redis = importlib.import_module("redis")  # only the image has it
queue = redis.Redis.from_url(os.environ["QUEUE_URL"], socket_timeout=1, decode_responses=True, encoding_errors="replace")
ledger = redis.Redis("ledger", socket_timeout=1)


def send() -> None:
    for line in sys.stdin:
        try:
            queue.xadd("orders", {"message": line.strip()})
            print("accepted")
        except redis.RedisError as error:
            print("unknown", error)


def handle(position: str) -> None:
    for _, entries in queue.xreadgroup("billing", "worker", {"orders": position}, block=300):
        for entry, fields in entries:
            if os.environ["BUG"] == "ack-first":
                queue.xack("orders", "billing", entry)
            ledger.sadd("invoices", fields["message"])
            queue.xack("orders", "billing", entry)


def work() -> None:
    print("connecting to", os.environ["QUEUE_URL"])  # with its password, as many services do
    print("starting with", os.environ["SETTINGS"])
    while True:
        try:
            handle("0")
            while True:
                handle(">")
        except redis.RedisError as error:
            print(error)
            if "NOGROUP" in str(error):
                queue.xgroup_create("orders", "billing", "0", mkstream=True)
            time.sleep(0.1)


if sys.argv[1:] == ["send"]:
    send()
else:
    work()
