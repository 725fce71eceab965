"""Timers of every kind that Python has, and a slow reply. The test runs this on the run's clock."""

import asyncio
import select
import signal
import socket
import threading
import time
from collections.abc import Callable

began = time.monotonic()


def fired(due: int) -> None:
    print("timer", due, int((time.monotonic() - began) * 1000), flush=True)


def wait_in_thread(due: int, wait: Callable[[float], object]) -> threading.Thread:
    def run() -> None:
        wait(due)
        fired(due)

    thread = threading.Thread(target=run)
    thread.start()
    return thread


def serve(listener: socket.socket) -> None:
    conn, _ = listener.accept()
    while conn.recv(2, socket.MSG_WAITALL):
        sum(range(300_000))
        time.sleep(5)
        conn.send(b"k")


signal.signal(signal.SIGALRM, lambda *_: fired(1800))
signal.alarm(1800)
threads = [
    wait_in_thread(3600, time.sleep),
    wait_in_thread(60, threading.Event().wait),
    wait_in_thread(900, lambda seconds: select.select([], [], [], seconds)),
    wait_in_thread(2, lambda seconds: asyncio.run(asyncio.sleep(seconds))),
]
for each in threads:
    each.join()

server = socket.create_server(("127.0.0.1", 0))
threading.Thread(target=serve, args=(server,), daemon=True).start()
client = socket.create_connection(server.getsockname(), timeout=7)
for _ in range(5):  # Nagle's algorithm holds the second byte back, in real time.
    client.send(b"a")
    client.send(b"b")
    client.recv(1)
print("replied")
