"""The parts without I/O. FUZZ_ROUNDS sets the number of inputs that the parsers get, and their seed."""

import ast
import contextlib
import graphlib
import os
import random
import unittest
from pathlib import Path
from typing import Any

import pestle
from build_backend import python_version
from pestle import _wire as wire
from pestle._errors import look_up, parse_error
from pestle._link import backoff
from pestle._options import parse_nodes

ORIGIN = (0).to_bytes(4) + (7).to_bytes(8) + b"\0"
MESSAGE = bytes(8) + b"\x00\x020000100000000007" + ORIGIN + b'\x04\x00\x15{"##key":"k","a":"b"}body'
RECEIPT = b'OK {"id":"0000100000000007","partition":0,"offset":7,"duplicate":false}'


def frame(kind: int, payload: bytes) -> bytes:
    return (len(payload) + 4).to_bytes(4) + kind.to_bytes(4) + payload


class WireTest(unittest.TestCase):
    def test_frames_survive_any_split(self) -> None:
        frames = [(wire.MESSAGE, MESSAGE), (wire.RESPONSE, b""), (wire.ERROR, b"E_INVALID")]
        stream = b"".join(frame(*each) for each in frames)
        for at in range(len(stream)):
            reader = wire.FrameReader()
            self.assertEqual([*reader.feed(stream[:at]), *reader.feed(stream[at:])], frames)

    def test_parsers_raise_only_value_error(self) -> None:
        rounds = int(os.environ.get("FUZZ_ROUNDS", "3000"))
        draw = random.Random(rounds)
        seeds = [MESSAGE, RECEIPT, frame(wire.MESSAGE, MESSAGE), b"E_PUB_FAILED TOPIC_FULL x", b"a:1,[::1]:2", b"1h.5s"]
        for _ in range(rounds):
            mutated = bytearray(draw.choice(seeds))
            for _ in range(draw.randint(1, 4)):
                at = draw.randint(0, len(mutated))
                pieces = [b"", draw.randbytes(1), b"null", b"[" * 2000, draw.choice(seeds)[at:]]
                mutated[at : at + draw.choice([0, 1, 1, 4, 99])] = draw.choice(pieces)
            data = bytes(mutated)
            self.assertGreaterEqual(wire.parse_duration(data.decode(errors="replace")) or 0, 0)
            self.assertIn(parse_error(data).code, data.decode(errors="replace"))
            with contextlib.suppress(ValueError):
                self.assertTrue(data.endswith(wire.parse_message(data, "")[0][1]))
            with contextlib.suppress(ValueError):
                self.assertTrue(data.startswith(b"".join(frame(*each) for each in wire.FrameReader().feed(data))))
            with contextlib.suppress(ValueError):
                wire.parse_receipt(data)
            with contextlib.suppress(ValueError):
                parse_nodes(data.decode())

    def test_the_cause_decides_the_outcome(self) -> None:
        for text, code, unknown in [
            (b"E_PUB_FAILED TOPIC_FULL x", "TOPIC_FULL", False),
            (b"E_PUB_FAILED QUORUM_LOST x", "QUORUM_LOST", True),
            (b"E_PUB_FAILED INVALID_ANYTHING", "INVALID_ANYTHING", False),
            (b"E_PUB_FAILED A_LATER_CAUSE", "E_PUB_FAILED", True),
            (b"E_LATER TOPIC_FULL", "E_LATER", True),
        ]:
            self.assertEqual((parse_error(text).code, look_up(code).unknown), (code, unknown))

    def test_invalid_publishes_are_not_encoded(self) -> None:
        cases: list[tuple[dict[str, Any], str]] = [
            ({"topic": "t\n"}, "topic name"),
            ({"body": b""}, "at least one byte"),
            ({"body": {"a": 1}}, "bytes or str, not dict"),
            ({"key": "é" * 513}, "key must have 0 to 1024 bytes"),
            ({"idempotency_key": 7}, "must be a str, not int"),
            ({"idempotency_key": ""}, "1 to 255"),
            ({"headers": {"##key": "k"}}, "reserved"),
            ({"headers": {"a:b": ""}}, "colon"),
            ({"headers": {str(n): "" for n in range(65)}}, "number of headers"),
            ({"headers": {"a": "x" * 8192}}, "size of all headers"),
            ({"delay": float("nan")}, "delay must be"),
            ({"headers": {"##ttl": "soon"}}, "such as 30s"),
            ({"ttl": 0}, "ttl must be"),
            ({"partition": -1}, "partition must be"),
        ]
        for arguments, want in cases:
            with self.assertRaisesRegex((ValueError, TypeError), want):
                size = len(wire.encode_body(arguments.pop("body", "x")))
                wire.encode_publish(**{"topic": "t", "body_size": size, "headers": {}, **arguments})

    def test_invalid_addresses_are_refused(self) -> None:
        for nodes in ("", "mq1", "http://mq1:4150", "mq1:65536", ()):
            with self.assertRaisesRegex(ValueError, "such as mq1:4150"):
                pestle.Client(nodes)

    def test_backoff_doubles_up_to_its_limit(self) -> None:
        for failures, longest in [(1, 0.5), (2, 1), (6, 16), (7, 30), (9999, 30)]:
            self.assertTrue(0.8 * longest <= backoff(0.5, 30, failures) <= longest)

    def test_no_modules_import_each_other(self) -> None:
        imports: graphlib.TopologicalSorter[str] = graphlib.TopologicalSorter()
        for path in Path(pestle.__file__).parent.glob("*.py"):
            for node in ast.walk(ast.parse(path.read_bytes())):
                if isinstance(node, ast.ImportFrom) and node.level:
                    imports.add(path.stem, *(node.module or alias.name for alias in node.names))
        self.assertEqual([*imports.static_order()][-1], "__init__")

    def test_versions_of_releases(self) -> None:
        releases = ["1.2.3", "1.2.3-rc.1", "1.2.3-dev", "1.2.3-mine"]
        self.assertEqual([*map(python_version, releases)], ["1.2.3", "1.2.3rc1", "1.2.3.dev0", "1.2.3.dev0+mine"])
