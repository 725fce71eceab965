"""Applies one load of BenchmarkBeside with Pestle's Python library or with nats-py.

Usage: speed.py pestle|nats ADDRESS SIZE CALLERS SECONDS BACKLOG

It prints a line when it has connected, and then the number of messages that it has published or consumed.
"""

import asyncio
import os
import sys
import time
from collections.abc import Awaitable, Callable
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "client" / "python"))

LIBRARY, ADDRESS = sys.argv[1:3]
BODY, CALLERS, SECONDS, BACKLOG = os.urandom(int(sys.argv[3])), int(sys.argv[4]), float(sys.argv[5]), int(sys.argv[6])
IN_FLIGHT = 2000


async def call_repeatedly(publish: Callable[[str, bytes], Awaitable[object]]) -> None:
    async def call() -> int:
        count = 0
        while time.monotonic() < end:
            await publish("t", BODY)
            count += 1
        return count

    await publish("t", BODY)
    print("connected", flush=True)
    end = time.monotonic() + SECONDS
    print(sum(await asyncio.gather(*(call() for _ in range(CALLERS)))), flush=True)


async def use_pestle() -> None:
    import pestle

    left, done = BACKLOG, asyncio.Event()

    async def handle(_: object) -> None:
        nonlocal left
        left -= 1
        if left == 0:
            done.set()

    async with asyncio.TaskGroup() as tasks, pestle.Client(ADDRESS) as client:
        if CALLERS:
            await call_repeatedly(client.publish)
            return
        print("connected", flush=True)
        tasks.create_task(client.channel("t", "ch").consume(handle, prefetch=IN_FLIGHT))
        await done.wait()
        print(BACKLOG, flush=True)


async def use_nats() -> None:
    import nats  # type: ignore[import-not-found, unused-ignore]

    connection = await nats.connect(f"nats://{ADDRESS}")
    stream = connection.jetstream()
    if CALLERS:
        await call_repeatedly(stream.publish)
    else:
        await stream.add_consumer("t", durable_name="ch", max_ack_pending=10 * IN_FLIGHT)
        consumer, left = await stream.pull_subscribe_bind("ch", "t"), BACKLOG
        print("connected", flush=True)
        while left > 0:
            for message in await consumer.fetch(min(IN_FLIGHT, left)):
                await message.ack()
                left -= 1
        print(BACKLOG, flush=True)
    await connection.close()


asyncio.run({"pestle": use_pestle, "nats": use_nats}[LIBRARY]())
