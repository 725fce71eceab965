"""Turns each input into one output, for service.yaml."""

import asyncio
import hashlib
import os
import signal

import pestle


async def main() -> None:
    nodes, topic, channel, output = (
        os.environ[f"PESTLE_APP_{name}"] for name in ("ADDRESSES", "TOPIC", "CHANNEL", "OUTPUT")
    )

    async def forward(delivery: pestle.Delivery) -> None:
        print("received", delivery.body.decode(), flush=True)
        await asyncio.sleep(0.02)  # the work, which gives the faults something to hit
        once = hashlib.sha256(delivery.body).hexdigest()
        async with client.batch() as batch:
            await batch.submit(output, delivery.body, key=delivery.key, idempotency_key=once)

    # The timeouts are shorter than the defaults, so that the faults of a short run exceed them.
    client = pestle.Client(nodes, heartbeat=1, connect_timeout=1, max_backoff=1, shutdown_timeout=1)
    async with client, asyncio.TaskGroup() as tasks:
        inputs = client.channel(topic, channel, message_timeout=3)
        consuming = tasks.create_task(inputs.consume(forward, concurrency=4, prefetch=8))
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, consuming.cancel)


if __name__ == "__main__":
    asyncio.run(main())
