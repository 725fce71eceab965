"""A JetStream pull consumer. With VERSION=buggy it keeps nats.py's default of 60 attempts to reconnect."""

import asyncio
import json
import os

import nats


def store(body):
    try:
        order = json.loads(body)["id"]
    except (ValueError, KeyError, TypeError) as error:
        print("dropping a malformed order:", repr(error), flush=True)
        return
    with open(os.environ["EFFECTS"], "a") as effects:
        print(order, file=effects)


async def main():
    options = {"max_reconnect_attempts": -1} if os.environ["VERSION"] == "fixed" else {}
    connection = await nats.connect(os.environ["NATS_URL"], **options)
    orders = await connection.jetstream().pull_subscribe_bind("billing", stream="orders")
    while True:
        try:
            for message in await orders.fetch(1, timeout=2):
                store(message.data)
                await message.ack()
        except TimeoutError:
            pass
        except nats.errors.Error as error:
            print("trying again after", repr(error), flush=True)
            await asyncio.sleep(1)


asyncio.run(main())
