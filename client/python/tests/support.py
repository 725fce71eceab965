"""Real brokers for the tests, and a base class that bounds each test's time."""

import asyncio
import faulthandler
import json
import os
import random
import subprocess
import tempfile
import time
import unittest
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

PROGRAM = os.environ.get("PESTLE", "pestle")
PATIENCE = 120  # seconds; it only keeps a failing test from hanging


class TestCase(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self) -> None:
        faulthandler.dump_traceback_later(PATIENCE, exit=True)
        self.addCleanup(faulthandler.cancel_dump_traceback_later)
        unhandled: list[object] = []
        asyncio.get_running_loop().set_debug(False)
        asyncio.get_running_loop().set_exception_handler(lambda _, context: unhandled.append(context))
        self.addCleanup(self.assertEqual, unhandled, [])


def read_table(name: str) -> list[Any]:
    """Return the cases of a table that the Go client's tests read too."""
    return list(json.loads((Path(__file__).parents[2] / "testdata" / f"{name}.json").read_bytes()))


async def until(condition: Callable[[], object]) -> None:
    while not condition():
        await asyncio.sleep(0.01)


class Cluster:
    """Each cluster has a loopback address of its own, so its ports are free. That needs Linux."""

    def __init__(self) -> None:
        self.host = "127." + ".".join(str(random.randrange(1, 255)) for _ in range(3))
        self._directory = tempfile.TemporaryDirectory()
        self.path = Path(self._directory.name)
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.nodes: list[str] = []

    def start(self, size: int, *flags: str) -> None:
        numbers = range(1, size + 1)
        peers = ",".join(f"{n}={self.host}:24{n}60" for n in numbers)
        for n in numbers:
            data, address = self.path / str(n), f"{self.host}:24{n}50"
            data.mkdir()
            command = ["setpriv", "--pdeathsig=KILL", PROGRAM, "broker", f"--data-path={data}"]
            command += [f"--node-id={n}", f"--cluster={peers}", f"--broadcast-address={self.host}"]
            command += [f"--tcp-address={address}", f"--http-address={self.host}:24{n}51", *flags]
            with (self.path / "log").open("a") as log:
                self.processes[address] = subprocess.Popen(command, stdout=log, stderr=log)
            self.nodes.append(address)
        for n in numbers:
            self.call("GET /healthz", node=n)

    def call(self, request: str, body: object = None, node: int = 1) -> Any:
        """Repeat an HTTP request until it succeeds, and return its JSON, if it has any."""
        method, target = request.split()
        data = None if body is None else json.dumps(body).encode()
        prepared = urllib.request.Request(f"http://{self.host}:24{node}51{target}", data, method=method)
        deadline = time.monotonic() + PATIENCE / 2
        while True:
            try:
                with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(prepared) as response:
                    return json.load(response) if "json" in response.headers["Content-Type"] else None
            except OSError as error:
                if time.monotonic() > deadline or self.processes[self.nodes[node - 1]].poll():
                    error.add_note(f"{request} failed. The brokers' log:\n{(self.path / 'log').read_text()}")
                    raise
                time.sleep(0.05)

    def stop(self) -> None:
        for process in self.processes.values():
            process.kill()
            process.wait()
        self._directory.cleanup()
