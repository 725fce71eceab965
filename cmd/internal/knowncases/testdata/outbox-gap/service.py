"""A consumer writes each order to an outbox table, and a relay copies the outbox to a stream.

With VERSION=buggy the relay follows the serial numbers. With VERSION=fixed it marks each row.
A database error ends the process, and its supervisor restarts it.
"""

import json
import os
import sys
import time

import psycopg
import redis

env = os.environ
r = redis.Redis.from_url(env["REDIS_URL"], socket_timeout=5)


def relay():
    db = psycopg.connect(env["DB"], autocommit=True)
    unsent = "NOT sent" if env["VERSION"] == "fixed" else "n > (SELECT coalesce(max(n), 0) FROM outbox WHERE sent)"
    while True:
        time.sleep(0.2)
        try:
            for n, order in db.execute(f"SELECT n, id FROM outbox WHERE {unsent} ORDER BY n").fetchall():
                r.xadd("events", {"order": order})
                db.execute("UPDATE outbox SET sent = true WHERE n = %s", [n])
        except redis.RedisError as error:
            print("relay:", error, flush=True)


def store(db, fields):
    try:
        order = json.loads(fields[b"order"])["id"]
    except (ValueError, KeyError, TypeError) as error:
        print("dropping a malformed order:", repr(error), flush=True)
        return
    db.execute("INSERT INTO outbox (id) VALUES (%s) ON CONFLICT DO NOTHING", [order])
    db.commit()


def consume(name):
    db, start = psycopg.connect(env["DB"]), "0"
    while True:
        try:
            got = r.xreadgroup("billing", name, {"orders": start}, count=1, block=500)
            entries = got[0][1] if got else []
            for entry, fields in entries:
                store(db, fields)
                r.xack("orders", "billing", entry)
            start = start if entries else ">"
        except redis.RedisError:
            start = "0"
            time.sleep(0.2)


relay() if sys.argv[1] == "relay" else consume(sys.argv[2])
