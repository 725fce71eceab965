"""Flushes a Redis list into a table in chunks ("work"), and fills the list ("send").

With VERSION=buggy it inserts events again if a later chunk fails, or if a flush outlasts its lock.
"""

import signal
import sqlite3
import sys
import threading
import time

import redis
from stream import FIXED, broker, db

CHUNK = 2
LOCK_SECONDS = 360 if FIXED else 60
INSERT = "INSERT INTO events SELECT ?1" + (" WHERE NOT EXISTS (SELECT 1 FROM events WHERE id = ?1)" if FIXED else "")
add = broker.register_script(
    "if redis.call('SADD', 'seen', ARGV[1]) == 1 then redis.call('RPUSH', 'buffer', ARGV[1]) end"
)
trim = broker.register_script("for _, event in ipairs(ARGV) do redis.call('LREM', 'buffer', 1, event) end")


def send():
    for line in sys.stdin:
        try:
            add(args=[line.strip()])
            print("accepted", flush=True)
        except redis.RedisError as error:
            print("unknown", repr(error), flush=True)


def remove(events):
    while True:
        try:
            return trim(args=events)
        except redis.RedisError as error:
            print("trimming again after", repr(error), flush=True)
            time.sleep(5)


def flush():
    events = broker.lrange("buffer", 0, 99)
    for start in range(0, len(events), CHUNK):
        chunk = events[start : start + CHUNK]
        print("inserting", chunk, flush=True)
        with db:
            db.executemany(INSERT, [[event.decode(errors="replace")] for event in chunk])
        if FIXED:
            remove(chunk)
    if not FIXED:
        remove(events)


def work():
    stopping = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    while not stopping.wait(10):
        try:
            if broker.llen("buffer"):
                with broker.lock("flush", LOCK_SECONDS, blocking=False):
                    flush()
        except (redis.RedisError, sqlite3.Error) as error:
            print("no complete flush:", repr(error), flush=True)


{"send": send, "work": work}[sys.argv[1]]()
