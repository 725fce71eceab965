"""Checks the contract in client/doc.go with drawn handlers, callers, faults and shutdowns.

SEED sets the first seed, and SEEDS their number. A seed does not decide how threads are scheduled.
The test also runs with the library of release 0.4.0, which breaks many of the rules.
"""

import asyncio
import contextlib
import os
import random
import time
import unittest
from typing import Any

import pestle

from .model import HEARTBEAT, LEASE, MAX_PENDING, PARTITIONS, Input, Model
from .programs import Program
from .virtual import Api, call

SHUTDOWN_TIMEOUT, DEADLINE = 3, 10


class Run(Model):
    """An application. Rules about time apply only to asyncio, because the clock does not wait for threads."""

    def __init__(self, api: Api, seed: int) -> None:
        self.api, self.seed, draws = api, seed, random.Random(seed)
        self.blocks_loop = not api.blocking and draws.random() < 0.1
        super().__init__(80 if self.blocks_loop else 12)
        self.ordered, self.lossy = draws.random() < 0.5, draws.random() < 0.5
        self.concurrency, self.prefetch = draws.choice([1, 2, 4]), 80 if self.blocks_loop else draws.choice([1, 4, 8])
        self.running: list[int] = []  # the partition of each handler
        self.outcomes: dict[str, Any] = {}  # futures, by body
        self.closing = False

    def draws(self, *stream: object) -> random.Random:
        return random.Random(repr((self.seed, stream)))

    async def play(self) -> None:
        api, draws = self.api, self.draws()
        random.seed(self.seed)  # for the library's jitter
        async with self.listen() as address:
            self.client = api.create(
                address, heartbeat=HEARTBEAT, max_backoff=1, shutdown_timeout=SHUTDOWN_TIMEOUT, max_pending=MAX_PENDING
            )
            consuming = api.consume(self.client, self.handle, concurrency=self.concurrency, prefetch=self.prefetch)
            while not self.commands:
                await asyncio.sleep(0.1)
            tasks = [api.spawn(self.disturb()), *(api.spawn(self.publish_series(caller)) for caller in range(3))]
            await asyncio.sleep(draws.uniform(0, 15))
            if draws.random() < 0.5:
                await self.wait_for_inputs(consuming)
            self.require(self.closing or not consuming.done(), "no handler ends the consumer")
            if draws.random() < 0.5:
                api.stop(consuming)
            await api.spawn(self.close(2 * SHUTDOWN_TIMEOUT + 1.5))
            await asyncio.gather(*tasks)
            with contextlib.suppress(asyncio.CancelledError):
                await consuming
        self.check_outcomes()

    async def wait_for_inputs(self, consuming: asyncio.Future[None]) -> None:
        while not consuming.done() and not all(message.done for message in self.inputs):
            if time.monotonic() > 2000:
                self.require(False, "every message is handled in the end")
                return
            await asyncio.sleep(1)

    async def close(self, limit: float) -> None:
        self.closing, began = True, time.monotonic()
        await call(self.client.close)
        self.require(self.api.blocking or time.monotonic() - began <= limit, "close returns in time")

    async def handle(self, delivery: Any) -> object:
        message = self.inputs[delivery.body[0]]
        attempt, partition = message.attempts[delivery.attempts - 1], message.number % PARTITIONS
        excused = self.api.blocking or attempt.to.fault
        self.require(
            not attempt.seen and (excused or not attempt.expired), "no handler starts after its lease has ended"
        )
        self.require(not self.ordered or partition not in self.running, "handlers do not share an ordered partition")
        self.require(len(self.running) < self.concurrency, "the concurrency is a limit")
        attempt.seen = True
        self.running.append(partition)
        try:
            return await self.behave(delivery, message, self.draws(message.number, delivery.attempts))
        finally:
            self.running.remove(partition)
            if not excused and attempt.expired and time.monotonic() > attempt.began + self.longest_lease + 1:
                self.require(delivery.lost, "an expired delivery is reported lost")

    async def behave(self, delivery: Any, message: Input, draws: random.Random) -> object:
        if self.blocks_loop:
            self.api.clock.now += 0.04
            message.succeeded = True
            return None
        await self.api.sleep(draws.uniform(0, draws.choice([0.05, 0.05, 2 * LEASE])))
        failures = [OSError(), asyncio.CancelledError(), pestle.Reject(), pestle.Postpone(1)]
        match draws.randrange(8 + 2 * delivery.attempts):
            case 0:
                raise draws.choice(failures)
            case 1:
                return draws.choice([*failures, (each for each in failures)])
            case 2:
                await call(draws.choice([delivery.retry, delivery.postpone]), 1)
                return None
            case 3:
                await self.api.sleep(draws.uniform(0, 20))
            case 4 if draws.random() < 0.1:
                await self.close(SHUTDOWN_TIMEOUT + 0.5)
            case 5 | 6 | 7:
                body = f"out {message.number} {delivery.attempts}"
                self.outcomes[body] = await call(self.client.submit, draws.choice(["out", "full"]), body, timeout=1)
                await self.api.sleep(draws.choice([0, 1.5]))
                await self.flush([body])
        message.succeeded = True
        return None

    async def flush(self, bodies: list[str]) -> None:
        await call(self.client.flush)
        for body in bodies:
            self.require(body in self.offsets, "flush succeeds only if the caller's messages are stored", body)

    async def publish_series(self, caller: int) -> None:
        """Only caller 0 uses the topics that fail."""
        draws = self.draws(caller)
        topic = "healthy" if caller else draws.choice(["healthy", "full", "forbidden"])
        key, timeout = draws.choice([None, str(caller)]), draws.choice([DEADLINE, DEADLINE, 0.05])
        options = {"key": key, "timeout": timeout * (3 if topic == "full" else 1)}
        bodies = []

        def check(error: BaseException | None) -> None:
            excused = topic != "healthy" or timeout < DEADLINE or self.lossy or self.closing
            self.require(excused or not error, "a bad topic or node fails no other publish", error)

        for i in range(40):
            await self.api.sleep(draws.choice([0, 0, 0, 0.1, 0.5]))
            body = f"{topic} {caller} {i}"
            try:
                future = await call(
                    self.client.submit, topic, body, idempotency_key=draws.choice([None, body]), **options
                )
            except pestle.NotStored as error:
                check(error)
                continue
            if draws.random() > 0.1 or not future.cancel():
                self.outcomes[body] = future
                bodies.append(body)
                future.add_done_callback(lambda done: check(done.exception()))
        with contextlib.suppress(pestle.Error):
            await self.flush(bodies)
            offsets = [self.offsets[body] for body in bodies if key and body in self.offsets]
            self.require(offsets == sorted(offsets), "a key keeps its order")

    async def disturb(self) -> None:
        draws, channel = self.draws("faults"), self.client.channel("t", "c")
        for _ in range(4):
            await self.api.sleep(draws.uniform(0, 4))
            fault = draws.choice(["no majority", "pause", *(["hang up", "silence"] * 2 if self.lossy else [])])
            consumer = fault != "no majority" and draws.random() < 0.5
            if fault != "pause":
                self.api.loop.call_soon_threadsafe(self.set_fault, fault, consumer)
            elif hasattr(channel, "pause_consuming"):
                with contextlib.suppress(pestle.Error):  # The client may be closed.
                    channel.pause_consuming()
                    await self.api.sleep(LEASE)
                    channel.resume_consuming()

    def set_fault(self, fault: str, consumer: bool) -> None:
        for peer in self.peers:
            if peer.subscribed == consumer and not peer.fault:
                peer.fault = fault

    def check_outcomes(self) -> None:
        for body, future in list(self.outcomes.items()):
            if not future.done():
                self.require(False, "a publish has an outcome", body)
            elif not (error := future.exception()):
                self.require(
                    future.result().offset == self.offsets.get(body), "a receipt is that of the caller's message"
                )
            elif not isinstance(error, pestle.OutcomeUnknown):
                self.require(body not in self.offsets, "an error says truly whether the message is stored", body)
        for message in self.inputs:
            unseen = any(each.expired and not each.seen and not each.to.fault for each in message.attempts)
            self.require(self.api.blocking or not unseen, "a message that no handler has seen does not time out")
        if hasattr(self.client, "stats"):
            stats = self.client.stats()
            self.require(
                stats.in_flight == stats.pending == stats.pending_bytes == 0, "a closed client holds nothing", stats
            )


class SeededTest(unittest.TestCase):
    def check(self, kind: type[Run | Program], blocking: bool, share: int) -> None:
        first, count = int(os.environ.get("SEED", "1")), int(os.environ.get("SEEDS", "60"))
        for seed in range(first, first + max(1, count // share)):
            with self.subTest(f"SEED={seed} SEEDS=1 python3 -m unittest {self.id()}"):
                run = kind(api := Api(blocking), seed)
                api.run(run.play())
                run.require(not api.unhandled, "the event loop logs no exception", api.unhandled)
                if run.violations:
                    self.fail("".join(f"\nbroken rule: {rule}: {example}" for rule, example in run.violations.items()))

    def test_asyncio(self) -> None:
        self.check(Run, blocking=False, share=1)

    def test_blocking(self) -> None:
        self.check(Run, blocking=True, share=10)

    def test_asyncio_programs_lose_no_work(self) -> None:
        self.check(Program, blocking=False, share=2)

    def test_blocking_programs_lose_no_work(self) -> None:
        self.check(Program, blocking=True, share=10)
