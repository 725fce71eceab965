"""A Celery task that stores a digest in PostgreSQL. As a program, this file enqueues such tasks.

With VERSION=buggy a task has no time limit, so a query that hangs blocks its worker.
"""

import contextlib
import os
import sys

import psycopg2
import psycopg2.extras
from celery import Celery

MINUTE = float(os.environ.get("MINUTE", 60))
psycopg2.extensions.set_wait_callback(psycopg2.extras.wait_select)  # lets a signal interrupt a query
app = Celery("tasks", broker=os.environ["BROKER_URL"])
app.conf.update(
    task_acks_late=True,
    task_reject_on_worker_lost=True,
    broker_connection_max_retries=None,
    worker_enable_remote_control=False,
    broker_transport_options={"confirm_publish": True},
)
if os.environ["VERSION"] == "fixed":
    app.conf.update(task_soft_time_limit=2 * MINUTE, task_time_limit=4 * MINUTE)


@app.task(name="digest", autoretry_for=[Exception], dont_autoretry_for=[ValueError], max_retries=None, default_retry_delay=MINUTE)
def digest(user):
    with contextlib.closing(psycopg2.connect(os.environ["DB"])) as db:
        db.autocommit = True
        db.cursor().execute("INSERT INTO digests (id) VALUES (%s) ON CONFLICT DO NOTHING", [user])


if __name__ == "__main__":
    for line in sys.stdin:
        try:
            digest.delay(line.strip())
            print("accepted", flush=True)
        except Exception as error:
            print("unknown", repr(error), flush=True)
