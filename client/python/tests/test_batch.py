"""Batches, and the cases in which a flush must guess whose publish has failed."""

import asyncio
import contextlib
import gc
import weakref
from collections.abc import AsyncIterator
from functools import partial
from typing import Any

import pestle

from .model import HEARTBEAT, Model
from .test_conformance import ModelTest, until
from .virtual import Api, Pool, call

ADVICE = r"may be another caller's; use client\.batch\(\)"


class BatchTest(ModelTest):
    def test_other_publishes_do_not_concern_a_batch(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            await call(client.submit, "missing", "x")
            await call(client.batch().submit, "missing", "x")
            pending = await call(client.batch().submit, "full", "x", timeout=60)
            async with api.enter(client.batch()) as batch:
                stored = await call(batch.submit, "t", "own")
            self.assertTrue(stored.done())
            self.assertFalse(pending.done())

        self.check_in_worker(test)

    def test_a_failure_reaches_every_wait_and_the_log_but_no_flush(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            batch = client.batch()
            with self.assertLogs("pestle", "WARNING"):
                await call(batch.submit, "missing", "x")
                await call(client.flush)
            for body in ("first", "second"):
                await call(batch.submit, "t", body)
                with self.assertRaises(pestle.NotStored) as raised:
                    await call(batch.wait)
                self.assertEqual(raised.exception.code, "TOPIC_NOT_FOUND")
                self.assertIn(body, model.offsets)

        self.check_in_worker(test)

    def test_a_wait_covers_a_submit_that_is_added_meanwhile(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            batch = client.batch()
            await api.spawn(call(batch.wait))
            await api.spawn(call(batch.submit, "full", "x", timeout=10))
            waiting = api.spawn(call(batch.wait))
            await asyncio.sleep(1)
            added = await api.spawn(call(batch.submit, "full", "x", timeout=20))
            with self.assertRaises(pestle.Error):
                await waiting
            self.assertTrue(added.done())

        self.check(test)

    def test_a_wait_repeats_the_exception_of_a_submit(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            with self.assertRaisesRegex(pestle.NotStored, "ValueError"):
                async with api.enter(client.batch()) as batch:
                    with self.assertRaises(ValueError):
                        await call(batch.submit, "t", "")

        self.check_in_worker(test)

    def test_a_block_that_raises_does_not_wait(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            with self.assertRaises(KeyError):
                async with api.enter(client.batch()) as batch:
                    await call(batch.submit, "missing", "x")
                    raise KeyError

        self.check_in_worker(test)

    def test_a_wait_prefers_an_unknown_outcome(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            model.responses = ["E_PUB_FAILED TOPIC_NOT_FOUND", "E_PUB_FAILED QUORUM_LOST"]
            with self.assertRaises(pestle.OutcomeUnknown):
                async with api.enter(client.batch()) as batch:
                    for _ in range(3):
                        await call(batch.submit, "missing", "x", key="k")

        self.check_in_worker(test)

    def test_a_batch_has_its_result_after_close(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            stored, failed, late = client.batch(), client.batch(), client.batch()
            await call(stored.submit, "t", "x")
            await call(failed.submit, "missing", "x")
            await call(client.close)
            await call(stored.wait)
            with self.assertRaisesRegex(pestle.NotStored, "TOPIC_NOT_FOUND"):
                await call(failed.wait)
            with self.assertRaises(pestle.NotStored):
                await call(late.submit, "t", "late")
            with self.assertRaisesRegex(pestle.NotStored, "closed"):
                await call(late.wait)

        self.check_in_worker(test)

    def test_a_submit_that_finds_no_room_fails_its_batch(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            async with open_second(api, model, max_pending=1) as small:
                await small.submit("full", "x", timeout=5)
                batch = small.batch()
                submitting = asyncio.create_task(batch.submit("full", "x", timeout=1))
                with self.assertRaisesRegex(pestle.NotStored, "buffer"):
                    await batch.wait()
                with self.assertRaises(pestle.NotStored):
                    await submitting

        self.check(test, only_asyncio=True)

    def test_cancelling_a_future_fails_its_batch(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            batch = client.batch()
            (await batch.submit("full", "x")).cancel()
            with self.assertRaisesRegex(pestle.Error, "cancelled"):
                await batch.wait()

        self.check(test, only_asyncio=True)

    def test_cancelling_a_wait_cancels_no_publish(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            model.responses = ["E_PUB_FAILED TOPIC_FULL"] * 8
            batch = client.batch()
            await batch.submit("t", "x")
            with self.assertRaises(TimeoutError):
                await asyncio.wait_for(batch.wait(), 0.2)
            await batch.wait()
            self.assertIn("x", model.offsets)

        self.check(test, only_asyncio=True)

    def test_a_batch_keeps_nothing_of_a_publish_that_is_over(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            batch = client.batch()
            futures = [weakref.ref(await batch.submit(topic, "x")) for topic in ("t", "missing")]
            await client.publish("t", "last")
            await asyncio.sleep(1)
            gc.collect()
            self.assertEqual([future() for future in futures], [None, None])

        self.check(test, only_asyncio=True)


@contextlib.asynccontextmanager
async def open_second(api: Api, model: Model, **options: Any) -> AsyncIterator[Any]:
    async with model.listen() as address, api.create(address, heartbeat=HEARTBEAT, **options) as client:
        yield client


class FlushTest(ModelTest):
    def test_a_flush_waits_to_learn_whether_a_task_is_a_shared_worker(self) -> None:
        async def test(task_ends: str, outlives: bool, raises: bool, api: Api, model: Model, client: Any) -> None:
            async def work() -> None:
                await client.submit("missing", "x")
                await asyncio.sleep(60 if task_ends == "late" else 4)
                if task_ends == "with a flush":
                    with self.assertRaises(pestle.NotStored):
                        await client.flush()

            async def start_work() -> None:
                async with first:
                    working = asyncio.create_task(work())
                    await (asyncio.sleep(2) if outlives else working)
                await working

            first, second = await client.channel("t", "c").fetch(2)
            handling = asyncio.create_task(start_work())
            async with second:
                await asyncio.sleep(1)
                with self.assertRaisesRegex(pestle.NotStored, ADVICE) if raises else contextlib.nullcontext():
                    await asyncio.wait_for(client.flush(), 6)
                await asyncio.wait_for(client.flush(), 1)
            await handling

        # A case says how the task ends, whether it outlives its handler, and whether the other handler's flush raises.
        for case in [
            ("with a flush", False, False),
            ("with a flush", True, False),
            ("without a flush", False, False),
            ("without a flush", True, True),
            ("late", False, True),
            ("late", True, True),
        ]:
            self.check(partial(test, *case), case, only_asyncio=True)

    def test_a_cancelled_flush_leaves_the_failure_of_a_worker_to_the_next(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            first, second = await client.channel("t", "c").fetch(2)
            async with first:
                pool = Pool(api, 1)
                await pool.run(partial(client.submit, "missing", "x"))
            with contextlib.closing(pool):
                async with second:
                    with self.assertRaises(TimeoutError):
                        await asyncio.wait_for(client.flush(), 1)
                    with self.assertRaisesRegex(pestle.NotStored, ADVICE):
                        await client.flush()

        self.check(test, only_asyncio=True)

    def test_a_flush_gives_no_advice_for_its_own_failure(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            await call(client.submit, "missing", "x")
            with self.assertRaises(pestle.NotStored) as raised:
                await call(client.flush)
            self.assertNotRegex(str(raised.exception), ADVICE)

        self.check_in_worker(test)

    def test_a_pool_repeats_a_failure_for_the_deliveries_of_another_client(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            async def flush_in_vain() -> None:
                with self.assertRaisesRegex(pestle.NotStored, ADVICE):
                    await sink.flush()

            async with open_second(api, model) as sink:
                [delivery] = await client.channel("t", "c").fetch()
                await sink.submit("missing", "x")
                with contextlib.closing(Pool(api, 1)) as pool:
                    try:
                        for _ in range(2):
                            await pool.run(flush_in_vain)
                    finally:  # Closing the client would wait for the answer.
                        await delivery.retry()
                    await pool.run(sink.flush)

        self.check(test, only_asyncio=True)

    def test_a_failure_of_another_client_prevents_a_late_finish(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            async with open_second(api, model) as sink:
                [delivery] = await client.channel("t", "c", auto_extend=False).fetch()
                await sink.submit("missing", "x")
                await until(lambda: delivery.lost)
                with self.assertRaises(pestle.LeaseLost):
                    await delivery.finish()

        self.check(test, only_asyncio=True)
