"""Runs the library as a workload client, for faults.yaml. See docs/guides/extending.md."""

import asyncio
import base64
import contextlib
import itertools
import json
import logging
import sys
from typing import Any

import pestle

Json = dict[str, Any]


class Workload:
    """Each method answers the request of its name."""

    async def hello(self, request: Json) -> Json:
        self.settings = request
        self.names = {node["address"]: node["name"] for node in request["brokers"]}
        self.client = pestle.Client(
            list(self.names), heartbeat=1, connect_timeout=1, max_backoff=1, shutdown_timeout=1, on_state=self._note
        )
        self.subscription: pestle.Subscription | None = None
        self.held: dict[int, pestle.Delivery] = {}
        self.handles = itertools.count()
        self.disconnected = False
        version = f"pestle {pestle.__version__} for Python"
        return {"protocol": 1, "version": version, "parallel": 64, "can": ["defer", "requeue", "touch"]}

    def _note(self, state: pestle.State, address: str) -> None:
        self.disconnected |= state is pestle.State.DISCONNECTED

    async def send(self, request: Json) -> Json:
        receipt = await self.client.publish(
            request["topic"],
            base64.b64decode(request["bodies"][0]),
            idempotency_key=request["keys"][0] if self.settings.get("idempotent") else None,
            delay=request["delay_ms"] / 1000,
            timeout=max(request["within_ms"], 1) / 1000,
        )
        return {"positions": [receipt.id], "duplicate": receipt.duplicate}

    async def open(self, request: Json) -> Json:
        if not self.subscription:  # After that, the library reconnects by itself.
            topic, name, lease_ms = (self.settings[key] for key in ("topic", "channel", "lease_ms"))
            # The harness decides which leases to extend.
            channel = self.client.channel(topic, name, message_timeout=lease_ms / 1000, auto_extend=False)
            self.subscription = channel.subscribe(prefetch=self.settings["in_flight"])
        return {}

    async def fetch(self, request: Json) -> Json:
        assert self.subscription
        if self.disconnected:
            self.disconnected = False
            return {"error": "the connection was lost"}
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(request["wait_ms"] / 1000):
                return {"deliveries": [self._hold(await anext(self.subscription))]}
        return {}

    def _hold(self, delivery: pestle.Delivery) -> Json:
        self.held[handle := next(self.handles)] = delivery
        return {
            "handle": handle,
            "body": base64.b64encode(delivery.body).decode(),
            "position": delivery.id,
            "attempts": delivery.attempts,
            "broker": self.names[delivery.address],
        }

    async def finish(self, request: Json) -> None:
        await self.held.pop(request["handle"]).finish()

    async def requeue(self, request: Json) -> None:
        await self.held.pop(request["handle"]).retry(request["delay_ms"] / 1000)

    async def touch(self, request: Json) -> None:
        await self.held[request["handle"]].extend()


async def answer(workload: Workload, request: Json) -> None:
    try:
        fields = await getattr(workload, request["op"])(request) or {}
    except pestle.Error as error:
        fields = {"error": str(error), "refused": isinstance(error, pestle.NotStored)}
    print(json.dumps({"id": request["id"], **fields}), flush=True)


async def main() -> None:
    logging.basicConfig(format="%(asctime)s %(message)s")
    workload, requests = Workload(), asyncio.StreamReader(limit=96 << 20)
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(requests), sys.stdin)
    async with asyncio.TaskGroup() as tasks:
        async for line in requests:
            tasks.create_task(answer(workload, json.loads(line)))
    await workload.client.close()


if __name__ == "__main__":
    asyncio.run(main())
