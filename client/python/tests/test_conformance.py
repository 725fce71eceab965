"""The tables that the Go client's tests read too, and cases that only Python has, for both APIs."""

import asyncio
import contextlib
import unittest
from collections.abc import Callable, Coroutine
from functools import partial
from typing import Any

import pestle

from .model import HEARTBEAT, LEASE, Model
from .support import read_table
from .virtual import Api, Pool, call

ONLY_IN_PYTHON = [
    {"handler": handler, "refusal": "", "commands": commands, "state": state}
    for handler, commands, state in [
        ("return a rejection", "REJECT", "rejected"),
        ("return a generator", "REQ 1s", "retried"),
        ("return a map", "REQ 1s", "retried"),
        ("return a list", "FIN", "finished"),
        ("return a failing coroutine", "REQ 1s", "retried"),
        ("return a failing future", "REQ 1s", "retried"),
        ("postpone by a text", "REQ 1s", "retried"),
        ("use a block", "FIN", "finished"),
    ]
]


async def behave(api: Api, client: Any, name: str, delivery: Any) -> object:
    raised = {
        "fail": OSError(),
        "crash": BaseException(),
        "fail with a cancellation": asyncio.CancelledError(),
        "reject": pestle.Reject(),
        "reject, wrapped": ExceptionGroup("", [pestle.Reject()]),
        "postpone": pestle.Postpone(60),
        "postpone by a text": pestle.Postpone("soon"),  # type: ignore[arg-type]
    }
    match name:
        case "succeed":
            pass
        case "end its own worker":
            if api.blocking or not (task := asyncio.current_task()):
                raise SystemExit
            task.cancel()
            await api.sleep(1)
        case "finish, then fail":
            await call(delivery.finish)
            raise OSError
        case "retry, then succeed":
            await call(delivery.retry, 5)
        case "outlast the timeout" | "outlast the lease":
            await api.sleep(2 * LEASE if name.endswith("timeout") else 4 * LEASE)
        case "give up when lost":
            while not delivery.lost:
                await api.sleep(0.1)
        case "give up when it cannot extend":
            with contextlib.suppress(pestle.LeaseLost):
                while True:
                    await call(delivery.extend)
                    await api.sleep(0.1)
        case "finish when lost":
            await behave(api, client, "give up when lost", delivery)
            await call(delivery.finish)
        case "return a rejection":
            return pestle.Reject()
        case "return a generator":
            return (each for each in raised)
        case "return a map":
            return map(str, raised)
        case "return a list":
            return list(raised)
        case "return a failing coroutine":
            return behave(api, client, "fail", delivery)
        case "return a failing future":
            return await call(client.submit, "forbidden", "x")
        case "use a block" if api.blocking:
            with delivery:
                pass
        case "use a block":
            async with delivery:
                pass
        case _:
            raise raised[name]
    return None


async def until(condition: Callable[[], object]) -> None:
    while not condition():
        await asyncio.sleep(0.1)


class ModelTest(unittest.TestCase):
    def check(
        self,
        test: Callable[[Api, Model, Any], Coroutine[Any, Any, None]],
        label: object = "",
        only_asyncio: bool = False,
    ) -> None:
        async def run(api: Api, model: Model) -> None:
            model.redelivers, model.longest_lease = False, 100_000
            async with model.listen() as address:
                client = api.create(address, heartbeat=HEARTBEAT, shutdown_timeout=100_000)
                try:
                    await test(api, model, client)
                finally:
                    await api.spawn(call(client.close))

        for blocking in (False,) if only_asyncio else (False, True):
            with self.subTest(label, blocking=blocking):
                (api := Api(blocking)).run(run(api, Model(inputs=2)))
                self.assertEqual(api.unhandled, [])

    def check_in_worker(self, test: Callable[[Api, Model, Any], Coroutine[Any, Any, None]]) -> None:
        """Like check(), for a test that may block."""

        async def spawn(api: Api, model: Model, client: Any) -> None:
            await api.spawn(test(api, model, client))

        self.check(spawn)


