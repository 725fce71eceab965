"""Generated programs that skip, give up, use pools, copy headers and close early.

In each, a message that has left its channel had its work done and its flushed outputs stored
without a TTL, or is a dead letter. A batch reports its own failures and no others. test_seeded.py runs them.
"""

import asyncio
import contextlib
import json
import random
import time
from collections import defaultdict
from collections.abc import Callable
from functools import partial
from typing import Any

import pestle

from .model import HEARTBEAT, LEASE, Model
from .virtual import Api, Pool, call

UNLUCKY_ATTEMPTS = 2  # how many attempts of a message may be slow or have an output refused
LONGEST_RUN = 600  # seconds


class Crash(Exception):
    """It ends a program in the middle of a batch."""


class Program(Model):
    """A correct application: it asks for a finish only after its work and a successful flush or wait."""

    def __init__(self, api: Api, seed: int) -> None:
        super().__init__(inputs=8)
        self.api, self.seed = api, seed
        self.longest_lease = LEASE + 1
        self.flushed: dict[int, list[list[str]]] = defaultdict(list)  # the outputs of each attempt that did the work
        self.stopping = False
        draws = self.draws("program")
        self.concurrency = draws.choice([1, 3])
        self.auto_extend = draws.random() < 0.5
        self.early_end = draws.choice(["", "", "", "close", "cancel", "crash"])
        self.deadline = draws.uniform(1, 12) if self.early_end else LONGEST_RUN

    def draws(self, *stream: object) -> random.Random:
        return random.Random(repr((self.seed, stream)))

    async def play(self) -> None:
        random.seed(self.seed)  # for the library's jitter
        async with self.listen() as address:
            self.client = self.api.create(address, heartbeat=HEARTBEAT, max_backoff=1, shutdown_timeout=1)
            self.channel = self.client.channel("t", "c", auto_extend=self.auto_extend)
            with contextlib.closing(Pool(self.api, 2)) as self.pool:
                workers = self.start_workers()
                while time.monotonic() < self.deadline and not all(message.done for message in self.inputs):
                    await asyncio.sleep(0.5)
                self.require(time.monotonic() < LONGEST_RUN, "every message is handled in the end")
                await self.stop_workers(workers)
        self.check_work()

    def start_workers(self) -> list[asyncio.Future[Any]]:
        loop = [None, self.subscribe, self.fetch][self.seed % 3]
        if loop:
            return [self.api.spawn(loop()) for _ in range(self.concurrency)]
        return [self.api.consume(self.client, self.work, concurrency=self.concurrency, prefetch=4)]

    async def stop_workers(self, workers: list[asyncio.Future[Any]]) -> None:
        self.stopping = True
        if self.early_end == "cancel":
            for worker in workers:
                self.api.stop(worker)
        elif self.early_end == "crash":
            await asyncio.wait(workers, timeout=LEASE)
        await self.api.spawn(call(self.client.close))
        for worker in workers:
            with contextlib.suppress(asyncio.CancelledError, Crash, pestle.Error):
                await worker

    async def subscribe(self) -> None:
        async with self.api.enter(self.channel.subscribe(prefetch=2)) as deliveries:
            while delivery := await self.api.take(deliveries):
                await self.dispatch(delivery)

    async def fetch(self) -> None:
        async with self.api.enter(self.client):
            while not self.stopping:
                with contextlib.suppress(pestle.Error):
                    for delivery in await call(self.channel.fetch, 3, wait=0):
                        await self.dispatch(delivery)
                await self.api.sleep(0.5)

    async def dispatch(self, delivery: Any) -> None:
        if self.stopping and self.early_end == "crash":
            raise Crash
        with contextlib.suppress(pestle.Error):  # The message comes again.
            if self.draws("block", delivery.id, delivery.attempts).random() < 0.7:
                async with self.api.enter(delivery):
                    await self.work(delivery)
            else:
                await self.answer_explicitly(delivery)

    async def answer_explicitly(self, delivery: Any) -> None:
        try:
            if await self.work(delivery):
                await call(delivery.finish)
        except pestle.Reject:
            await call(delivery.reject)
        except pestle.Error:
            await call(delivery.retry, 0)

    async def work(self, delivery: Any) -> bool:
        """Report whether the work is done. It is skipped after a loss, because the message then comes again."""
        number = delivery.body[0]
        draws = self.draws(number, delivery.attempts)
        try:
            if delivery.attempts <= UNLUCKY_ATTEMPTS and draws.random() < 0.3:
                await self.api.sleep(self.longest_lease + 0.3)
        except asyncio.CancelledError:
            if self.stopping:
                raise
            return False
        if await self.sees_loss(delivery, draws):
            return False
        if draws.random() < 0.1:
            raise pestle.Reject
        outputs = await self.send_outputs(delivery, draws)
        self.flushed[number].append(outputs)
        self.inputs[number].succeeded = True
        return True

    async def sees_loss(self, delivery: Any, draws: random.Random) -> bool:
        """Look for a lost lease in one of the possible ways, or not at all."""
        way = draws.choice(["lost", "extend", ""])
        if way == "extend":
            try:
                await call(delivery.extend)
            except pestle.LeaseLost:
                return True
        return way == "lost" and bool(delivery.lost)

    async def send_outputs(self, delivery: Any, draws: random.Random) -> list[str]:
        bodies = [f"out {delivery.body[0]} {delivery.attempts} {i}" for i in range(2)]
        if draws.random() < 0.4:
            batch = self.client.batch()
            futures = await self.submit_outputs(batch.submit, bodies, delivery, draws)
            await self.wait_for_batch(batch, futures)
        else:
            await self.submit_outputs(self.client.submit, bodies, delivery, draws)
            await self.flush_outputs(draws)
        return bodies

    async def submit_outputs(
        self, method: Callable[..., Any], bodies: list[str], delivery: Any, draws: random.Random
    ) -> list[Any]:
        futures = []

        async def submit_one(topic: str, body: str, headers: dict[str, str]) -> None:
            futures.append(await call(method, topic, body, headers=headers))

        for body in bodies:
            is_refused = delivery.attempts <= UNLUCKY_ATTEMPTS and draws.random() < 0.25
            headers = draws.choice([delivery.headers, {**delivery.headers}, json.loads(json.dumps(delivery.headers))])
            submit = partial(submit_one, "missing" if is_refused else "out", body, headers)
            match draws.choice(["itself", "pool", "pool", "child"]):
                case "pool":
                    await self.pool.run(submit)
                case "child" if not self.api.blocking:
                    await asyncio.create_task(submit())
                case _:
                    await submit()
        await self.api.sleep(draws.choice([0, 0.3]))  # Others may flush first.
        return futures

    async def wait_for_batch(self, batch: Any, futures: list[Any]) -> None:
        try:
            await call(batch.wait)
        except pestle.Error as error:
            own = [str(future.exception()) for future in futures if future.done()]
            self.require(str(error) in own, "a batch never reports another's failure", error)
            raise
        is_stored = all(future.done() and not future.exception() for future in futures)
        self.require(is_stored, "a batch succeeds only if its messages are stored")

    async def flush_outputs(self, draws: random.Random) -> None:
        if draws.random() < 0.2:
            with contextlib.suppress(pestle.Error):  # as another user of the pool might
                await self.pool.run(partial(call, self.client.flush))
        flush = call(self.client.flush)
        in_new_task = not self.api.blocking and draws.random() < 0.3  # as in gather()
        await (asyncio.create_task(flush) if in_new_task else flush)

    def check_work(self) -> None:
        for message in self.inputs:
            if not message.done or message.dead:
                continue
            worked = self.flushed[message.number]
            self.require(worked, "a finished message had its work done", message.number)
            if worked:
                is_stored = any(self.offsets.keys() >= set(outputs) for outputs in worked)
                self.require(is_stored, "a finished message has its flushed outputs stored", worked)
