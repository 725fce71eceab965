"""A delivered message and the ways to answer it."""

import asyncio
import copy
from typing import Self

from . import _handling
from . import _wire as wire
from ._errors import Error, LeaseLost, Postpone, Reject, log
from ._lease import Lease, Leases, LeaseState

_PARTITION_DIGITS = 5  # the length of the part of an ID that the messages of a partition share


class Delivery(wire.Message):
    """A message that is leased to this client until it is answered.

    "async with delivery:" finishes the message at the end of the block, and obeys Reject and
    Postpone. After any other exception it retries the message, and lets the exception pass.
    A finish or a rejection waits for the block's submits, and becomes a retry if one has failed unseen.
    """

    def __init__(self, leases: Leases, cluster: str, frame: bytes) -> None:
        connection = leases.connection
        fields, ordered = wire.parse_message(frame, connection.address)
        super().__init__(*fields)
        self._lease = Lease(leases, self)
        self._lane: tuple[str, str] | None = None  # the handlers of one lane must not overlap
        if ordered:
            self._lane = cluster, self.id[:_PARTITION_DIGITS]

    @property
    def lost(self) -> bool:
        """Whether the lease is known to have ended without an answer, for example with its connection.

        Once this was true, the end of a handler or block finishes nothing. Call finish() if the work is done.
        """
        is_lost = self._lease.state == "lost"
        if is_lost:
            self._lease.loss_seen = True
        return is_lost

    async def finish(self) -> None:
        """Report success. It does not wait for the broker, and a failover can still repeat the message.

        In a handler or block, it first waits for that code's submits. After a failure that the code
        has not looked at, it retries the message and raises that failure.
        """
        self._lease.connection.shared.check_caller()
        if failure := await self._retry_if_output_is_missing():
            raise failure
        if not self._lease.finish():
            self._check_lease()
        await self._share_loop()

    async def retry(self, delay: float | None = None) -> None:
        """Report a failure. The channel's policy, if it has one, chooses the delay."""
        self._decline().retry(delay)
        await self._share_loop()

    async def postpone(self, delay: float) -> None:
        """Get the message again after a delay, without counting a failure."""
        await self._confirm("postponed", f"POSTPONE {self._lease.id} {wire.milliseconds('delay', delay)}\n".encode())

    async def reject(self, reason: str = "") -> None:
        """Make the message a dead letter. Without a dead-letter topic, it raises Error and keeps the lease.

        It first waits for the submits of a handler or block, as finish() does.
        """
        command = wire.encode_reject(self._lease.id, reason)
        self._lease.connection.shared.check_caller()
        if failure := await self._retry_if_output_is_missing():
            raise failure
        await self._confirm("rejected", command)

    async def _retry_if_output_is_missing(self, ended: bool = False) -> Error | None:
        """Wait for the handler's publishes. After a failure that it has not looked at, retry and return that."""
        lease = self._lease
        if not lease.blocks or (lease.state != "handling" and not lease.may_finish):
            return None
        blocks = lease.blocks[-1:] if ended else lease.blocks.copy()
        if blocks[0].may_have_new_task():
            await blocks[0].let_tasks_run()  # A publish that was just passed to create_task() has yet to start.
        if ended:
            blocks[0].note_wait()
        for block in blocks:
            failure = None if block.outputs.is_empty else await block.outputs.find_unseen_failure(block.let_tasks_run)
            block.outputs.closed |= ended
            if failure:
                log.error("retrying message %s, because a publish of its handler has failed: %s", self.id, failure)
                lease.may_finish = False
                lease.retry()
                return copy.copy(failure)
        return None

    async def extend(self) -> None:
        """Restart the message timeout. The client does this by itself, unless auto_extend is off."""
        self._check_lease().expire_if_due()
        self._check_lease().extend()
        await self._share_loop()

    def _check_lease(self) -> Lease:
        lease = self._lease
        lease.connection.shared.check_caller()
        if self.lost:
            raise LeaseLost(f"message {lease.id} will be delivered again: {lease.reason}", "LEASE_LOST")
        if lease.state != "handling":
            raise ValueError(f"message {lease.id} has been answered already")
        return lease

    def _decline(self) -> Lease:
        """Like _check_lease(), for an answer that a late finish must not replace."""
        self._lease.may_finish = False
        return self._check_lease()

    async def _confirm(self, answer: LeaseState, command: bytes) -> None:
        refusal = await self._decline().confirm(answer, command)
        if self.lost:
            self._check_lease()
        if refusal:
            raise refusal

    async def _share_loop(self) -> None:
        if self._lease.table.turn.is_over(self._lease.connection.loop):
            await asyncio.sleep(0)

    async def __aenter__(self) -> Self:
        self._lease.connection.shared.check_caller()
        self._enter()
        return self

    async def __aexit__(self, kind: object, raised: BaseException | None, traceback: object) -> bool:
        self._leave()
        task = asyncio.current_task() if isinstance(raised, asyncio.CancelledError) else None
        obeyed = await self._settle(raised, interrupted=bool(task and task.cancelling()))
        if not isinstance(raised, GeneratorExit):
            await self._share_loop()
        return obeyed

    def _enter(self) -> None:
        """Start a handler. The same task or thread must call _leave(), and then have _settle() called."""
        self._lease.blocks.append(_handling.Handling(self._lease.table.handlers, self.headers, self._lease.handed_over))

    def _leave(self) -> None:
        _handling.current.set(self._lease.blocks[-1].outer)

    async def _settle(self, raised: BaseException | None, interrupted: bool = False) -> bool:
        """Answer according to a handler's exception, and report whether that exception is dealt with."""
        lease = self._lease
        block = lease.blocks[-1]
        block.note_return()
        while isinstance(raised, BaseExceptionGroup) and len(raised.exceptions) == 1:  # as from a TaskGroup
            raised = raised.exceptions[0]
        if raised is not None:
            lease.may_finish = False
        try:
            leaves_channel = raised is None or isinstance(raised, Reject)
            if leaves_channel and block.may_have_outputs() and not await self._await_outputs():
                return raised is not None
            if raised is None:
                if not self._may_have_given_up():
                    lease.finish()
            elif isinstance(raised, Reject | Postpone):
                await self._obey(raised)
                return True
            elif interrupted or isinstance(raised, KeyboardInterrupt | GeneratorExit):
                lease.give_back("its handler was interrupted")
            else:
                lease.retry()
            return False
        finally:
            lease.blocks.pop().end()

    async def _await_outputs(self) -> bool:
        """Report whether the ended handler's publishes allow its message to leave the channel."""
        try:
            return not await self._retry_if_output_is_missing(ended=True)
        except asyncio.CancelledError:
            self._lease.may_finish = False
            self._lease.give_back("its handler was interrupted")
            raise

    def _may_have_given_up(self) -> bool:
        """Report whether the handler has learnt of a loss, from the delivery or by being cancelled."""
        if self._lease.state != "lost":
            return False
        task = asyncio.current_task()
        return self._lease.loss_seen or bool(task and task.cancelling())

    async def _obey(self, raised: Reject | Postpone) -> None:
        try:
            await (self.reject(str(raised)) if isinstance(raised, Reject) else self.postpone(raised.delay))
        except Exception as error:  # noqa: BLE001 - The exception may hold any value.
            if self._lease.state == "handling":
                log.error("retrying message %s, because %r was refused: %s", self.id, raised, error)
                self._lease.retry(raised.delay if isinstance(raised, Postpone) and isinstance(error, Error) else None)
