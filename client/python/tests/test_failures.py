"""Failures at exact moments, which a scripted node causes."""

import asyncio
import contextlib
import inspect
import json
import tracemalloc

import pestle
from pestle import _wire as wire
from pestle._connection import CAPABILITIES, RETRIES
from pestle._publisher import choose_cluster

from .support import PATIENCE, TestCase, until
from .test_wire import MESSAGE, RECEIPT, frame

FULL = b"E_PUB_FAILED TOPIC_FULL try again"


class ScriptedNode:
    """Completes handshakes by itself, and passes all other commands to the test."""

    def __init__(self) -> None:
        self.commands: asyncio.Queue[tuple[bytes, asyncio.StreamWriter]] = asyncio.Queue()
        self.capabilities = CAPABILITIES
        self.max_size = 999
        self.message_timeout = 1000 * PATIENCE * 4

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError, asyncio.CancelledError):
            while command := (await reader.readline()).strip():
                if command.startswith((b"V2IDENTIFY", b"PUB")):
                    command += await reader.readexactly(int.from_bytes(await reader.readexactly(4)))
                if command.startswith(b"V2IDENTIFY"):
                    limits = {"max_msg_size": self.max_size, "max_rdy_count": 9, "max_msg_timeout": 900_000}
                    agreed = {"capabilities": self.capabilities, "msg_timeout": self.message_timeout, **limits}
                    writer.write(frame(wire.RESPONSE, json.dumps(agreed).encode()))
                elif command.startswith((b"SUB", b"PING", b"CLS")):
                    writer.write(frame(wire.RESPONSE, b"OK"))
                elif command != b"NOP":
                    self.commands.put_nowait((command, writer))

    async def expect(self, ending: bytes, *responses: bytes) -> asyncio.StreamWriter:
        command, writer = await self.commands.get()
        assert command.endswith(ending), f"got {command!r}, want {ending!r}"
        for response in responses:
            kind = {b"E": wire.ERROR, b"\0": wire.MESSAGE}.get(response[:1], wire.RESPONSE)
            writer.write(frame(kind, response))
        return writer


