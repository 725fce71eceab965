"""The wire format of docs/broker/protocol.md. This module does no I/O, and raises ValueError for bad input."""

import json
import math
import re
import struct
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any, NamedTuple

from . import _codes as limits
from ._options import check_name, check_range

RESPONSE, ERROR, MESSAGE = range(3)  # the types of frames

_FRAME = struct.Struct(">II")  # size, type
_MESSAGE = struct.Struct(">qH16siQBB")  # timestamp, attempts, ID, partition, offset, flags, extension version
_ORDERED = 1
_PUB_EXT = struct.Struct(">IH")  # size of the rest, size of the JSON object
_NO_EXTENSION, _JSON_EXTENSION = 0, 4
_BAD_HEADER_NAME = re.compile(r"^##(key|idempotency_key|delay_ms|age_ms)$|[:\x00-\x1f\x7f-\x9f]")
_UNITS = {"ns": 1e-9, "us": 1e-6, "µs": 1e-6, "ms": 1e-3, "s": 1, "m": 60, "h": 3600, "d": 86400}
_DURATION_PART = re.compile(rf"([0-9]+(?:\.[0-9]*)?|\.[0-9]+)({'|'.join(_UNITS)})")
_DURATION = re.compile(f"(?:{_DURATION_PART.pattern})+")
_encode_json = json.JSONEncoder(ensure_ascii=False, separators=(",", ":")).encode
_decode_json = json.JSONDecoder().raw_decode

# This header repeats ##ttl in a delivery. It tells a publish that the TTL is that of another message,
# however the headers were copied. The Go client uses the same name.
_DELIVERED_TTL = "##delivered_ttl"


class Receipt(NamedTuple):
    """The proof that a message is on the disks of a majority."""

    id: str
    partition: int
    offset: int
    duplicate: bool
    """The idempotency key was known, and the other fields describe the earlier publish."""


@dataclass(eq=False)
class Message:
    """The contents of a delivery."""

    id: str
    body: bytes
    key: str | None
    headers: dict[str, str]
    attempts: int
    """The number of deliveries so far, from 1, up to the policy's max_reported_attempts."""
    timestamp: float
    """The time of the publish, in seconds since the Unix epoch."""
    address: str
    """The node that delivered the message."""
    partition: int | None = None
    """None if the broker does not say, and likewise for the offset."""
    offset: int | None = None
    ttl: float | None = None
    """The time to live with which the message was published."""


_Fields = tuple[str, bytes, str | None, dict[str, str], int, float, str, int | None, int | None, float | None]


class FrameReader:
    """Splits a stream into frames."""

    def __init__(self) -> None:
        self.limit = 1 << 20  # bytes of one frame
        self._buffer = bytearray()

    def feed(self, data: bytes | memoryview) -> Iterator[tuple[int, bytes]]:
        buffer = self._buffer
        buffer += data
        while len(buffer) >= _FRAME.size:
            size, kind = _FRAME.unpack_from(buffer)
            if kind > MESSAGE or not 4 <= size <= self.limit:
                raise ValueError(f"{bytes(buffer[:8])!r} starts no frame; is this the broker's TCP port?")
            if len(buffer) < 4 + size:
                return
            payload = bytes(buffer[_FRAME.size : 4 + size])
            del buffer[: 4 + size]
            yield kind, payload


def parse_object(data: bytes) -> dict[str, Any]:
    try:
        value, _ = _decode_json(data.decode(errors="replace"))
    except ValueError, RecursionError:
        value = None
    if isinstance(value, dict):
        return value
    raise ValueError(f"{data[:80]!r} is not a JSON object")


def parse_receipt(frame: bytes) -> Receipt:
    fields = parse_object(frame.removeprefix(b"OK "))
    try:
        return Receipt(fields["id"], fields["partition"], fields["offset"], fields["duplicate"])
    except KeyError as missing:
        raise ValueError(f"a receipt lacks the field {missing}") from None


def parse_duration(text: object) -> float | None:
    """Return the seconds in a text such as 1h30m, or None if it is not a duration."""
    if not isinstance(text, str) or not _DURATION.fullmatch(text):
        return None
    return sum(float(number) * _UNITS[unit] for number, unit in _DURATION_PART.findall(text))


def parse_message(frame: bytes, address: str) -> tuple[_Fields, bool]:
    """Return the fields of a Message, and whether its channel is known to be ordered."""
    start = _MESSAGE.size
    if len(frame) < start:
        raise ValueError(f"a message has only {len(frame)} bytes")
    timestamp, attempts, message_id, partition, offset, flags, version = _MESSAGE.unpack_from(frame)
    if not message_id.isalnum() or version not in (_NO_EXTENSION, _JSON_EXTENSION):
        raise ValueError(f"a message has the ID {message_id!r} and the extension version {version}")
    headers, key, ttl = {}, None, None
    if version == _JSON_EXTENSION:
        end = start + 2 + int.from_bytes(frame[start : start + 2])
        if end > len(frame):
            raise ValueError("a message ends within its headers")
        headers, start = parse_object(frame[start + 2 : end]), end
        key, ttl = headers.pop("##key", None), parse_duration(headers.get("##ttl"))
        if "##ttl" in headers:
            headers[_DELIVERED_TTL] = headers["##ttl"]
        headers.pop("##delay_ms", None)
    name, number = message_id.decode(), None if partition < 0 else partition
    fields = name, frame[start:], key, headers, attempts, timestamp / 1e9, address, number, offset, ttl
    return fields, bool(flags & _ORDERED)


