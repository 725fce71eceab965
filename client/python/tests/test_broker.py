"""Both clients against real brokers."""

import asyncio
import ssl
import subprocess
import sys
import threading
from typing import Any, ClassVar

import pestle

from .support import PATIENCE, PROGRAM, Cluster, TestCase, read_table, until

TRACE = {"traceparent": "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01", "tracestate": "a=b"}
PATIENT: pestle.Options = {"heartbeat": 60, "connect_timeout": PATIENCE, "timeout": PATIENCE}


class OneNodeTest(TestCase):
    """A lone node has no elections, so these tests can count deliveries even on a loaded machine."""

    cluster: ClassVar[Cluster]

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = Cluster()
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start(1)

    async def asyncSetUp(self) -> None:
        await super().asyncSetUp()
        self.topic = self.id()[-40:]
        self.client = await self.enterAsyncContext(pestle.connect(self.cluster.nodes, **PATIENT))
        self.channel = self.client.channel(self.topic, "c")

    def set_policy(self, **policy: object) -> None:
        topic = {"name": self.topic, "partitions": 4, "channels": [{"name": "c", "policy": policy}]}
        self.cluster.call("POST /topic/apply", {"topics": [topic]})

    def read_stats(self) -> Any:
        return self.cluster.call(f"GET /stats?format=json&topic={self.topic}")["topics"][0]["channels"][0]

    async def take(self, suffix: str = "") -> pestle.Delivery:
        [delivery] = await self.client.channel(self.topic + suffix, "c").fetch(wait=PATIENCE)
        return delivery

    async def test_a_message_arrives_whole_and_once(self) -> None:
        body, headers = bytes(range(256)) * 4000, {"é": '"\n', "empty": ""}
        first, second = [
            await self.client.publish(self.topic, body, key="", headers=headers, idempotency_key="i") for _ in range(2)
        ]
        self.assertEqual((first.duplicate, second), (False, first._replace(duplicate=True)))
        async with await self.take() as got:
            self.assertEqual((got.id, got.body, got.key, got.headers, got.attempts), (first.id, body, "", headers, 1))
        self.assertEqual(await self.channel.fetch(wait=0), [])

    async def test_partition_delay_and_ttl(self) -> None:
        self.set_policy()
        await self.client.publish(self.topic, "x", partition=3, delay=30 * 86400, ttl=40 * 86400)
        [stored] = self.cluster.call(f"GET /channel/peek?topic={self.topic}&channel=c")["messages"]
        self.assertEqual((stored["partition"], stored["state"], [*stored["headers"]]), (3, "deferred", ["##ttl"]))

    async def test_a_delivery_has_its_partition_offset_and_ttl(self) -> None:
        self.set_policy()
        ttl = {"##ttl": "3600000ms", "##delivered_ttl": "3600000ms"}
        for offset in range(2):
            await self.client.publish(self.topic, "x", partition=3, ttl=3600)
            async with await self.take() as got:
                self.assertEqual((got.partition, got.offset, got.ttl, got.headers), (3, offset, 3600, ttl))

    async def test_forwarded_headers_do_not_make_a_message_expire(self) -> None:
        await self.client.publish(self.topic, "x", headers={"##ttl": "1h", "a": "b"})
        async with await self.take() as got:
            self.assertEqual(got.headers, {"##ttl": "1h", "##delivered_ttl": "1h", "a": "b"})
            await self.client.publish(self.topic, "x", headers={**got.headers})
        async with await self.take() as got:
            self.assertEqual((got.ttl, got.headers), (None, {"a": "b"}))

    async def test_a_changed_ttl_header_counts(self) -> None:
        await self.client.publish(self.topic, "x", ttl=3600)
        async with await self.take() as got:
            await self.client.publish(self.topic, "x", headers=got.headers | {"##ttl": "2h"})
        async with await self.take() as got:
            self.assertEqual(got.ttl, 7200)

    async def test_table_of_traces(self) -> None:
        for case in read_table("traces"):
            await self.client.publish(self.topic, "x", headers=case["incoming"])
            async with await self.take():
                await self.client.publish(self.topic, bytes(case["body"]), headers=case["own"])
            async with await self.take() as got:
                self.assertEqual(got.headers, case["own"] | case["added"], case["name"])

    async def test_subscriptions_have_their_own_ids(self) -> None:
        self.set_policy()
        async with self.channel.subscribe(), self.channel.subscribe():
            await until(lambda: len(self.read_stats()["clients"] or []) == 2)
            self.assertEqual(len({client["client_id"] for client in self.read_stats()["clients"]}), 2)

    def test_processes_loops_and_signals(self) -> None:
        blocking = "c = pestle.sync.Client(node); [c.submit(topic, 'x', key='k') for _ in range(20)]\n"
        used = "c = pestle.Client(node); asyncio.run(c.publish(topic, 'x'))\n"
        interrupted = (
            "signal.signal(signal.SIGTERM, lambda *_: (c.close(), os._exit(0)))\n"
            "sys.setprofile(lambda f, *_: f.f_code.co_name == 'call_soon_threadsafe' and signal.raise_signal(15))\n"
            "c.flush()"
        )
        cases = [
            (blocking, 20, "^$"),
            (blocking + interrupted, 20, "^$"),
            (f"def child(): {blocking}multiprocessing.get_context('fork').Process(target=child).start()", 20, "^$"),
            (used + "asyncio.run(c.publish(topic, 'x'))", 1, "another event loop"),
            (used + "os.wait() if os.fork() else asyncio.run(c.publish(topic, 'x'))", 1, "does not survive fork"),
            (used + "asyncio.run(pestle.Client(node).submit(topic, 'x'))", 1, "dropped unless the client is closed: 1"),
        ]
        start = "import asyncio, multiprocessing, os, pestle, signal, sys; _, node, topic = sys.argv\n"
        for number, (code, stored, complaint) in enumerate(cases):
            command = [sys.executable, "-Bc", start + code, self.cluster.nodes[0], topic := f"{self.topic}{number}"]
            self.assertRegex(subprocess.run(command, capture_output=True, text=True, check=False).stderr, complaint)
            topics = self.cluster.call(f"GET /stats?format=json&topic={topic}")["topics"]
            self.assertEqual([each["message_count"] for each in topics], [stored], code)

    def test_a_consumer_outlives_the_main_thread(self) -> None:
        code = """if True:
            import pestle, sys, threading, time
            client = pestle.sync.connect(sys.argv[1])
            def publish():
                threading.main_thread().join()
                client.publish(sys.argv[2], "x")
                while not client.stats().finished + client.stats().retried:
                    time.sleep(0.01)
                client.close()
            threading.Thread(target=client.channel(sys.argv[2], "c").consume, args=[lambda d: print(d.body)]).start()
            threading.Thread(target=publish).start()
        """
        command = [sys.executable, "-Bc", code, self.cluster.nodes[0], self.topic]
        result = subprocess.run(command, capture_output=True, text=True, check=False)
        self.assertEqual(result.stdout, "b'x'\n", result.stderr)

    async def test_refusals_have_codes(self) -> None:
        await self.client.publish(self.topic, "x")
        for body, partition, code in [(bytes(2 << 20), 0, "MSG_TOO_BIG"), (b"x", 9, "PARTITION_NOT_FOUND")]:
            with self.assertRaises(pestle.NotStored) as caught:
                await self.client.publish(self.topic, body, partition=partition)
            self.assertEqual((caught.exception.code, caught.exception.retryable), (code, False))

    async def test_the_http_port_is_named_as_the_mistake(self) -> None:
        with self.assertRaisesRegex(pestle.Error, "TCP port"):
            await pestle.Client(f"{self.cluster.host}:24151", **PATIENT).ping()

    async def test_keys_are_handled_in_order(self) -> None:
        self.set_policy(ordered=True, backoff="1ms")
        for n in range(60):
            await self.client.submit(self.topic, str(n), key=str(n % 3))
        seen: list[int] = []

        async def handle(delivery: pestle.Delivery) -> None:
            if int(delivery.body) % 7 == 0 and delivery.attempts == 1:
                raise OSError("try again")
            seen.append(int(delivery.body))

        consuming = asyncio.create_task(self.channel.consume(handle, concurrency=4))
        await until(lambda: len(seen) == 60)
        for key in range(3):
            self.assertEqual([n for n in seen if n % 3 == key], list(range(key, 60, 3)))
        with self.assertRaisesRegex(pestle.Error, "CHANNEL_ORDERED"):
            await self.channel.fetch()
        await self.client.close()
        await consuming

    async def test_a_trace_follows_retries_dead_letters_and_publishes(self) -> None:
        self.set_policy(max_attempts=2, backoff="1ms")
        await self.client.publish(self.topic, "x", headers=TRACE)
        async with await self.take():
            raise pestle.Postpone(0)  # If this were a failure, the retry would be the last.
        await (await self.take()).retry()
        async with await self.take():
            await self.client.publish(self.topic + ".next", "inside")
            raise pestle.Reject("a" + "é" * 999)
        await self.client.publish(self.topic + ".next", "outside")
        want = {**TRACE, "dead-letter-reason": "rejected", "dead-letter-error": "a" + "é" * 511}
        self.assertLessEqual(want.items(), (await self.take(".dead")).headers.items())
        self.assertEqual([(await self.take(".next")).headers for _ in range(2)], [TRACE, {}])

    async def test_a_refused_rejection_becomes_a_retry(self) -> None:
        await self.client.publish(self.topic, "x")
        async with await self.take() as delivery:
            with self.assertRaisesRegex(pestle.Error, "NO_DEAD_LETTER_TOPIC"):
                await delivery.reject()
            raise pestle.Reject
        await until(lambda: self.read_stats()["requeue_count"] == 1)

    async def test_a_shutdown_waits_for_the_handler(self) -> None:
        for body in "abc":
            await self.client.publish(self.topic, body)
        proceed = asyncio.Event()
        started: list[bytes] = []

        async def handle(delivery: pestle.Delivery) -> None:
            started.append(delivery.body)
            await proceed.wait()

        consuming = asyncio.create_task(self.channel.consume(handle, prefetch=3))
        await until(lambda: started and self.read_stats()["in_flight_count"] == 3)
        consuming.cancel()
        self.assertCountEqual([(await self.take()).body for _ in range(2)], [b"b", b"c"])
        self.assertFalse(consuming.done())
        proceed.set()
        await asyncio.wait([consuming])
        await until(lambda: self.read_stats().get("removed") == {"finished": 1})
        self.assertEqual((started, consuming.cancelled()), ([b"a"], True))

    async def test_credit_in_bytes(self) -> None:
        for _ in range(3):
            await self.client.publish(self.topic, bytes(100))
        channel = self.client.channel(self.topic, "c", max_in_flight_bytes=50)
        self.assertEqual(len(await channel.fetch(3, wait=PATIENCE)), 1)

    def test_blocking_handlers_run_side_by_side(self) -> None:
        both, stop = threading.Barrier(2), threading.Event()

        def handle(delivery: pestle.sync.Delivery) -> None:
            both.wait()
            stop.set()
            client.publish(self.topic + ".next", delivery.body)

        with pestle.sync.connect(self.cluster.nodes, **PATIENT) as client:
            for body in "ab":
                client.publish(self.topic, body, headers=TRACE)
            client.channel(self.topic, "c").consume(handle, concurrency=2, stop=stop)
        forwarded = self.cluster.call(f"GET /log?topic={self.topic}.next&count=9")["messages"]
        self.assertEqual([message["headers"] for message in forwarded], [TRACE, TRACE])

    def test_the_blocking_client(self) -> None:
        self.set_policy(backoff="1ms")
        options = PATIENT | {"inject": lambda headers: headers.update(TRACE)}
        with pestle.sync.connect(self.cluster.nodes, **options) as client:
            receipt = client.submit(self.topic, "x").result()
            with client.channel(self.topic, "c").subscribe() as subscription:
                next(subscription).postpone(0)
                with self.assertRaises(KeyError), next(subscription):
                    raise KeyError
                with next(subscription) as delivery:
                    self.assertEqual((delivery.id, delivery.attempts, delivery.headers), (receipt.id, 3, TRACE))
                    raise pestle.Reject("why")
            [letter] = client.channel(self.topic + ".dead", "c").fetch(wait=PATIENCE)
            self.assertEqual(letter.headers["dead-letter-error"], "why")
            last = client.submit(self.topic, "x")
        self.assertFalse(last.result(0).duplicate)
        self.assertEqual(list(subscription), [])
        self.assertRaises(pestle.LeaseLost, letter.finish)
        self.assertRaises(pestle.NotStored, client.publish, self.topic, "x")


