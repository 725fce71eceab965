"""One connection to one node: its handshake, heartbeats and the order of its responses."""

import asyncio
import json
import socket
import ssl
from collections import deque
from collections.abc import Callable
from typing import cast

from . import _wire as wire
from ._errors import Error, look_up, parse_error
from ._options import split_address
from ._shared import Shared
from ._turn import TURN
from ._version import __version__

CAPABILITIES = ["receipts", "delay", "reject", "postpone", "pull", "ping", "causes", "origin", "auth"]
RETRIES = "retries"  # A node without this capability is accepted too.
DENIALS = ("E_UNAUTHORIZED", "E_AUTH_FIRST", "E_AUTH_FAILED")
_CHECKS_PER_HEARTBEAT = 4
_WRITE_SIZE = 256 << 10
_MAX_FRAME = 1 << 30  # A stored message may exceed the node's present --max-msg-size.


class Connection(asyncio.BufferedProtocol):
    """A connection is used once. After a failure, its owner opens another."""

    def __init__(self, shared: Shared, address: str) -> None:
        self.shared, self.config, self.address = shared, shared.config, address
        self.client_id, self._token = shared.client_id, shared.token
        self.progressed = False  # it has given some publish its outcome
        self.denied = False  # it has ended with one of DENIALS, after which the node reads no command
        self.loop = asyncio.get_running_loop()
        self.error: Error | None = None  # why the connection has ended
        self.ended = asyncio.Event()
        self.limits: dict[str, int] = {}  # from the response to IDENTIFY
        self.checks_retries = False  # the node refuses a retry whose idempotency key it may have forgotten
        self._transport: asyncio.Transport | None = None
        self._input = memoryview(bytearray(1 << 16))
        self._frames = wire.FrameReader()
        self._output: deque[bytes] = deque()
        self._congested = False  # the transport holds enough bytes that the socket has not taken
        self._callbacks: deque[Callable[[bytes | Error], None]] = deque()  # one for each awaited response
        self._silent_checks = self._idle_checks = 0  # since the latest input and output
        self._flush_at = 0.0

    @property
    def has_old_token(self) -> bool:
        return self._token != self.shared.token

    async def open(self) -> None:
        """Connect and complete the handshake, or raise Error."""
        try:
            async with asyncio.timeout(self.config.connect_timeout):
                await self._connect(*split_address(self.address))
                await self.shake_hands()
        except TimeoutError:
            self.abort(Error(f"no response within {self.config.connect_timeout} s", retryable=True))
        except (OSError, ValueError) as error:
            temporary = isinstance(error, ssl.SSLEOFError) or not isinstance(error, ssl.SSLError | ValueError)
            self.abort(Error(str(error) or repr(error), retryable=temporary))
        except BaseException:
            self.abort()
            raise
        if self.error:
            raise self.error
        self._check_silence()

    async def _connect(self, host: str, port: int) -> None:
        try:
            await self.loop.create_connection(lambda: self, host, port)
        except RuntimeError:  # While the interpreter exits, asyncio gets no thread to resolve a name.
            blocking = socket.create_connection((host, port), self.config.connect_timeout)
            await self.loop.create_connection(lambda: self, sock=blocking)

    async def shake_hands(self, **identity: int) -> None:
        config = self.config
        request = {
            "client_id": self.client_id,
            "hostname": socket.gethostname(),
            "user_agent": f"pestle-python/{__version__}",
            "heartbeat_interval": wire.milliseconds("heartbeat", config.heartbeat),
            "tls_v1": config.tls is not None,
            "feature_negotiation": True,
            "extend_support": True,
            "capabilities": [*CAPABILITIES, RETRIES],
            **identity,
        }
        agreed = wire.parse_object(await self.call(wire.with_body("  V2IDENTIFY", json.dumps(request).encode())))
        try:
            complete = set(CAPABILITIES) <= set(agreed["capabilities"])
            self.checks_retries = RETRIES in agreed["capabilities"]
            for name in ("max_msg_size", "max_rdy_count", "msg_timeout", "max_msg_timeout"):
                self.limits[name] = int(agreed[name])
        except KeyError, TypeError:
            complete = False
        if not complete:
            raise Error("this is nsqd or an older release of Pestle; upgrade it, or use an NSQ client")
        if config.tls:
            if not agreed.get("tls_v1"):
                raise Error("the node does not offer TLS; start it with --tls-cert and --tls-key")
            await self._start_tls(config.tls)
        if self._token and agreed.get("auth_required"):
            await self.call(wire.with_body("AUTH", self._token.encode()))
        self._frames.limit = _MAX_FRAME

    async def _start_tls(self, context: ssl.SSLContext) -> None:
        assert self._transport
        self._callbacks.append(lambda _: None)  # The node sends an OK after the TLS handshake.
        host, _ = split_address(self.address)
        self._transport = await self.loop.start_tls(self._transport, self, context, server_hostname=host)
        await self.call(b"PING\n")  # With TLS 1.3, a refused client certificate shows only now.

    def send(self, command: bytes, now: bool = False, body: bytes = b"") -> None:
        """Send a command. Unless now is set, the commands of one turn of the event loop share a system call."""
        first = not self._output
        self._output.append(command)
        if body:
            self._output.append(body)
        if now:
            self.flush()
        elif first:
            self._flush_at = self.loop.time() + TURN
            self.loop.call_soon(self.flush)
        elif self.loop.time() > self._flush_at:  # The application keeps the event loop busy.
            self.flush()

    def flush(self) -> None:
        """Write what the socket takes. The rest waits here, because the transport would make a copy of it."""
        output, transport = self._output, self._transport
        while output and transport and not self.error and not transport.is_closing():
            if self._congested:
                return
            parts, size = [], 0
            while output and size < _WRITE_SIZE:
                parts.append(part := output.popleft())
                size += len(part)
            transport.write(b"".join(parts))
            self._idle_checks = 0
        output.clear()

    def pause_writing(self) -> None:
        self._congested = True

    def resume_writing(self) -> None:
        self._congested = False
        self.loop.call_soon(self.flush)

    def request(self, command: bytes, callback: Callable[[bytes | Error], None], body: bytes = b"") -> None:
        """Send a command that has a response. The callback runs exactly once."""
        if self.error:
            callback(self.error)
            return
        self._callbacks.append(callback)
        self.send(command, now=len(self._callbacks) == 1, body=body)  # A lone request gains nothing from a delay.

    async def call(self, command: bytes) -> bytes:
        future: asyncio.Future[bytes | Error] = self.loop.create_future()
        self.request(command, lambda response: None if future.done() else future.set_result(response))
        response = await future
        if isinstance(response, Error):
            raise response
        return response

    def close_when_answered(self) -> None:
        """End the connection once the node has processed all earlier commands."""
        self.request(b"PING\n", lambda _: self.abort())

    def abort(self, error: Error | None = None) -> None:
        """End the connection now. The error must have no code, because it answers no command."""
        if self.error:
            return
        self.error = error or Error("the client closed the connection", retryable=True)
        self.ended.set()
        self._output.clear()
        if self._transport:
            self._transport.abort()
        while self._callbacks:
            self._callbacks.popleft()(self.error)

    def _check_silence(self) -> None:
        # Counting checks instead of seconds keeps a blocked event loop from looking like a dead node.
        self._silent_checks += 1
        self._idle_checks += 1
        if self._idle_checks >= _CHECKS_PER_HEARTBEAT:  # On a slow link, heartbeats wait behind large messages.
            self.send(b"NOP\n")
        if self._silent_checks > 2 * _CHECKS_PER_HEARTBEAT:
            self.abort(Error("the node missed two heartbeats", retryable=True))
        if not self.error:
            self.loop.call_later(self.config.heartbeat / _CHECKS_PER_HEARTBEAT, self._check_silence)

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast(asyncio.Transport, transport)

    def connection_lost(self, exc: Exception | None) -> None:
        self.abort(Error(str(exc or "the node closed the connection"), retryable=True))

    def get_buffer(self, sizehint: int) -> memoryview:
        return self._input

    def buffer_updated(self, nbytes: int) -> None:
        self._silent_checks = 0
        try:
            for kind, frame in self._frames.feed(self._input[:nbytes]):
                if not self.error:
                    self.handle_frame(kind, frame)
        except ValueError as error:
            self.abort(Error(f"protocol error: {error}", retryable=True))

    def handle_frame(self, kind: int, frame: bytes) -> None:
        if kind == wire.ERROR:
            callback = self._callbacks.popleft() if self._callbacks else None
            error = parse_error(frame)
            if not callback or look_up(str(error).partition(" ")[0]).closes:
                self.denied = error.code in DENIALS
                self.abort(Error(f"the node closed the connection after {error}", retryable=True))
            if callback:
                callback(error)
        elif frame == b"_heartbeat_":
            self.send(b"NOP\n")
        elif kind == wire.RESPONSE and self._callbacks:
            self._callbacks.popleft()(frame)
        else:
            raise ValueError(f"unexpected frame {frame[:80]!r}")
