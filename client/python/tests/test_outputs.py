"""The answer to a delivery waits for the publishes of its handler."""

import asyncio
import contextlib
import contextvars
from collections.abc import Callable, Coroutine
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Any

import pestle

from .model import Model
from .test_conformance import ModelTest, until
from .virtual import Api, Pool, call

Handler = Callable[[Api, Any, Any, str], Coroutine[Any, Any, object]]
_tasks: set[asyncio.Task[object]] = set()


async def submits(api: Api, client: Any, delivery: Any, topic: str) -> None:
    await call(client.submit, topic, "x")


async def never_waits_for_its_batch(api: Api, client: Any, delivery: Any, topic: str) -> None:
    await call(client.batch().submit, topic, "x")
    await call(client.flush)


async def passes_its_batch_to_a_pool(api: Api, client: Any, delivery: Any, topic: str) -> None:
    with contextlib.closing(Pool(api, 1)) as pool:
        await pool.run(partial(call, client.batch().submit, topic, "x"))


async def finishes_explicitly(api: Api, client: Any, delivery: Any, topic: str) -> None:
    await call(client.submit, topic, "x")
    await call(delivery.finish)


async def works_on_after_the_failure(api: Api, client: Any, delivery: Any, topic: str) -> None:
    await call(client.submit, topic, "x")
    await api.sleep(0.5)


async def looks_at_the_future(api: Api, client: Any, delivery: Any, topic: str) -> None:
    future = await call(client.submit, topic, "x")
    await api.sleep(0.5)
    with contextlib.suppress(pestle.NotStored):
        _ = future.result() if api.blocking else await future


async def looks_in_a_callback(api: Api, client: Any, delivery: Any, topic: str) -> None:
    (await call(client.submit, topic, "x")).add_done_callback(lambda future: future.exception())


async def flushes(api: Api, client: Any, delivery: Any, topic: str) -> None:
    await call(client.submit, topic, "x")
    with contextlib.suppress(pestle.NotStored):
        await call(client.flush)


async def waits_for_its_batch(api: Api, client: Any, delivery: Any, topic: str) -> None:
    with contextlib.suppress(pestle.NotStored):
        async with api.enter(client.batch()) as batch:
            await call(batch.submit, topic, "x")


async def forgets_a_task(api: Api, client: Any, delivery: Any, topic: str) -> None:
    _tasks.add(asyncio.create_task(client.publish(topic, "x")))


async def forgets_a_task_that_ends_first(api: Api, client: Any, delivery: Any, topic: str) -> None:
    await forgets_a_task(api, client, delivery, topic)
    await asyncio.sleep(0.5)


async def gathers(api: Api, client: Any, delivery: Any, topic: str) -> None:
    await asyncio.gather(client.publish(topic, "x"), return_exceptions=True)


async def with_wait_for(client: Any, topic: str) -> None:
    await asyncio.wait_for(client.publish(topic, "x"), 5)


async def with_gather(client: Any, topic: str) -> None:
    await asyncio.gather(client.publish("t", "y"), client.publish(topic, "x"))


async def in_a_group(client: Any, topic: str) -> None:
    async with asyncio.TaskGroup() as group:
        group.create_task(with_wait_for(client, topic))


async def in_turn(client: Any, topic: str) -> None:
    await asyncio.wait_for(client.publish("t", "y"), 5)
    await with_wait_for(client, topic)


async def after_a_pause(client: Any, topic: str) -> None:
    await client.publish("t", "y")
    await asyncio.sleep(0.2)
    await client.publish(topic, "x")


async def with_a_slow_cleanup(client: Any, topic: str) -> None:
    try:
        await client.publish(topic, "x")
    finally:
        await asyncio.sleep(1)


async def until_a_timeout(client: Any, topic: str) -> None:
    async with asyncio.timeout(0.2):
        await client.publish(topic if topic == "t" else "full", "x")


async def until_wait_for_expires(client: Any, topic: str) -> None:
    await asyncio.wait_for(client.publish(topic if topic == "t" else "full", "x"), 0.2)


async def awaiting_a_submit(client: Any, topic: str) -> None:
    await (await client.submit(topic, "x"))


async def gathering_submits(client: Any, topic: str) -> None:
    await asyncio.gather(await client.submit(topic, "x"))


async def with_a_flush(client: Any, topic: str) -> None:
    await client.submit(topic, "x")
    await client.flush()


async def in_a_batch(client: Any, topic: str) -> None:
    async with client.batch() as batch:
        await batch.submit(topic, "x")


async def with_an_invalid_body(client: Any, topic: str) -> None:
    await client.publish("t", "x" if topic == "t" else {})


async def with_an_invalid_topic(client: Any, topic: str) -> None:
    await client.submit(topic if topic == "t" else "no topic", "x")


JOBS = (
    with_wait_for,
    with_gather,
    in_a_group,
    in_turn,
    after_a_pause,
    with_a_slow_cleanup,
    until_a_timeout,
    until_wait_for_expires,
    awaiting_a_submit,
    gathering_submits,
    with_a_flush,
    in_a_batch,
    with_an_invalid_body,
    with_an_invalid_topic,
)


def run_in_task(job: Callable[[Any, str], Coroutine[Any, Any, None]], then: str) -> Handler:
    async def handler(api: Api, client: Any, delivery: Any, topic: str) -> None:
        _tasks.add(task := asyncio.create_task(job(client, topic)))
        if then == "works on":
            await asyncio.sleep(0.5)
        elif then == "looks":
            await asyncio.gather(task, return_exceptions=True)
        elif then == "finishes":
            await delivery.finish()

    handler.__name__ = f"publishes {job.__name__}, and {then}"
    return handler


