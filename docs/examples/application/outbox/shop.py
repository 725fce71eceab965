"""An HTTP API that stores each order in PostgreSQL, and announces it on a Redis stream.

    python3 shop.py schema          create the tables
    python3 shop.py api HOST PORT   serve POST /orders
    python3 shop.py relay           move announcements from the outbox table to Redis

It knows nothing about Pestle. With BUG=dual-write, the API writes to Redis itself after its
commit, so a crash between the two writes loses the announcement.
"""

import json
import os
import sys
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg  # type: ignore
import redis  # type: ignore

DUAL_WRITE = os.environ.get("BUG") == "dual-write"
# With libpq's defaults, a query on a dead connection waits for two hours.
DATABASE = psycopg.conninfo.make_conninfo(os.environ["DATABASE_URL"], keepalives_idle=30, tcp_user_timeout=30_000)
events = redis.Redis.from_url(os.environ["REDIS_URL"], socket_timeout=5)


def announce(order: str) -> None:
    events.xadd("order-events", {"created": order})


def create(order: str) -> None:
    """Store an order. A caller that got no answer can send it again."""
    with psycopg.connect(DATABASE) as db:  # one transaction
        new = db.execute("INSERT INTO orders VALUES (%s) ON CONFLICT DO NOTHING", [order]).rowcount
        if new and not DUAL_WRITE:
            db.execute("INSERT INTO outbox VALUES (%s) RETURNING pg_notify('outbox', '')", [order])
    if new and DUAL_WRITE:
        announce(order)


class Orders(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        order = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        try:
            create(order["id"])
            self.send_response(HTTPStatus.CREATED)
        except (psycopg.Error, redis.RedisError) as error:
            self.log_error("order %s: %r", order["id"], error)
            self.send_response(HTTPStatus.SERVICE_UNAVAILABLE)
        self.send_header("Content-Length", "0")
        self.end_headers()


def relay() -> None:
    """Announce each order at least once. An error ends the process, and its supervisor restarts it."""
    with psycopg.connect(DATABASE, autocommit=True) as db:
        db.execute("LISTEN outbox")
        while True:
            for (order,) in db.execute("SELECT id::text FROM outbox").fetchall():
                announce(order)
                db.execute("DELETE FROM outbox WHERE id = %s", [order])
            list(db.notifies(timeout=5, stop_after=1))


def main() -> None:
    match sys.argv[1:]:
        case ["schema"]:
            with psycopg.connect(DATABASE) as db:
                db.execute("CREATE TABLE orders (id uuid PRIMARY KEY); CREATE TABLE outbox (id uuid PRIMARY KEY)")
        case ["api", host, port]:
            ThreadingHTTPServer((host, int(port)), Orders).serve_forever()
        case ["relay"]:
            relay()
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main()