class FailureTest(TestCase):
    async def asyncSetUp(self) -> None:
        await super().asyncSetUp()
        self.node = ScriptedNode()
        self.addresses = [await self.listen(self.node), await self.listen(self.node)]
        self.client = self.create()

    async def listen(self, node: ScriptedNode) -> str:
        server = await asyncio.start_server(node.serve, "127.0.0.1", 0)
        self.addCleanup(server.close)
        return f"127.0.0.1:{server.sockets[0].getsockname()[1]}"

    def create(self, options: pestle.Options | None = None, clusters: dict[str, str] | None = None) -> pestle.Client:
        patient: pestle.Options = {"heartbeat": PATIENCE, "connect_timeout": PATIENCE, "shutdown_timeout": 0.01}
        client = pestle.Client(clusters or self.addresses, **(patient | (options or {})))
        self.addAsyncCleanup(client.close)
        return client

    async def test_a_lost_response_is_retried_only_with_an_idempotency_key(self) -> None:
        plain = await self.client.submit("t", "plain")
        keyed = await self.client.submit("t", "keyed", idempotency_key="i")
        await self.node.expect(b"plain")
        (await self.node.expect(b"keyed")).close()
        await self.node.expect(b"keyed", RECEIPT)
        self.assertEqual((await keyed).offset, 7)
        self.assertIsInstance(plain.exception(), pestle.OutcomeUnknown)
        with self.assertRaises(pestle.OutcomeUnknown):
            await self.client.flush()
        await self.client.flush()

    async def test_a_retry_states_its_age_and_ends_if_its_key_may_be_forgotten(self) -> None:
        self.node.capabilities = [*CAPABILITIES, RETRIES]
        keyed = await self.client.submit("t", "keyed", idempotency_key="i")
        (await self.node.expect(b'{"##idempotency_key":"i"}keyed')).close()
        command, writer = await self.node.commands.get()
        size, fields = int.from_bytes(command[9:11]), json.loads(command[11:].removesuffix(b"keyed"))
        self.assertEqual(command[11 + size :], b"keyed")
        self.assertEqual(list(fields), ["##idempotency_key", "##age_ms"])
        writer.write(frame(wire.ERROR, b"E_PUB_FAILED KEY_FORGOTTEN text"))
        with self.assertRaises(pestle.OutcomeUnknown):
            await keyed
        self.assertEqual(self.client.stats().publish_retries, 1)

    async def test_a_flush_in_a_task_of_its_own_has_the_failures_of_its_caller(self) -> None:
        async def flush_elsewhere() -> None:
            await self.client.flush()

        await self.client.submit("t", "x")
        await self.node.expect(b"x", b"E_PUB_FAILED TOPIC_NOT_FOUND")
        for flush in (flush_elsewhere, self.client.flush):
            self.assertTrue(inspect.iscoroutinefunction(flush))
            with self.assertRaises(pestle.NotStored):
                await asyncio.create_task(flush())  # as in gather() and shield()
        await self.client.flush()

    async def test_a_frozen_node_costs_little_more_memory_than_the_limit(self) -> None:
        limit, self.node.max_size = 32 << 20, 128 << 10
        numbers = range(limit * 3 // 4 // self.node.max_size)
        await self.client.submit("t", "x")
        transport = (await self.node.expect(b"x", RECEIPT)).transport
        assert isinstance(transport, asyncio.Transport)
        transport.pause_reading()
        tracemalloc.start()
        for number in numbers:
            await self.client.submit("t", bytes([number]) * self.node.max_size)
        await asyncio.sleep(0)
        _, peak = tracemalloc.get_traced_memory()
        tracemalloc.stop()
        transport.resume_reading()
        for number in numbers:
            await self.node.expect(bytes([number]) * self.node.max_size, RECEIPT)
        self.assertLess(peak, limit)

    async def test_a_later_refusal_leaves_the_outcome_unknown(self) -> None:
        result = await self.client.submit("t", "x", idempotency_key="i")
        await self.node.expect(b"x", b"E_PUB_FAILED QUORUM_LOST")
        await self.node.expect(b"x", b"E_UNAUTHORIZED")
        with self.assertRaises(pestle.OutcomeUnknown):
            await result

    async def test_a_retry_holds_up_only_its_key(self) -> None:
        results = [await self.client.submit("t", body, key=body[0]) for body in ("a1", "a2", "a3", "b1")]
        results[1].cancel()
        for body, response in [(b"a1", FULL), (b"b1", RECEIPT), (b"a1", RECEIPT), (b"a3", RECEIPT)]:
            await self.node.expect(body, response)
        await self.client.flush()

    async def test_a_node_without_a_majority_is_left(self) -> None:
        await self.client.submit("t", "x")
        used: set[object] = set()
        while len(used) < 2:
            used.add((await self.node.expect(b"x", b"E_PUB_FAILED READ_ONLY_DEGRADED")).get_extra_info("sockname"))
        await self.node.expect(b"x", RECEIPT)
        await self.client.flush()

    async def test_a_silent_node_is_left(self) -> None:
        with self.assertRaisesRegex(pestle.OutcomeUnknown, "missed two heartbeats"):
            await self.create({"heartbeat": 1}).publish("t", "x")

    async def test_only_a_sent_publish_has_an_unknown_outcome(self) -> None:
        client = self.create({"max_pending": 2})
        sent = await client.submit("t", "sent", key="k")
        await self.node.expect(b"sent")
        with self.assertRaisesRegex(pestle.NotStored, "timed out"):
            await client.publish("t", "x", key="k", timeout=0.01)
        queued = await client.submit("t", "x", key="k")
        with self.assertRaisesRegex(pestle.NotStored, "buffer"):
            await client.submit("t", "x", timeout=0.01)
        await client.close()
        self.assertIsInstance(sent.exception(), pestle.OutcomeUnknown)
        self.assertIsInstance(queued.exception(), pestle.NotStored)
        self.assertTrue(self.node.commands.empty())

    async def test_only_a_publish_without_keys_changes_the_cluster(self) -> None:
        old = ScriptedNode()
        old.capabilities = []
        client = self.create(clusters={"east": self.addresses[0], "west": await self.listen(old)})
        keys = {choose_cluster(["east", "west"], key): key for key in "abcdefgh"}
        for key in (None, None, keys["east"]):
            await asyncio.gather(client.publish("t", "x", key=key), self.node.expect(b"x", RECEIPT))
        with self.assertRaisesRegex(pestle.NotStored, "older release"):
            await client.publish("t", "x", key=keys["west"])
        with self.assertRaisesRegex(pestle.NotStored, "older release"):
            await client.publish("t", "x", idempotency_key=keys["west"])

    async def test_a_consumer_reads_from_every_cluster(self) -> None:
        client = self.create(clusters=dict(zip("ab", self.addresses, strict=True)))
        subscription = client.channel("t", "c").subscribe(prefetch=99)
        for _ in range(2):
            await self.node.expect(b"RDY 9", MESSAGE)
        self.assertCountEqual([(await anext(subscription)).address for _ in range(2)], self.addresses)

    async def test_every_node_is_tried_before_a_backoff(self) -> None:
        states: list[str] = []
        subscription = (
            self.create({"on_state": lambda state, _: states.append(state.name)}).channel("t", "c").subscribe()
        )
        writer = await self.node.expect(b"RDY 1", MESSAGE)
        delivery = await anext(subscription)
        writer.close()
        await self.node.expect(b"RDY 1")
        await until(lambda: len(states) >= 5)
        self.assertEqual(states, ["CONNECTING", "READY", "DISCONNECTED", "CONNECTING", "READY"])
        with self.assertRaises(pestle.LeaseLost):
            await delivery.finish()

    async def test_a_cancelled_fetch_gives_its_messages_back(self) -> None:
        fetching = asyncio.create_task(self.client.channel("t", "c").fetch(2, wait=999))
        await self.node.expect(b"PULL 2 20000")
        fetching.cancel()
        await self.node.expect(b"PULL 0", MESSAGE, b"PULL_END 1")
        await self.node.expect(b"POSTPONE 0000100000000007 0")

    async def test_a_fetch_tries_again_after_a_refusal(self) -> None:
        self.node.capabilities = []
        with self.assertRaisesRegex(pestle.Error, "older release"):
            await self.client.channel("t", "c").fetch()
        self.node.capabilities = CAPABILITIES
        fetching = asyncio.create_task(self.client.channel("t", "c").fetch(wait=999))
        await self.node.expect(b"PULL 1 20000", MESSAGE, b"PULL_END 1")
        self.assertEqual([delivery.body for delivery in await fetching], [b"body"])

    async def test_a_stuck_handler_is_cancelled_without_a_failure(self) -> None:
        started = asyncio.Event()

        async def hang(_: pestle.Delivery) -> None:
            started.set()
            await asyncio.Event().wait()

        client = self.create({"shutdown_timeout": 1})
        consuming = asyncio.create_task(client.channel("t", "c").consume(hang))
        await self.node.expect(b"RDY 1", MESSAGE)
        await started.wait()
        await client.close()
        await consuming
        await self.node.expect(b"POSTPONE 0000100000000007 0")

    async def test_a_blocking_handler_is_refused(self) -> None:
        consuming = self.client.channel("t", "c").consume(repr)  # type: ignore[arg-type]
        with self.assertRaisesRegex(TypeError, "pestle.sync"):
            await asyncio.gather(consuming, self.node.expect(b"RDY 1", MESSAGE))