def with_body(line: str, body: bytes) -> bytes:
    return b"%b\n%b%b" % (line.encode(), len(body).to_bytes(4), body)


def milliseconds(name: str, seconds: float, least: float = 0) -> int:
    """Convert a duration. It rounds up, so that no delay ends early."""
    check_range(name, seconds, least, limits.MAX_DELAY_MS // 1000)
    return math.ceil(seconds * 1000)


def encode_reject(message_id: str, reason: str) -> bytes:
    """Encode a REJECT. A reason that is too long is cut between two characters."""
    shortened = reason.encode(errors="replace")[: limits.MAX_REASON].decode(errors="ignore")
    return with_body(f"REJECT {message_id}", shortened.encode())


def encode_body(body: bytes | str) -> bytes:
    if not isinstance(body, (bytes, str, bytearray)):
        raise TypeError(f"the body must be bytes or str, not {type(body).__name__}; encode it, for example as JSON")
    if not body:
        raise ValueError("the body must have at least one byte")
    return body.encode() if isinstance(body, str) else bytes(body)


def encode_publish(
    topic: str,
    body_size: int,
    headers: Mapping[str, str],
    key: str | None = None,
    idempotency_key: str | None = None,
    partition: int | None = None,
    delay: float = 0,
    ttl: float | None = None,
) -> tuple[bytes, int]:
    """Return the command up to its body, and the size that counts toward the broker's --max-msg-size.

    The broker closes the connection after a malformed command, which would leave the outcome of
    other publishes unknown. Its limits are therefore checked here.
    """
    check_name("topic", topic)
    fields = dict(headers)
    delivered = fields.pop(_DELIVERED_TTL, None)
    if delivered is not None and delivered == fields.get("##ttl"):
        del fields["##ttl"]
    if ttl is not None:
        fields["##ttl"] = f"{milliseconds('ttl', ttl, 0.001)}ms"
    elif "##ttl" in fields:
        milliseconds("the header ##ttl, a duration such as 30s,", parse_duration(fields["##ttl"]) or 0, 0.001)
    if fields:
        _check_headers(fields)
    if key is not None:
        _measure("key", key, 0, limits.MAX_KEY)
        fields["##key"] = key
    if idempotency_key is not None:
        _measure("idempotency_key", idempotency_key, 1, limits.MAX_IDEMPOTENCY_KEY)
        fields["##idempotency_key"] = idempotency_key
    if delay:
        fields["##delay_ms"] = str(milliseconds("delay", delay))
    if partition is not None:
        check_range("partition", partition, 0, (1 << 31) - 1)
        topic += f" {partition:d}"
    elif not fields:
        return b"PUB %b\n%b" % (topic.encode(), body_size.to_bytes(4)), body_size
    extension = _encode_json(fields).encode()
    size = 2 + len(extension) + body_size
    return b"PUB_EXT %b\n%b%b" % (topic.encode(), _PUB_EXT.pack(size, len(extension)), extension), size


def add_age(head: bytes, size: int, age: float) -> tuple[bytes, int]:
    """Change a result of encode_publish() with an idempotency key to that of a retry, age seconds after the first."""
    line, _, block = head.partition(b"\n")
    field = b',"##age_ms":"%d"}' % (int(age * 1000) + 1)
    extension = block[_PUB_EXT.size : -1] + field
    size += len(field) - 1
    return b"%b\n%b%b" % (line, _PUB_EXT.pack(size, len(extension)), extension), size


def _check_headers(headers: Mapping[str, str]) -> None:
    check_range("the number of headers", len(headers), 0, limits.MAX_HEADERS)
    size = 0
    for name, value in headers.items():
        size += _measure("a header name", name, 1, limits.MAX_HEADER_NAME)
        size += _measure(f"header {name}", value, 0, limits.MAX_HEADER_BYTES)
        if _BAD_HEADER_NAME.search(name):
            raise ValueError(f"the header name {name!r} is reserved, or has a colon or a control character")
    check_range("the size of all headers in bytes", size, 0, limits.MAX_HEADER_BYTES)


def _measure(name: str, text: str, least: int, most: int) -> int:
    """Return the size of a text in bytes, after checking its type and size."""
    if not isinstance(text, str):
        raise TypeError(f"{name} must be a str, not {type(text).__name__}")
    size = len(text.encode())
    if not least <= size <= most:
        raise ValueError(f"{name} must have {least} to {most} bytes, not {size}")
    return size