class ConformanceTest(ModelTest):
    def test_handlers(self) -> None:
        async def test(case: Any, api: Api, model: Model, client: Any) -> None:
            model.refusal, second = case["refusal"], model.inputs.pop()
            if case["handler"] == "outlast the lease":
                model.longest_lease = 3 * LEASE
            want = case["commands"].split(", ")
            if case["handler"] == "outlast the lease" and not api.blocking:
                want.remove("FIN")  # The handler is cancelled.
            api.consume(client, partial(behave, api, client, case["handler"]))
            await until(lambda: len(model.commands) > len(want))
            model.inputs.append(second)  # It shows that the consumer has survived.
            await until(lambda: len(model.commands) > 2 * len(want))
            await asyncio.sleep(LEASE)
            self.assertEqual(model.commands, ["RDY 1", *want, *want])
            stats = client.stats()
            self.assertEqual((stats.received, getattr(stats, case["state"]), stats.in_flight), (2, 2, 0))

        for case in read_table("handlers") + ONLY_IN_PYTHON:
            self.check(partial(test, case), case)

    def test_publishes(self) -> None:
        async def test(case: Any, api: Api, model: Model, client: Any) -> None:
            model.responses, got = case["responses"].copy(), ("stored", "")
            try:
                await api.spawn(call(client.publish, "t", "x", idempotency_key="i" if case["idempotent"] else None))
            except pestle.Error as error:
                got = {pestle.NotStored: "not stored", pestle.OutcomeUnknown: "unknown"}[type(error)], error.code
            self.assertEqual((got, model.responses), ((case["outcome"], case["code"]), []))
            stats = client.stats()
            count = {"stored": stats.published, "not stored": stats.not_stored, "unknown": stats.outcome_unknown}[
                got[0]
            ]
            self.assertEqual((count, stats.publish_retries, stats.pending), (1, len(case["responses"]) - 1, 0))

        for case in read_table("publishes"):
            self.check(partial(test, case), case)

    def test_the_client_does_not_wait_for_heartbeats(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            await api.spawn(call(client.publish, "t", "x"))
            [peer] = model.peers
            peer.fault = "silence"
            await asyncio.sleep(0.1)
            heard = peer.heard
            await asyncio.sleep(1.5 * HEARTBEAT)
            self.assertGreater(peer.heard, heard)

        self.check(test)

    def test_forgotten_deliveries_go_back(self) -> None:
        async def test(want: list[str], api: Api, model: Model, client: Any) -> None:
            await api.spawn(call(client.channel("t", "c").fetch, len(want)))
            await until(lambda: len(model.commands) == len(want))
            self.assertEqual((model.commands, client.stats().lost), (want, len(want)))

        for want in (["REQ 1s"], ["POSTPONE", "POSTPONE"]):
            self.check(partial(test, want), want)

    def test_the_messages_of_a_dropped_batch_come_alone(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            async def drop_batch() -> int:
                return len(await call(client.channel("t", "c").fetch, 2))

            model.redelivers = True
            sizes = [await api.spawn(drop_batch())]
            await until(lambda: len(model.commands) == 2)
            sizes += [await api.spawn(drop_batch()) for _ in range(2)]
            self.assertEqual(sizes, [2, 1, 1])
            await until(lambda: len(model.commands) == 4)
            self.assertEqual([command.split()[0] for command in model.commands[:3]], ["POSTPONE", "POSTPONE", "REQ"])

        self.check(test)

    def test_only_a_finish_is_sent_after_the_lease_has_expired(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            async def work() -> None:
                done, failed = await call(client.channel("t", "c", auto_extend=False).fetch, 2)
                while not failed.lost:
                    await api.sleep(0.1)
                await call(done.finish)
                for answer in (done.finish, failed.retry, failed.finish):
                    with self.assertRaises(pestle.LeaseLost):
                        await call(answer)

            await api.spawn(work())
            await asyncio.sleep(1)
            self.assertEqual(model.commands, ["FIN"])

        self.check(test)

    def test_a_late_finish_does_not_answer_a_running_copy(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            async def work() -> None:
                channel = client.channel("t", "c", auto_extend=False)
                [first] = await call(channel.fetch)
                await api.sleep(2 * LEASE)
                [second] = await call(channel.fetch)
                with self.assertRaises(pestle.LeaseLost):
                    await call(first.finish)
                await call(second.finish)

            model.redelivers = True
            await api.spawn(work())

        self.check(test)

    def test_a_fetch_without_a_majority_fails(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            model.inputs, model.refusal = [], "READ_ONLY_DEGRADED"
            with self.assertRaisesRegex(pestle.Error, model.refusal):
                await api.spawn(call(client.channel("t", "c").fetch, wait=0))

        self.check(test)

    def test_eager_tasks_reach_the_concurrency(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            async def handle(delivery: Any) -> None:
                started.append(delivery.id)
                await api.sleep(5 * LEASE)

            started: list[str] = []
            model.inputs = Model(inputs=10).inputs
            api.loop.set_task_factory(vars(asyncio)["eager_task_factory"])
            api.consume(client, handle, concurrency=10)
            await until(lambda: "FIN" in model.commands)
            self.assertEqual(len(started), 10)

        self.check(test)

    def test_a_paused_consumer_gives_its_prefetch_back(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            async def handle(_: object) -> None:
                client.channel("t", "c").pause_consuming()
                await api.sleep(LEASE)

            api.consume(client, handle, prefetch=2)
            await until(lambda: "FIN" in model.commands)
            client.channel("t", "c").resume_consuming()
            await asyncio.sleep(1)
            self.assertEqual(model.commands, ["RDY 2", "RDY 0", "POSTPONE", "FIN", "RDY 2"])

        self.check(test)

    def test_a_shutdown_waits_for_a_delivery_outside_a_block(self) -> None:
        async def test(fetches: bool, api: Api, model: Model, client: Any) -> None:
            async def work() -> None:
                channel = client.channel("t", "c")
                if fetches:
                    [delivery] = await call(channel.fetch)
                else:
                    subscription = channel.subscribe()
                    delivery = next(subscription) if api.blocking else await anext(subscription)
                taken.append(delivery.id)
                while any(peer.ready for peer in model.peers):
                    await api.sleep(0.1)
                await api.sleep(LEASE)
                await call(delivery.finish)

            taken: list[str] = []
            working = api.spawn(work())
            await until(lambda: taken)
            await api.spawn(call(client.close))
            await working
            self.assertEqual(model.commands[-1], "FIN")

        for fetches in (False, True):
            self.check(partial(test, fetches), fetches)

    def test_a_shutdown_does_not_wait_for_the_batch_of_its_caller(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            async def leave() -> None:
                [delivery] = await call(client.channel("t", "c").fetch)
                await call(client.close)
                self.assertTrue(delivery.lost)

            await api.spawn(leave())
            self.assertLess(api.clock.now, 1000)

        self.check(test)

    def test_an_exception_abandons_the_deliveries_of_its_block(self) -> None:
        async def test(fetches: bool, api: Api, model: Model, client: Any) -> None:
            async def collect() -> None:
                channel = client.channel("t", "c")
                async with api.enter(client if fetches else channel.subscribe(prefetch=2)) as source:
                    for _ in range(2):
                        batch.extend(await call(channel.fetch) if fetches else [await api.take(source)])
                    raise KeyError

            batch: list[Any] = []
            model.longest_lease = 200
            with self.assertRaises(KeyError):
                await api.spawn(collect())
            self.assertEqual(model.commands[-2:], ["POSTPONE", "POSTPONE"])

        for fetches in (False, True):
            self.check(partial(test, fetches), fetches)

    def test_an_exception_waits_for_another_worker_and_says_so(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            async def work() -> None:
                batch.extend(await call(client.channel("t", "c").fetch))
                while not logged.output:
                    await api.sleep(0.1)
                await call(batch[0].finish)

            async def fail() -> None:
                async with api.enter(client):
                    raise KeyError

            batch: list[Any] = []
            model.longest_lease = 200
            with self.assertLogs("pestle") as logged:
                working = api.spawn(work())
                await until(lambda: batch)
                with self.assertRaises(KeyError):
                    await api.spawn(fail())
                await working
            self.assertIn("for unanswered deliveries of t/c: 1", logged.output[0])
            self.assertEqual(model.commands, ["FIN"])

        self.check(test)

    def test_a_handler_gets_the_failure_of_a_pool_once(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            async def handle(_: object) -> None:
                await pool.run(partial(call, client.submit, "missing", "x"))
                with self.assertRaises(pestle.NotStored):
                    await call(client.flush)
                await call(client.flush)

            with contextlib.closing(Pool(api, 1)) as pool:
                api.consume(client, handle)
                await until(lambda: len(model.commands) == 3)
            self.assertEqual(model.commands, ["RDY 1", "FIN", "FIN"])

        self.check(test)

    def test_a_failure_is_over_when_its_submitter_has_flushed_and_no_delivery_is_held(self) -> None:
        async def test(holds: bool, api: Api, model: Model, client: Any) -> None:
            async def fail() -> None:
                await call(client.submit, "missing", "x")
                with self.assertRaises(pestle.NotStored):
                    await call(client.flush)

            async def work() -> None:
                [delivery] = await call(client.channel("t", "c").fetch)
                await pool.run(fail)
                if not holds:
                    await call(delivery.finish)
                with self.assertRaises(pestle.NotStored) if holds else contextlib.nullcontext():
                    await call(client.flush)
                await call(client.close)

            model.longest_lease = 200
            with contextlib.closing(Pool(api, 1)) as pool:
                await api.spawn(work())

        for holds in (False, True):
            self.check(partial(test, holds), holds)

    def test_a_pool_repeats_a_failure_until_it_submits_or_the_inputs_are_answered(self) -> None:
        async def test(submits: bool, api: Api, model: Model, client: Any) -> None:
            async def flush_in_vain() -> None:
                with self.assertRaises(pestle.NotStored):
                    await call(client.flush)

            async def work() -> None:
                [delivery] = await call(client.channel("t", "c").fetch)
                await call(client.submit, "missing", "x")
                for _ in range(2):
                    await pool.run(flush_in_vain)
                await pool.run(partial(call, client.submit, "t", "x") if submits else partial(call, delivery.retry))
                await pool.run(partial(call, client.flush))

            model.longest_lease = 200
            with contextlib.closing(Pool(api, 1)) as pool:
                await api.spawn(work())

        for submits in (False, True):
            self.check(partial(test, submits), submits)

    def test_a_lost_delivery_keeps_no_failure_and_gets_no_late_finish_after_one(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            [delivery] = await api.spawn(call(client.channel("t", "c", auto_extend=False).fetch))
            await api.spawn(call(client.submit, "missing", "x"))
            with self.assertRaises(pestle.NotStored):
                await api.spawn(call(client.flush))
            await until(lambda: delivery.lost)
            await api.spawn(call(client.flush))
            with self.assertRaises(pestle.LeaseLost):
                await api.spawn(call(delivery.finish))

        self.check(test)

    def test_a_task_of_a_handler_may_serve_others_until_it_ends_or_flushes(self) -> None:
        async def test(ending: str, pause: int, api: Api, model: Model, client: Any) -> None:
            async def child() -> None:
                await client.submit("full", "x", timeout=2)
                await asyncio.sleep(1)
                if ending == "flushes":
                    with self.assertRaises(pestle.Error):
                        await client.flush()
                if ending != "ends":
                    await asyncio.sleep(20)

            async def start_child() -> None:
                async with first:
                    await asyncio.create_task(child())
                    await asyncio.sleep(5)

            first, second = await client.channel("t", "c").fetch(2)
            handling = asyncio.create_task(start_child())
            async with second:
                await asyncio.sleep(0.5 + pause)
                with self.assertRaises(pestle.Error) if ending == "runs on" else contextlib.nullcontext():
                    await client.flush()
                await client.flush()
            await handling

        for ending in ("runs on", "ends", "flushes"):
            for pause in (0, 3):
                self.check(partial(test, ending, pause), (ending, pause), only_asyncio=True)

    def test_a_handler_may_close_its_client(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            async def handle(_: object) -> None:
                await call(client.close)
                await call(client.submit, "t", "last")

            await api.consume(client, handle)
            self.assertEqual((model.commands, model.offsets), (["RDY 1", "FIN"], {"last": 0}))

        self.check(test)

    def test_handlers_flush_only_their_own_failures(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            async def handle(delivery: Any) -> None:
                await call(client.submit, "full" if delivery.offset else "t", "x", timeout=1)
                while not client.stats().not_stored or (delivery.offset and len(model.commands) < 2):
                    await api.sleep(0.1)
                await call(client.flush)

            api.consume(client, handle, concurrency=2)
            await until(lambda: len(model.commands) == 3)
            self.assertEqual(model.commands, ["RDY 2", "FIN", "REQ 1s"])

        self.check(test)

    def test_a_submit_from_before_a_delivery_does_not_fail_its_handler(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            async def handle(_: object) -> None:
                await call(client.submit, "t", f"out {len(model.offsets)}")
                await call(client.flush)

            await api.spawn(call(client.submit, "forbidden", "x"))
            await until(lambda: client.stats().not_stored)
            await api.spawn(call(client.submit, "full", "x", timeout=50))
            api.consume(client, handle)
            await until(lambda: len(model.commands) == 3)
            self.assertEqual(model.commands, ["RDY 1", "FIN", "FIN"])
            self.assertEqual(client.stats().not_stored, 1)

        self.check(test)

    def test_a_submitter_gets_the_failure_of_one_that_may_work_for_it(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            async def fail() -> None:
                await call(client.submit, "forbidden", "x")
                while not flushed:
                    await api.sleep(0.1)
                with self.assertRaises(pestle.NotStored):
                    await call(client.flush)

            async def delegate() -> None:
                await call(client.submit, "t", "x")
                with self.assertRaises(pestle.NotStored):
                    await call(client.flush)
                await call(client.flush)

            flushed = False
            failing = api.spawn(fail())
            await until(lambda: client.stats().not_stored)
            try:
                await api.spawn(delegate())
            finally:
                flushed = True
            await failing

        self.check(test)

    def test_a_flush_does_not_hide_the_failure_of_a_child_from_its_parent(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            async def flush_twice() -> None:
                with self.assertRaises(pestle.NotStored):
                    await call(client.flush)
                await call(client.flush)

            async def parent() -> None:
                while not raised_elsewhere:
                    await api.sleep(0.1)
                await flush_twice()

            raised_elsewhere = False
            waiting = api.spawn(parent())
            await api.spawn(call(client.submit, "forbidden", "x"))  # Nothing tells the library whose child this is.
            await until(lambda: client.stats().not_stored)
            await api.spawn(flush_twice())
            raised_elsewhere = True
            await waiting
            await api.spawn(call(client.flush))  # A later task or thread is not concerned.

        self.check(test)

    def test_a_flush_covers_the_blocks_around_it(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            async def handle_batch() -> None:
                async with contextlib.AsyncExitStack() as blocks:
                    for delivery in await call(client.channel("t", "c").fetch, 2):
                        await call(blocks.enter_context if api.blocking else blocks.enter_async_context, delivery)
                        await call(client.submit, "t" if delivery.offset else "full", "x", timeout=1)
                    await call(client.flush)

            with self.assertRaises(pestle.Error):
                await api.spawn(handle_batch())
            self.assertEqual(client.stats().retried, 2)

        self.check(test)

    def test_a_retried_handler_does_not_fail_the_next_one(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            async def handle(delivery: Any) -> object:
                if not delivery.offset:
                    return await call(client.submit, "forbidden", "x")
                await call(client.submit, "t", "x")
                return await call(client.flush)

            api.consume(client, handle)
            await until(lambda: len(model.commands) == 3)
            self.assertEqual(model.commands, ["RDY 1", "REQ 1s", "FIN"])

        self.check(test)

    def test_a_stuck_handler_leaves_credit_for_other_partitions(self) -> None:
        async def test(api: Api, model: Model, client: Any) -> None:
            async def handle(delivery: Any) -> None:
                while not delivery.partition and not released:
                    await api.sleep(0.1)

            released, second = False, model.inputs.pop()
            model.ordered = model.redelivers = True
            api.consume(client, handle, concurrency=2)
            await until(lambda: client.stats().received)
            model.peers[0].fault = "hang up"
            await until(lambda: client.stats().received == 2)  # This copy waits for the first handler.
            model.inputs.append(second)
            await asyncio.sleep(LEASE)
            delivered, released = len(second.attempts), True
            self.assertEqual(delivered, 1)

        self.check(test)
