"""Nodes that refuse publishes as busy, in virtual time."""

import asyncio
import contextlib
import time
import unittest
from collections.abc import Awaitable, Callable

import pestle
from pestle import _wire as wire

from .test_failures import ScriptedNode
from .test_wire import RECEIPT, frame
from .virtual import Api

BUSY = frame(wire.ERROR, b"E_PUB_FAILED REFUSED the cluster is busy")
QUEUED = 1.1  # seconds; a client leaves no node in its first second


async def refuse_slowly(node: ScriptedNode, body: bytes) -> asyncio.StreamWriter:
    """Refuse the next publish after its time in the queue, and return its connection."""
    writer = await node.expect(body)
    await asyncio.sleep(QUEUED)
    writer.write(BUSY)
    return writer


class BusyTest(unittest.TestCase):
    def check(self, nodes: int, test: Callable[[ScriptedNode, pestle.Client], Awaitable[None]]) -> None:
        async def main() -> None:
            node, addresses = ScriptedNode(), []
            with contextlib.ExitStack() as servers:
                for _ in range(nodes):
                    server = await asyncio.start_server(node.serve, "127.0.0.1", 0)
                    servers.callback(server.close)
                    addresses.append(f"127.0.0.1:{server.sockets[0].getsockname()[1]}")
                async with pestle.Client(addresses, heartbeat=60, shutdown_timeout=0.1) as client:
                    await test(node, client)

        Api(blocking=False).run(main())

    def test_each_busy_node_is_tried_once_a_minute(self) -> None:
        async def test(node: ScriptedNode, client: pestle.Client) -> None:
            result = await client.submit("t", "x", timeout=600)
            first, second = await refuse_slowly(node, b"x"), await refuse_slowly(node, b"x")
            self.assertNotEqual(first.get_extra_info("sockname"), second.get_extra_info("sockname"))
            began = time.monotonic()
            while await refuse_slowly(node, b"x") is second and time.monotonic() - began < 120:
                pass
            self.assertAlmostEqual(time.monotonic() - began, 60, delta=5)
            await node.expect(b"x", RECEIPT)
            await result

        self.check(2, test)

    def test_a_busy_node_gets_no_retry_that_would_outlast_the_deadline(self) -> None:
        async def test(node: ScriptedNode, client: pestle.Client) -> None:
            result = await client.submit("t", "x", timeout=5.4)
            for _ in range(3):
                await refuse_slowly(node, b"x")
            with self.assertRaisesRegex(pestle.NotStored, "busy") as caught:
                await result
            self.assertEqual(caught.exception.code, "REFUSED")
            self.assertTrue(node.commands.empty())

        self.check(1, test)

    def test_publishes_that_wait_for_a_move_report_the_busy_node(self) -> None:
        async def test(node: ScriptedNode, client: pestle.Client) -> None:
            refused = await client.submit("t", "refused", timeout=4)
            writer = await node.expect(b"refused")
            await asyncio.sleep(QUEUED)
            assert isinstance(writer.transport, asyncio.Transport)
            writer.transport.pause_reading()  # The client cannot complete its move.
            writer.write(BUSY)
            await asyncio.sleep(0.5)
            for result in (await client.submit("t", "waiting", timeout=1), refused):
                with self.assertRaisesRegex(pestle.NotStored, "busy") as caught:
                    await result
                self.assertEqual(caught.exception.code, "REFUSED")

        self.check(2, test)
