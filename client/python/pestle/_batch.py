"""A group of submits that is waited for together, and knows exactly which failures are its own."""

import asyncio
from collections.abc import Mapping
from typing import Self, Unpack

from ._options import PublishOptions
from ._publisher import Publisher
from ._tally import Tally
from ._wire import Receipt


class Batch:
    """Submits whose failures wait() raises, and flush() does not, from Client.batch(). Any task may use it.

    It is not atomic: each message is sent at once, and succeeds or fails by itself.
    "async with batch:" calls wait() at the end of the block, unless the block raises.
    """

    def __init__(self, publisher: Publisher) -> None:
        self._publisher, self._tally = publisher, Tally()

    async def submit(
        self,
        topic: str,
        body: bytes | str,
        *,
        headers: Mapping[str, str] | None = None,
        timeout: float | None = None,
        **options: Unpack[PublishOptions],
    ) -> asyncio.Future[Receipt]:
        """Like Client.submit(). The batch also fails if this call raises an error, or if the future is cancelled."""
        with self._tally.note_exception():
            publish = self._publisher.start(topic, body, headers, timeout, options, tally=self._tally)
        return await self._publisher.wait_for_room(publish)

    async def wait(self) -> None:
        """Wait until every submit has an outcome, including those that are added meanwhile.

        Unless all are stored, it raises the first OutcomeUnknown, or else the first NotStored. A batch
        stays failed, so retry with a new one. Cancelling this call cancels no publish.
        """
        await asyncio.sleep(0)  # A submit that was just passed to create_task() has yet to start.
        await self._publisher.wait_for_batch(self._tally)
        self._tally.check()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
        if raised is None:
            await self.wait()
