"""A client for Pestle's broker, for asyncio. pestle.sync has the same API for blocking code.

    async with pestle.connect(["mq1:4150", "mq2:4150", "mq3:4150"]) as client:
        await client.publish("orders", body, key="customer-7", idempotency_key=order_id)
        await client.channel("orders", "billing").consume(bill, concurrency=8)

All durations are in seconds. The guide is client/python/README.md.
"""

from . import sync
from ._batch import Batch
from ._client import Channel, Client, connect
from ._delivery import Delivery
from ._errors import Error, LeaseLost, NotStored, OutcomeUnknown, Postpone, Reject
from ._options import ChannelOptions, Options, PublishOptions, State
from ._shared import Stats
from ._subscription import Subscription
from ._version import __version__
from ._wire import Message, Receipt

__all__ = [
    "Batch",
    "Channel",
    "ChannelOptions",
    "Client",
    "Delivery",
    "Error",
    "LeaseLost",
    "Message",
    "NotStored",
    "Options",
    "OutcomeUnknown",
    "Postpone",
    "PublishOptions",
    "Receipt",
    "Reject",
    "State",
    "Stats",
    "Subscription",
    "__version__",
    "connect",
    "sync",
]
