"""A worker of a reliable Redis list ("work"), and a sender of the ids on standard input ("send").

With VERSION=buggy the worker has redis-py's default: no socket timeout.
"""

import os
import sys
import time

import redis


def reclaim(r):
    while r.rpoplpush("orders:working", "orders"):
        pass


def work(r):
    while True:
        try:
            reclaim(r)
            while True:
                if order := r.brpoplpush("orders", "orders:working", timeout=5):
                    with open(os.environ["EFFECTS"], "ab") as effects:
                        effects.write(order + b"\n")
                    r.lrem("orders:working", 1, order)
                else:
                    reclaim(r)  # another instance may have been stopped with an order
        except redis.RedisError as error:
            print("reconnecting after", repr(error), flush=True)
            time.sleep(0.5)


def send(r):
    for line in sys.stdin:
        try:
            r.lpush("orders", line.strip())
            print("accepted", flush=True)
        except redis.RedisError as error:
            print("unknown", repr(error), flush=True)


url = os.environ["REDIS_URL"]
if sys.argv[1] == "send":
    send(redis.Redis.from_url(url, socket_timeout=2))
else:
    work(
        redis.Redis.from_url(
            url, health_check_interval=30, socket_timeout=8 if os.environ["VERSION"] == "fixed" else None
        )
    )
