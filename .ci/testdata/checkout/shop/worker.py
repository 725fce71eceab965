"""Charges each queued order, and records its payment. With BUG=double-charge, a retry charges again."""

import http.client
import importlib
import json
import os
import sqlite3
import ssl
import time
import urllib.parse
import urllib.request

redis = importlib.import_module("redis")  # only the image has it
queue = redis.Redis("queue", socket_timeout=30, decode_responses=True)
database = sqlite3.connect("/data/shop.db", isolation_level=None)
database.execute("PRAGMA journal_mode = WAL")
database.execute("CREATE TABLE IF NOT EXISTS payments (order_id TEXT PRIMARY KEY, charge_id TEXT)")
payments = urllib.request.build_opener(urllib.request.HTTPSHandler(context=ssl.create_default_context()))


def charge(order: str) -> str:
    form = urllib.parse.urlencode({"amount": 500, "description": f"order {order}"})
    request = urllib.request.Request(os.environ["PAYMENTS_URL"], form.encode())
    if os.environ["BUG"] != "double-charge":
        request.add_header("Idempotency-Key", urllib.parse.quote(order))
    with payments.open(request, timeout=30) as response:
        return str(json.load(response)["id"])


def handle(position: str) -> int:
    """Handles the next order from a position of the stream, and returns how many there were."""
    streams = queue.xreadgroup("billing", "worker", {"orders": position}, count=1, block=20_000)
    entries = streams[0][1] if streams else []
    for entry, fields in entries:
        order = fields["order"]
        if not database.execute("SELECT 1 FROM payments WHERE order_id = ?", [order]).fetchall():
            database.execute("INSERT INTO payments VALUES (?, ?)", [order, charge(order)])
        queue.xack("orders", "billing", entry)
    return len(entries)


while True:
    try:
        if not queue.exists("orders") or not queue.xinfo_groups("orders"):
            queue.xgroup_create("orders", "billing", "0", mkstream=True)
        while handle("0"):  # the orders that a failure has interrupted
            pass
        while True:
            handle(">")
    except (redis.RedisError, OSError, http.client.HTTPException, sqlite3.Error) as error:
        print(repr(error))
        time.sleep(2)
