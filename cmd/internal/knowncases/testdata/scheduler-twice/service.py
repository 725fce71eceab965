"""Runs a job five seconds after each order. With VERSION=buggy the scheduler of every instance enqueues that job."""

import os
import sqlite3
import sys
import threading
import time

import redis
from stream import FIXED, broker, consume, one_by_one

PUSHED = "pushed" if FIXED else "pushed:" + sys.argv[1]
enqueue_due = broker.register_script("""
for _, id in ipairs(redis.call('ZRANGEBYSCORE', 'schedule', 0, ARGV[1])) do
  if redis.call('SADD', KEYS[1], id) == 1 then
    redis.call('RPUSH', 'jobs', redis.call('INCR', 'job-number') .. ' ' .. id)
  end
end""")


def schedule(order):
    broker.zadd("schedule", {ascii(order["id"]): time.time() + 5}, nx=True)


def run_jobs():
    db = sqlite3.connect(os.environ["DB"], timeout=30)
    while True:
        time.sleep(5)
        try:
            enqueue_due([PUSHED], [time.time()])
            for job in broker.lrange("jobs", 0, -1):
                with db:  # The job's number makes a second run of the same job harmless.
                    db.execute("INSERT OR IGNORE INTO runs VALUES (?, ?)", job.decode().split(" ", 1))
                broker.lrem("jobs", 1, job)
        except (redis.RedisError, sqlite3.Error) as error:
            print("retrying after", repr(error), flush=True)


threading.Thread(target=run_jobs, daemon=True).start()
consume(one_by_one(schedule))
