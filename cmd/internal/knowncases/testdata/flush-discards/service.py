"""Buffers events, and stores them in batches. With VERSION=buggy a failed flush discards its batch."""

import json
import sqlite3

from stream import FIXED, ack, consume, db, parse

pending = set()


def flush():
    batch = list(pending)
    pending.clear()
    try:
        with db:
            db.executemany("INSERT OR IGNORE INTO events VALUES (?)", [[event] for event in batch])
    except sqlite3.Error as error:
        print("cannot store", batch, repr(error), flush=True)
        if FIXED:
            pending.update(batch)


def handle_batch(batch):
    for entry, fields in batch:
        try:
            pending.add(json.dumps(parse(fields)["id"]))
        except ValueError as error:
            print("dropping", entry, repr(error), flush=True)
    flush()
    if not pending:
        ack(*(entry for entry, _ in batch))


consume(handle_batch)
