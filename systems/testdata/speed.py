"""Applies one load of BenchmarkBeside with Pestle's Python library or with nats-py.

Usage: speed.py pestle|nats ADDRESS,… SIZE CALLERS SECONDS BACKLOG

It has one client for each address. It prints a line when they have connected, and then the number of messages
that they have published or consumed.
"""

import asyncio
import os
import sys
import time
from collections.abc import Awaitable, Callable
from contextlib import AsyncExitStack
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).resolve().parents[2] / "client" / "python"))

LIBRARY, ADDRESSES = sys.argv[1], sys.argv[2].split(",")
BODY, CALLERS, SECONDS, BACKLOG = os.urandom(int(sys.argv[3])), int(sys.argv[4]), float(sys.argv[5]), int(sys.argv[6])
IN_FLIGHT = 2000

type Publish = Callable[[str, bytes], Awaitable[object]]


class Backlog:
    """Counts the messages that the consumers have yet to handle."""

    def __init__(self) -> None:
        self.left = BACKLOG
        self.emptied = asyncio.Event()

    async def handle(self, _: object) -> None:
        self.left -= 1
        if self.left == 0:
            self.emptied.set()

    async def wait(self) -> None:
        print("connected", flush=True)
        await self.emptied.wait()
        print(BACKLOG, flush=True)


async def call_repeatedly(clients: list[Publish]) -> None:
    async def call(publish: Publish) -> int:
        count = 0
        while time.monotonic() < end:
            await publish("t", BODY)
            count += 1
        return count

    for publish in clients:
        await publish("t", BODY)
    print("connected", flush=True)
    end = time.monotonic() + SECONDS
    print(sum(await asyncio.gather(*(call(clients[i % len(clients)]) for i in range(CALLERS)))), flush=True)


async def use_pestle() -> None:
    import pestle

    async with asyncio.TaskGroup() as tasks, AsyncExitStack() as stack:
        clients = [await stack.enter_async_context(pestle.Client(address)) for address in ADDRESSES]
        if CALLERS:
            await call_repeatedly([client.publish for client in clients])
            return
        backlog = Backlog()
        for client in clients:
            tasks.create_task(client.channel("t", "ch").consume(backlog.handle, prefetch=IN_FLIGHT))
        await backlog.wait()


async def consume_from_nats(streams: list[Any]) -> None:
    async def fetch(consumer: Any) -> None:
        while backlog.left > 0:  # A fetch waits until its batch is full, so the last ones ask for less.
            for message in await consumer.fetch(max(1, min(IN_FLIGHT, backlog.left // (2 * len(streams))))):
                await message.ack()
                await backlog.handle(message)

    backlog = Backlog()
    await streams[0].add_consumer("t", durable_name="ch", max_ack_pending=10 * IN_FLIGHT)
    consumers = [await stream.pull_subscribe_bind("ch", "t") for stream in streams]
    async with asyncio.TaskGroup() as tasks:
        fetches = [tasks.create_task(fetch(consumer)) for consumer in consumers]
        await backlog.wait()
        for task in fetches:
            task.cancel()


async def use_nats() -> None:
    import nats  # type: ignore[import-not-found, unused-ignore]

    connections = [await nats.connect(f"nats://{address}") for address in ADDRESSES]
    streams = [connection.jetstream() for connection in connections]
    if CALLERS:
        await call_repeatedly([stream.publish for stream in streams])
    else:
        await consume_from_nats(streams)
    for connection in connections:
        await connection.close()


asyncio.run({"pestle": use_pestle, "nats": use_nats}[LIBRARY]())
