"""The options of clients, publishes and channels, with their defaults and checks."""

import enum
import math
import re
import ssl
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TypedDict

Nodes = str | Sequence[str] | Mapping[str, str | Sequence[str]]
"""The TCP addresses of one cluster, or those of several clusters by name."""


class State(enum.Enum):
    """The state of one connection. Only FATAL does not lead back to CONNECTING by itself."""

    CONNECTING = enum.auto()
    READY = enum.auto()
    DISCONNECTED = enum.auto()
    BACKOFF = enum.auto()
    FATAL = enum.auto()


class Options(TypedDict, total=False):
    """The keyword arguments of connect() and Client()."""

    token: str | None
    tls: ssl.SSLContext | None
    client_id: str
    timeout: float
    connect_timeout: float
    heartbeat: float
    max_backoff: float
    shutdown_timeout: float
    max_pending: int
    max_pending_bytes: int
    inject: Callable[[dict[str, str]], object] | None
    on_state: Callable[[State, str], object] | None


class PublishOptions(TypedDict, total=False):
    """The keyword arguments of publish() and submit(), apart from headers and timeout."""

    key: str | None
    idempotency_key: str | None
    partition: int | None
    delay: float
    ttl: float | None


class ChannelOptions(TypedDict, total=False):
    """The keyword arguments of Client.channel()."""

    message_timeout: float | None
    auto_extend: bool
    max_in_flight_bytes: int | None


@dataclass(frozen=True)
class Config:
    token: str | None = field(default=None, repr=False)
    tls: ssl.SSLContext | None = None
    client_id: str = ""
    timeout: float = 30
    connect_timeout: float = 3
    heartbeat: float = 5
    max_backoff: float = 30
    shutdown_timeout: float = 30
    max_pending: int = 1024
    max_pending_bytes: int = 32 << 20
    inject: Callable[[dict[str, str]], object] | None = None
    on_state: Callable[[State, str], object] | None = None

    def __post_init__(self) -> None:
        for name in ("timeout", "connect_timeout", "max_backoff", "shutdown_timeout"):
            check_range(name, getattr(self, name), 0.001)
        for name in ("heartbeat", "max_pending", "max_pending_bytes"):
            check_range(name, getattr(self, name), 1)
        if not isinstance(self.tls, ssl.SSLContext | None):
            raise TypeError("tls must be an ssl.SSLContext, such as ssl.create_default_context()")


@dataclass(frozen=True)
class ChannelConfig:
    topic: str
    name: str
    message_timeout: float | None = None
    auto_extend: bool = True
    max_in_flight_bytes: int | None = None

    def __post_init__(self) -> None:
        check_name("topic", self.topic)
        check_name("channel", self.name)
        for name in ("message_timeout", "max_in_flight_bytes"):
            if (value := getattr(self, name)) is not None:
                check_range(name, value, 1)


_NAME = re.compile(r"[.a-zA-Z0-9_-]+(#ephemeral)?")
_ADDRESS = re.compile(r"(?:\[([\w:.%]+)\]|([\w.-]+)):([0-9]{1,5})")


def check_name(kind: str, name: str) -> None:
    if len(name) > 64 or not _NAME.fullmatch(name):
        raise ValueError(f"the {kind} name {name!r} must have 1 to 64 letters, digits, dots, hyphens or underscores")


def clean_token(token: str | None) -> str:
    """Return a token without the line break with which a file ends."""
    if not isinstance(token, str | None):
        raise TypeError(f"the token must be a str, not {type(token).__name__}")
    return (token or "").rstrip("\r\n")


def check_range(name: str, value: float, least: float, most: float = math.inf) -> None:
    if not least <= value <= most:
        wanted = f"at least {least}" if most == math.inf else f"from {least} to {most}"
        raise ValueError(f"{name} must be {wanted}, not {value}")


def split_address(address: str) -> tuple[str, int]:
    match = _ADDRESS.fullmatch(address)
    if not match or not 0 < int(match[3]) < 1 << 16:
        raise ValueError(f"{address!r} must be a node's TCP address, such as mq1:4150 or [::1]:4150")
    return match[1] or match[2], int(match[3])


def parse_nodes(nodes: Nodes) -> dict[str, list[str]]:
    """Return the addresses of each cluster. A string may have several, separated by commas."""
    clusters = {}
    for name, given in (nodes if isinstance(nodes, Mapping) else {"": nodes}).items():
        addresses = given.split(",") if isinstance(given, str) else given
        clusters[name] = list(dict.fromkeys(address.strip() for address in addresses))
        for address in clusters[name]:
            split_address(address)
    if not clusters or not all(clusters.values()):
        raise ValueError("give at least one address for each cluster, such as mq1:4150")
    return clusters
