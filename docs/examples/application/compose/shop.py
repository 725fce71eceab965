"""A shop that loses orders. `shop.py api` queues each order in Redis, and `shop.py worker` stores it.

It has its own small Redis client, so that it runs in a plain Python image.
"""

import functools
import json
import socket
import sqlite3
import sys
import time
from http.server import BaseHTTPRequestHandler, HTTPServer
from io import BufferedReader
from typing import Any


def work() -> None:
    database = sqlite3.connect("/data/shop.db", isolation_level=None)
    database.execute("PRAGMA journal_mode = WAL")
    database.execute("CREATE TABLE IF NOT EXISTS orders (id TEXT PRIMARY KEY)")
    while True:
        try:
            if not redis("EXISTS", "orders") or not redis("XINFO", "GROUPS", "orders"):
                redis("XGROUP", "CREATE", "orders", "shop", "0", "MKSTREAM")
            while handle_next(database, "0"):  # the orders that a failure has interrupted
                pass
            while True:
                handle_next(database, ">")  # new orders
        except (OSError, sqlite3.Error) as error:
            print("trying again after", repr(error))
            time.sleep(2)


def handle_next(database: sqlite3.Connection, position: str) -> bool:
    """Stores the next order from a position of the stream, and returns whether there was one."""
    streams = redis("XREADGROUP", "GROUP", "shop", "worker", "COUNT", "1", "BLOCK", "20000", "STREAMS", "orders", position)
    entries = streams[0][1] if streams else []
    for entry, (_, order) in entries:
        print("received order", order)
        redis("XACK", "orders", "shop", entry)
        database.execute("INSERT OR IGNORE INTO orders VALUES (?)", [order])
    return bool(entries)


class Orders(BaseHTTPRequestHandler):
    """Answers a POST with 202 once its order is in the queue."""

    timeout = 5

    def do_POST(self) -> None:
        try:
            body = self.rfile.read(int(self.headers["Content-Length"]))
            redis("XADD", "orders", "*", "order", str(json.loads(body)["order"]))
            status = 202
        except (ValueError, KeyError, TypeError):
            status = 400
        except OSError:
            status = 503
        self.send_response(status)
        self.send_header("Content-Length", "0")
        self.end_headers()


def redis(*words: str) -> Any:
    """Sends one command, and returns the reply. After an OSError, the next command connects again."""
    connection, replies = connect()
    request = f"*{len(words)}\r\n" + "".join(f"${len(word.encode())}\r\n{word}\r\n" for word in words)
    try:
        connection.sendall(request.encode())
        return read_reply(replies)
    except OSError:
        connect.cache_clear()
        raise


@functools.cache
def connect() -> tuple[socket.socket, BufferedReader]:
    connection = socket.create_connection(("queue", 6379), timeout=30)
    return connection, connection.makefile("rb")


def read_reply(replies: BufferedReader) -> Any:
    line = replies.readline().decode()
    if not line.endswith("\r\n") or line.startswith("-"):
        raise OSError(f"Redis answered {line!r}")
    kind, value = line[0], line[1:-2]
    if kind == "+":
        return value
    number = int(value)
    if kind == ":":
        return number
    if number < 0:
        return None
    if kind == "*":
        return [read_reply(replies) for _ in range(number)]
    text = replies.read(number + 2)
    if len(text) < number + 2:
        raise OSError("Redis closed the connection")
    return text[:-2].decode()


if sys.argv[1] == "api":
    HTTPServer(("", 8000), Orders).serve_forever(poll_interval=60)
else:
    work()
