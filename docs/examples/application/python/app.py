"""An order service that stores each order in SQLite. Python 3.10 or later, no dependencies.

    python3 app.py DATABASE HOST:PORT[,HOST:PORT...] TOPIC CHANNEL   run the service
    python3 app.py DATABASE                                          list the stored orders

It is an ordinary NSQ consumer that knows nothing about Pestle. The variable BUG switches on
one of the two classic mistakes:

    BUG=ack-first   acknowledge before the commit, which loses orders
    BUG=no-dedup    store every delivery, which repeats orders
"""

from __future__ import annotations

import itertools
import json
import os
import socket
import sqlite3
import sys
import time
from collections.abc import Callable
from functools import partial

BUG = os.environ.get("BUG", "none")
RESPONSE, ERROR, MESSAGE = 0, 1, 2  # NSQ's frame types


def log(text: str) -> None:
    """Pestle's report shows the log lines that contain the id of a lost or repeated order."""
    print(text, file=sys.stderr, flush=True)


def handle(db: sqlite3.Connection, body: bytes, ack: Callable[[], None]) -> None:
    try:
        order = json.loads(body)
    except ValueError:  # A crash would only bring the same message back.
        log(f"dropped the malformed message {body!r}")
        ack()
        return
    log(f"received {order['id']}")
    if BUG == "ack-first":
        ack()
        log(f"acknowledged {order['id']}")
    with db:  # The id and the order are committed together, or not at all.
        new = db.execute("INSERT OR IGNORE INTO seen VALUES (?)", (order["id"],)).rowcount
        if new or BUG == "no-dedup":
            db.execute("INSERT INTO orders VALUES (?, ?)", (order["id"], order["customer"]))
    log(f"committed {order['id']}")
    if BUG != "ack-first":
        ack()
        log(f"acknowledged {order['id']}")


def consume(db: sqlite3.Connection, address: str, topic: str, channel: str) -> None:
    """Handle messages until the connection fails. This stands in for your client library.

    The broker's defaults apply: a heartbeat every 30 s, and a lease of 60 s on each message.
    """
    host, port = address.rsplit(":", 1)
    with socket.create_connection((host, int(port)), timeout=65) as conn, conn.makefile("rb") as stream:

        def read(size: int) -> bytes:
            data = stream.read(size)
            if len(data) < size:
                raise ConnectionError("the broker closed the connection")
            return data

        conn.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        conn.sendall(f"  V2SUB {topic} {channel}\nRDY 1\n".encode())
        while True:
            frame = read(int.from_bytes(read(4), "big"))
            kind, data = int.from_bytes(frame[:4], "big"), frame[4:]
            if kind == MESSAGE:
                handle(db, data[26:], partial(conn.sendall, b"FIN " + data[10:26] + b"\n"))
            elif kind == ERROR:
                log("the broker says: " + data.decode(errors="replace"))
            elif data == b"_heartbeat_":
                conn.sendall(b"NOP\n")


def serve(db: sqlite3.Connection, addresses: str, topic: str, channel: str) -> None:
    db.execute("CREATE TABLE IF NOT EXISTS seen (id TEXT PRIMARY KEY)")
    db.execute("CREATE TABLE IF NOT EXISTS orders (id TEXT, customer TEXT)")
    for address in itertools.cycle(addresses.split(",")):
        try:
            consume(db, address, topic, channel)
        except OSError as error:
            log(f"connection to {address} failed: {error}")
            time.sleep(0.1)


def main() -> None:
    if len(sys.argv) not in (2, 5) or BUG not in ("none", "ack-first", "no-dedup"):
        sys.exit(__doc__)
    db = sqlite3.connect(sys.argv[1], timeout=10)
    if len(sys.argv) == 5:
        serve(db, *sys.argv[2:])
    else:
        for (order,) in db.execute("SELECT id FROM orders ORDER BY rowid").fetchall():
            print(order)


if __name__ == "__main__":
    main()