class OutputTest(ModelTest):
    def check_answer(self, handler: Handler, topic: str, answer: str, only_asyncio: bool = False) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            model.inputs.pop()
            api.consume(client, lambda delivery: handler(api, client, delivery, topic))
            await until(lambda: len(model.commands) > 1)
            self.assertEqual(model.commands[1].split()[0], answer)
            self.assertEqual("x" in model.offsets, topic == "t")
            while _tasks:
                _tasks.pop().exception()

        self.check(test, (handler.__name__, topic), only_asyncio)

    def test_an_unseen_failure_is_a_retry(self) -> None:
        for handler in (
            submits,
            never_waits_for_its_batch,
            passes_its_batch_to_a_pool,
            finishes_explicitly,
            works_on_after_the_failure,
        ):
            self.check_answer(handler, "t", "FIN")
            self.check_answer(handler, "missing", "REQ")

    def test_a_handler_that_has_looked_decides(self) -> None:
        for handler in (looks_at_the_future, looks_in_a_callback, flushes, waits_for_its_batch):
            self.check_answer(handler, "missing", "FIN")
        self.check_answer(gathers, "missing", "FIN", only_asyncio=True)

    def test_the_publish_of_a_forgotten_task_counts(self) -> None:
        for handler in (forgets_a_task, forgets_a_task_that_ends_first):
            self.check_answer(handler, "t", "FIN", only_asyncio=True)
            self.check_answer(handler, "missing", "REQ", only_asyncio=True)

    def test_a_task_that_dies_of_a_publish_is_a_retry(self) -> None:
        for job in JOBS:
            for then in ("returns", "works on"):
                self.check_answer(run_in_task(job, then), "t", "FIN", only_asyncio=True)
                self.check_answer(run_in_task(job, then), "missing", "REQ", only_asyncio=True)
            self.check_answer(run_in_task(job, "looks"), "missing", "FIN", only_asyncio=True)
        self.check_answer(run_in_task(in_turn, "finishes"), "missing", "REQ", only_asyncio=True)

    def test_a_submit_that_raises_on_another_thread_is_a_retry(self) -> None:
        async def handler(api: Api, client: Any, delivery: Any, topic: str) -> None:
            if not api.blocking:
                _tasks.add(asyncio.create_task(client.submit(topic, "")))
                return
            with ThreadPoolExecutor(1) as pool:
                pool.submit(contextvars.copy_context().run, client.submit, topic, "")

        self.check_answer(handler, "missing", "REQ")

    def test_a_submit_that_raises_in_the_handler_is_seen(self) -> None:
        async def handler(api: Api, client: Any, delivery: Any, topic: str) -> None:
            with contextlib.suppress(ValueError):
                await call(client.submit, topic, "")

        self.check_answer(handler, "missing", "FIN")

    def test_a_task_may_catch_a_failure_while_its_handler_runs(self) -> None:
        async def catching(client: Any, topic: str) -> None:
            with contextlib.suppress(pestle.NotStored):
                await with_wait_for(client, topic)

        self.check_answer(run_in_task(catching, "works on"), "missing", "FIN", only_asyncio=True)

    def test_a_worker_holds_the_answer_only_for_a_while(self) -> None:
        async def test(publishes: int, least: float, most: float, api: Api, model: Model, client: Any) -> None:
            async def work() -> None:
                for _ in range(publishes):
                    await client.publish("t", "x")
                    await asyncio.sleep(0.1)
                await asyncio.Event().wait()

            (delivery,) = await client.channel("t", "c").fetch()
            start = api.clock.now
            async with delivery:
                worker = asyncio.create_task(work())
            worker.cancel()
            self.assertEqual(client.stats().finished, 1)
            self.assertTrue(least <= api.clock.now - start <= most, api.clock.now - start)

        for case in ((0, 0, 0), (1, 4.9, 6), (1000, 4.9, 6)):
            self.check(partial(test, *case), case, only_asyncio=True)

    def test_the_next_handler_starts_while_an_answer_waits(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            starts: list[float] = []

            async def handle(_: object) -> None:
                starts.append(api.clock.now)
                await call(client.submit, "full", "x", timeout=5)
                await api.sleep(1)

            api.consume(client, handle, prefetch=2)
            await until(lambda: len(starts) > 1)
            self.assertAlmostEqual(starts[1] - starts[0], 1, delta=0.5)
            self.assertEqual(client.stats().finished, 0)

        self.check(test)

    def test_a_handler_that_has_published_in_a_task_frees_its_place(self) -> None:
        async def test(pause: float, api: Api, model: Model, client: Any) -> None:
            starts: list[float] = []

            async def handle(_: object) -> None:
                starts.append(api.clock.now)
                _tasks.add(asyncio.create_task(client.publish("full", "x", timeout=5)))
                if pause:  # The task starts before the handler returns.
                    await asyncio.sleep(pause)

            api.consume(client, handle, prefetch=2)
            await until(lambda: len(starts) > 1)
            self.assertAlmostEqual(starts[1] - starts[0], pause, delta=0.5)
            self.assertEqual((client.stats().finished, client.stats().retried), (0, 0))
            while _tasks:
                _tasks.pop().cancel()

        for pause in (0, 1):
            self.check(partial(test, pause), pause, only_asyncio=True)

    def test_false_is_a_retry(self) -> None:
        async def returns_false(*_: object) -> bool:
            return False

        self.check_answer(returns_false, "", "REQ")

    def test_a_block_waits_until_its_submit_has_timed_out(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            (delivery,) = await call(client.channel("t", "c").fetch)
            async with api.enter(delivery):
                await call(client.submit, "full", "x", timeout=3)
            self.assertEqual((client.stats().retried, client.stats().not_stored), (1, 1))

        self.check_in_worker(test)
