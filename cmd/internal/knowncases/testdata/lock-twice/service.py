"""A job queue in SQLite ("work"), and its sender ("send"). With VERSION=buggy a worker can lock a locked job."""

import os
import sqlite3
import sys
import time

FIXED = os.environ["VERSION"] == "fixed"
db = sqlite3.connect(os.environ["DB"], timeout=30)


def write(statement, *values):
    with db:
        return db.execute(statement, values).rowcount


def send():
    for line in sys.stdin:
        try:
            write("INSERT OR IGNORE INTO jobs (id) VALUES (?)", line.strip())
            print("accepted", flush=True)
        except sqlite3.Error as error:
            print("unknown", repr(error), flush=True)


def run_next():
    """Reports whether a job was waiting."""
    expired = time.time() - 60
    if db.execute("SELECT 1 FROM jobs WHERE NOT done AND locked < ?", [expired]).fetchall():
        write("UPDATE jobs SET locked = NULL, attempt = attempt + 1 WHERE NOT done AND locked < ?", expired)
    waiting = db.execute("SELECT id, attempt FROM jobs WHERE NOT done AND locked IS NULL LIMIT 1").fetchall()
    for job, attempt in waiting:
        lock = "UPDATE jobs SET locked = ? WHERE id = ? AND attempt = ? AND NOT done"
        if write(lock + " AND locked IS NULL" if FIXED else lock, time.time(), job, attempt):
            print("running", job, flush=True)
            time.sleep(0.1)  # the job's work
            with db:  # An attempt whose lock has expired has no effect.
                if db.execute("UPDATE jobs SET done = 1 WHERE id = ? AND attempt = ?", [job, attempt]).rowcount:
                    db.execute("INSERT INTO results VALUES (?)", [job])
    return bool(waiting)


def work():
    while True:
        try:
            while run_next():
                pass
        except sqlite3.Error as error:
            print("retrying after", repr(error), flush=True)
        time.sleep(5)


{"send": send, "work": work}[sys.argv[1]]()
