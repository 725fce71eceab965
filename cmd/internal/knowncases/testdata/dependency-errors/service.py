"""A consumer of a Redis stream that charges each order through an HTTP API. Its defects are planted.

VERSION=fixed has none, VERSION=buggy has all four, and each of these values has one:

    gives-up        it drops an order after four tries in 6 s   (as in spring-kafka issue 885)
    no-timeout      it waits for an answer for ever             (as in sqs-consumer issue 136)
    poison          it exits on a body that is no JSON          (as in spring-kafka issue 1287)
    ignores-status  it takes any answer for a success
"""

import http.client
import itertools
import json
import os
import time

import redis


def has(defect):
    return os.environ["VERSION"] in (defect, "buggy")


def charge(order):
    api = http.client.HTTPConnection(os.environ["PAYMENTS"], timeout=None if has("no-timeout") else 3)
    try:
        api.request("POST", "/charges", order)
        return api.getresponse().status < 300 or has("ignores-status")
    except (OSError, http.client.HTTPException):
        return False
    finally:
        api.close()


def handle(body):
    try:
        order = json.loads(body)["id"]
    except ValueError:
        if has("poison"):
            raise
        return print("skipping", body, flush=True)
    for attempt in itertools.count(1):
        if charge(order):
            return
        if attempt == 4 and has("gives-up"):
            return print("giving up on", order, flush=True)
        time.sleep(2)


r, start = redis.Redis.from_url(os.environ["REDIS_URL"], socket_timeout=5), "0"
if not r.exists("orders"):
    r.xgroup_create("orders", "billing", "0", mkstream=True)
print("consuming", flush=True)
while True:
    try:
        got = r.xreadgroup("billing", "only", {"orders": start}, count=1, block=500)
        entries = got[0][1] if got else []
        for entry, fields in entries:
            handle(fields[b"message"])
            r.xack("orders", "billing", entry)
        if not entries:  # an instance that has gone may have left an entry pending
            start = ">" if start == "0" else "0"
    except redis.RedisError:
        start = "0"
        time.sleep(0.2)