class OwnClusterTest(TestCase):
    def setUp(self) -> None:
        self.cluster = Cluster()
        self.addCleanup(self.cluster.stop)

    async def test_a_killed_node_loses_and_repeats_no_publish(self) -> None:
        self.cluster.start(3)
        seen: dict[str, pestle.Delivery] = {}

        async def handle(delivery: pestle.Delivery) -> None:
            seen[delivery.id] = delivery

        async with pestle.connect(self.cluster.nodes, **PATIENT) as client:
            consuming = asyncio.create_task(client.channel("t", "c").consume(handle, concurrency=8))
            first = await client.publish("t", "first", idempotency_key="first")
            await until(lambda: seen)
            results = [await client.submit("t", str(n), key=str(n % 20), idempotency_key=str(n)) for n in range(200)]
            self.cluster.processes[seen[first.id].address].kill()
            receipts = await asyncio.gather(*results)
            self.assertCountEqual([receipt.offset for receipt in receipts], range(1, 201))
            await until(lambda: len(seen) == 201)
        await consuming

    async def test_tls_and_tokens(self) -> None:
        def run(command: str) -> str:
            return subprocess.run([PROGRAM, *command.split()], check=True, capture_output=True, text=True).stdout

        path, host, nodes = self.cluster.path, self.cluster.host, self.cluster.nodes
        run(f"certs create {path}/certs --host {host}")
        token = run(f"token create shop --allow publish,subscribe:t --access-file {path}/access").strip()
        flags = f"--tls-cert {path}/certs/node-1.crt --tls-key {path}/certs/node-1.key --tls-required=true"
        self.cluster.start(1, *flags.split(), f"--https-address={host}:0", f"--access-file={path}/access")
        right = PATIENT | {"token": token, "tls": ssl.create_default_context(cafile=path / "certs/ca.crt")}
        async with pestle.connect(nodes, **right) as client:
            with self.assertRaisesRegex(pestle.NotStored, "E_UNAUTHORIZED"):
                await client.publish("other", "x")
            await client.publish("t", bytes(500_000))
            self.assertEqual((await anext(client.channel("t", "c").subscribe())).body, bytes(500_000))
            self.assertEqual(client.stats().disconnects, 0)
            client.set_token("wrong")
            with self.assertRaisesRegex(pestle.NotStored, "E_UNAUTHORIZED"):
                await client.publish("t", "x")
            client.set_token(token + "\n")
            await client.publish("t", "x")
        mistakes: dict[str, pestle.Options] = {
            "E_UNAUTHORIZED": {"token": "wrong"},
            "E_AUTH_FIRST": {"token": None},
            "TLS required": {"tls": None},
            "CERTIFICATE_VERIFY_FAILED": {"tls": ssl.create_default_context()},
        }
        for want, mistake in mistakes.items():
            async with pestle.Client(nodes, **(right | mistake)) as client:
                with self.assertRaisesRegex(pestle.Error, want):
                    await client.channel("t", "c").consume(pestle.Delivery.finish, concurrency=3)
