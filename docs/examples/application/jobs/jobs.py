"""A job queue in a PostgreSQL table. Each job writes an invoice.

    python3 jobs.py schema   create the tables
    python3 jobs.py send     add a job for each line of the standard input
    python3 jobs.py work     do the jobs

It knows nothing about Pestle. With BUG=claim-first, the worker commits its claim on a job before
it does the work, so a crash between the two loses the job.
"""

import os
import sys

import psycopg  # type: ignore

CLAIM_FIRST = os.environ.get("BUG") == "claim-first"
SCHEMA = """
    CREATE TABLE jobs (id text PRIMARY KEY, taken boolean NOT NULL DEFAULT false);
    CREATE TABLE invoices (serial serial, job text)
"""
ADD = "INSERT INTO jobs VALUES (%s) ON CONFLICT DO NOTHING RETURNING pg_notify('jobs', '')"
CLAIM = """
    UPDATE jobs SET taken = true
    WHERE id = (SELECT id FROM jobs WHERE NOT taken LIMIT 1 FOR UPDATE SKIP LOCKED)
    RETURNING id
"""


def connect() -> psycopg.Connection:
    """Connect so that both sides notice a dead connection, and the server then frees its locks."""
    return psycopg.connect(
        os.environ["DATABASE_URL"],
        connect_timeout=5,
        keepalives_idle=10,
        tcp_user_timeout=30_000,
        options="-c idle_in_transaction_session_timeout=60s",
    )


def send() -> None:
    """Add jobs. A caller that got no answer can add the same job again."""
    for line in sys.stdin:
        try:
            with connect() as db:
                db.execute(ADD, [line.strip()])
            print("accepted", flush=True)
        except psycopg.Error as error:
            print("unknown", repr(error), flush=True)


def work() -> None:
    """Do each job in one transaction. An error ends the process, and its supervisor restarts it."""
    with connect() as db:
        db.execute("LISTEN jobs")
        while True:
            job = db.execute(CLAIM).fetchone()
            if CLAIM_FIRST:
                db.commit()
            if job:
                db.execute("INSERT INTO invoices (job) VALUES (%s)", job)
            db.commit()
            if not job:
                list(db.notifies(timeout=30, stop_after=1))


def main() -> None:
    match sys.argv[1:]:
        case ["schema"]:
            with connect() as db:
                db.execute(SCHEMA)
        case ["send"]:
            send()
        case ["work"]:
            work()
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main()
