"""The answer to a delivery waits for the publishes of its handler."""

import asyncio
import contextlib
from collections.abc import Callable, Coroutine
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
