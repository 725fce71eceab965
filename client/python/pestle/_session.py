"""A connection that has subscribed to a channel: its credit, pulls and clean end."""

import asyncio
import contextlib
from collections.abc import Callable

from . import _wire as wire
from ._connection import Connection
from ._delivery import Delivery
from ._errors import Error, parse_error
from ._handling import Handlers
from ._lease import Leases
from ._options import ChannelConfig
from ._shared import Shared

_REFUSED_ANSWERS = (b"E_FIN_FAILED", b"E_REQ_FAILED", b"E_TOUCH_FAILED", b"E_REJECT_FAILED", b"E_POSTPONE_FAILED")


class Session(Connection):
    """It passes messages to deliver() as far as set_credit() allows. Without deliver(), they must be pulled."""

    def __init__(
        self,
        shared: Shared,
        channel: ChannelConfig,
        client_id: str,
        handlers: Handlers,
        deliver: Callable[[Delivery], None] | None,
        cluster: str,
        address: str,
    ) -> None:
        super().__init__(shared, address)
        self.client_id, self.cluster, self._channel = client_id, cluster, channel
        self.leases = Leases(self, handlers, channel.auto_extend)
        self.leases.pulls = deliver is None
        self._credit = 0
        self._spare: list[Delivery] = []  # pulled, but kept for a later fetch because of a suspect
        self._pulled: list[Delivery] = []
        self._deliver = deliver or self._pulled.append
        self._pull: asyncio.Future[list[Delivery] | Error] | None = None

    async def shake_hands(self, **identity: int) -> None:
        channel = self._channel
        if channel.message_timeout:
            identity["msg_timeout"] = wire.milliseconds("message_timeout", channel.message_timeout)
        if channel.max_in_flight_bytes:
            identity["max_in_flight_bytes"] = channel.max_in_flight_bytes
        await super().shake_hands(**identity)
        await self.call(f"SUB {channel.topic} {channel.name}\n".encode())
        self.leases.start()

    def set_credit(self, count: int) -> None:
        if (count := min(count, self.limits["max_rdy_count"])) != self._credit and not self.leases.closing:
            self._credit, self.leases.wanted = count, count > 0
            self.send(b"RDY %d\n" % count)

    async def pull(self, count: int, wait_ms: int) -> list[Delivery] | Error:
        """Ask for messages once, and hand them over."""
        if self._pull:  # It was cancelled, and the node has yet to confirm its end.
            await asyncio.shield(self._pull)
        if self.error:
            return self.error
        if batch := self._take_batch(count):
            return batch
        pull = self._pull = self.loop.create_future()
        self.send(b"PULL %d %d\n" % (min(count, self.limits["max_rdy_count"]), wait_ms))
        try:
            result: list[Delivery] | Error = await asyncio.shield(pull)
        except asyncio.CancelledError:
            self.send(b"PULL 0\n")
            pull.add_done_callback(self._discard_pull)
            raise
        if isinstance(result, Error):
            return result
        self._spare += result
        return self.error or self._take_batch(count)

    def _take_batch(self, count: int) -> list[Delivery]:
        """Hand over pulled messages in their order. A suspect is a batch of its own, so its failure counts."""
        batch: list[Delivery] = []
        used = 0
        for delivery in self._spare:
            is_suspect = delivery.id in self.leases.suspects
            if len(batch) == count or (batch and is_suspect):
                break
            used += 1
            if delivery._lease.hand_over():
                batch.append(delivery)
                if is_suspect:
                    break
        del self._spare[:used]
        for delivery in batch:
            delivery._lease.alone = len(batch) == 1
        return batch

    def _discard_pull(self, pull: asyncio.Future[list[Delivery] | Error]) -> None:
        if not isinstance(result := pull.result(), Error):
            for delivery in result:
                delivery._lease.give_back()

    def _end_pull(self, error: Error | None = None) -> None:
        if self._pull:
            self._pull.set_result(error or self._pulled.copy())
        self._pull = None
        self._pulled.clear()

    def handle_frame(self, kind: int, frame: bytes) -> None:
        if kind == wire.MESSAGE:
            delivery = Delivery(self.leases, self.cluster, frame)
            if self.leases.closing:
                delivery._lease.give_back()
            else:
                self._deliver(delivery)
        elif frame.startswith(b"PULL_END"):
            self._end_pull()
        elif frame.startswith(b"E_PULL_FAILED"):
            self._end_pull(parse_error(frame))
        elif frame.startswith(_REFUSED_ANSWERS):
            self.leases.handle_refusal(frame)
        else:
            super().handle_frame(kind, frame)

    def stop_deliveries(self) -> None:
        """Ask for no more messages, and give back those that the application has not seen."""
        self.leases.closing = True
        self.request(b"CLS\n", lambda _: None)
        for lease in list(self.leases.held.values()):
            if lease.state == "waiting":
                lease.give_back()

    def give_back_all(self) -> None:
        for lease in list(self.leases.held.values()):
            lease.give_back()

    async def confirm_answers(self) -> None:
        with contextlib.suppress(Error):  # The node takes back the messages of a broken connection.
            await self.call(b"PING\n")  # Messages that crossed the CLS are given back before its response.
            await self.call(b"PING\n")

    def abort(self, error: Error | None = None) -> None:
        super().abort(error)
        self._end_pull(self.error)
        for lease in list(self.leases.held.values()):
            lease.lose(str(self.error))
