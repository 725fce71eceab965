"""pynsq against a three-node cluster. .ci/stock-clients starts it and sets NODES and CA_FILE."""

import asyncio
import json
import logging
import os
import unittest
import urllib.request

import nsq

NODES = os.environ["NODES"].split(",")  # HTTP addresses
PATIENCE = 120  # seconds


def get(node, path):
    with urllib.request.urlopen(f"http://{node}{path}", timeout=PATIENCE) as response:
        return json.load(response)


def channels(topic):
    """Returns each node's statistics of the topic's channel."""
    found = [get(node, f"/stats?format=json&topic={topic}&channel=c")["topics"] for node in NODES]
    return [topics[0]["channels"][0] for topics in found if topics]


class Pynsq(unittest.IsolatedAsyncioTestCase):
    async def until(self, what, condition):
        deadline = asyncio.get_running_loop().time() + PATIENCE
        while not condition():
            self.assertLess(asyncio.get_running_loop().time(), deadline, f"timed out waiting until {what}")
            await asyncio.sleep(0.02)

    async def exercise(self, topic, tls=False, **options):
        logging.disable(logging.NOTSET)
        if tls:
            options.update(tls_v1=True, tls_options={"ca_certs": os.environ["CA_FILE"]})
        nodes = get(NODES[0], "/nodes")["producers"]
        writer = nsq.Writer([f"{n['broadcast_address']}:{n['tcp_port']}" for n in nodes], **options)
        await self.until("the writer has three connections", lambda: len(writer.conns) == 3)
        responses = []

        def record(_, response):
            responses.append(response)

        batch = [b"batch %d\n" % i * 100 for i in range(20)]
        writer.pub(topic, b"requeue", record)
        writer.mpub(topic, batch, record)
        writer.dpub(topic, 100, b"deferred", record)
        await self.until("the publishes are answered", lambda: len(responses) == 3)
        self.assertEqual(responses, [b"OK"] * 3)

        finished = {}

        def handle(message):
            if message.body == b"requeue" and message.attempts == 1:
                message.touch()
                message.requeue(delay=0, backoff=False)
            else:
                finished[message.body] = message.attempts
            return True

        reader = nsq.Reader(
            topic, "c", handle, lookupd_http_addresses=NODES, lookupd_poll_interval=1, max_in_flight=9, **options
        )
        self.addCleanup(reader.close)
        self.addCleanup(logging.disable)  # pynsq logs an error for each connection that it closes itself
        await self.until("the reader has found three nodes", lambda: [c["client_count"] for c in channels(topic)] == [1] * 3)
        await self.until("all messages have arrived", lambda: len(finished) == len(batch) + 2)
        self.assertEqual(set(finished), {b"requeue", b"deferred", *batch})
        self.assertGreaterEqual(finished[b"requeue"], 2)
        await self.until(
            "every node knows that the messages are finished",
            lambda: all(c["depth"] + c["in_flight_count"] + c["deferred_count"] == 0 for c in channels(topic)),
        )
        for channel in channels(topic):
            client = channel["clients"][0]
            self.assertEqual(
                (client["tls"], client["deflate"], client["snappy"]),
                (tls, "deflate" in options, "snappy" in options),
            )

    async def test_plain(self):
        await self.exercise("pynsq_plain")

    async def test_tls(self):
        await self.exercise("pynsq_tls", tls=True)

    async def test_tls_and_deflate(self):
        await self.exercise("pynsq_deflate", tls=True, deflate=True)

    async def test_tls_and_snappy(self):
        await self.exercise("pynsq_snappy", tls=True, snappy=True)


if __name__ == "__main__":
    unittest.main(verbosity=2, warnings="ignore")
