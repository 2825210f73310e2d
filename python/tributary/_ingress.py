"""HTTP to a coordinator behind a reverse proxy: our mutual TLS, in a WebSocket, in the proxy's HTTPS.

The package has no dependencies, so this holds the little of RFC 6455 that a stream of bytes needs.
"""

from __future__ import annotations

import base64
import contextlib
import functools
import http.client
import io
import os
import socket
import ssl
import struct
import urllib.parse
import urllib.request
from collections.abc import Callable
from typing import Any, TypeVar

_T = TypeVar("_T")
_CONTINUATION, _BINARY, _PING, _PONG = 0, 2, 9, 10
_SENT_FRAME_BYTES = 16 << 10  # a coordinator accepts at most 64 KiB
_MAX_FRAME_BYTES = 1 << 20


class IngressConnection(http.client.HTTPConnection):
    def __init__(
        self, url: urllib.parse.SplitResult, https: ssl.SSLContext, tls: ssl.SSLContext, timeout: float
    ) -> None:
        super().__init__(url.hostname or "", url.port or 443, timeout=timeout)
        self._url, self._https, self._tls = url, https, tls

    def connect(self) -> None:
        with contextlib.ExitStack() as undo:
            outer = undo.enter_context(contextlib.closing(self._to_proxy()))
            try:
                outer.connect()
            except ssl.SSLCertVerificationError as failure:
                raise OSError(f"its certificate is refused ({failure.verify_message}), so check https_ca=") from None
            self._upgrade(outer)
            self.sock = _Tunnel(_WebSocket(outer.sock), self._tls, self.host)
            undo.pop_all()

    def _to_proxy(self) -> http.client.HTTPSConnection:
        stated = urllib.request.getproxies().get("https")
        if not stated or self.host in ("localhost", "127.0.0.1", "::1") or urllib.request.proxy_bypass(self._url.netloc):
            return http.client.HTTPSConnection(self.host, self.port, timeout=self.timeout, context=self._https)
        proxy = urllib.parse.urlsplit(stated if "://" in stated else f"http://{stated}")
        login = base64.b64encode(urllib.parse.unquote_to_bytes(f"{proxy.username}:{proxy.password or ''}")).decode()
        outer = http.client.HTTPSConnection(
            proxy.hostname or "", proxy.port or 80, timeout=self.timeout, context=self._https
        )
        outer.set_tunnel(self.host, self.port, {"Proxy-Authorization": f"Basic {login}"} if proxy.username else {})
        return outer

    def _upgrade(self, outer: http.client.HTTPSConnection) -> None:
        headers = {
            "Upgrade": "websocket",
            "Connection": "Upgrade",
            "Sec-WebSocket-Key": base64.b64encode(os.urandom(16)).decode(),
            "Sec-WebSocket-Version": "13",
            "Sec-WebSocket-Protocol": "tributary",
            "User-Agent": "tributary",
        }
        outer.request("GET", self._url.path or "/", headers=headers)
        # The coordinator sends nothing before our TLS begins, so the response's buffer swallows no frame.
        with outer.getresponse() as response:
            if response.status != 101 or response.getheader("Sec-WebSocket-Protocol") != "tributary" or not outer.sock:
                raise OSError(
                    f"it answered {response.status} in place of a coordinator's WebSocket, so compare the URL with"
                    " ingress.url, or run `tributary doctor --connect URL`"
                )


class _WebSocket:
    def __init__(self, sock: socket.socket) -> None:
        self.sock = sock

    def send(self, payload: bytes, opcode: int = _BINARY) -> None:
        size, mask = len(payload), os.urandom(4)
        length = bytes([0x80 | size]) if size < 126 else struct.pack(">BH", 0x80 | 126, size)
        masked = int.from_bytes(payload, "big") ^ int.from_bytes((mask * (size // 4 + 1))[:size], "big")
        self.sock.sendall(bytes([0x80 | opcode]) + length + mask + masked.to_bytes(size, "big"))

    def receive(self) -> bytes:
        while True:
            first, size = self._read(2)
            if size in (126, 127):
                size = int.from_bytes(self._read(2 if size == 126 else 8), "big")
            if size > _MAX_FRAME_BYTES:
                raise OSError(f"the ingress sent a frame of {size} bytes, and at most {_MAX_FRAME_BYTES} are read")
            opcode, payload = first & 0x0F, self._read(size)
            if opcode in (_BINARY, _CONTINUATION):
                return payload
            if opcode == _PING and size < 126:
                self.send(payload, _PONG)
            elif opcode != _PONG:
                raise ConnectionResetError("the ingress has closed the WebSocket")

    def _read(self, size: int) -> bytes:
        received = bytearray()
        while len(received) < size:
            if not (piece := self.sock.recv(size - len(received))):
                raise ConnectionResetError("the connection was cut")
            received += piece
        return bytes(received)


class _Tunnel:
    """The inner TLS, with as much of a socket as http.client uses."""

    def __init__(self, frames: _WebSocket, tls: ssl.SSLContext, host: str) -> None:
        self._frames, self._incoming, self._outgoing = frames, ssl.MemoryBIO(), ssl.MemoryBIO()
        self._tls = tls.wrap_bio(self._incoming, self._outgoing, server_hostname=host)
        self._users = 1  # http.client may close a socket while its response is still read
        self._complete(self._tls.do_handshake)

    def _complete(self, operation: Callable[[], _T]) -> _T:
        while True:
            try:
                return operation()
            except ssl.SSLWantReadError:
                pass
            finally:
                while self._outgoing.pending:
                    self._frames.send(self._outgoing.read(_SENT_FRAME_BYTES))
            self._incoming.write(self._frames.receive())

    def sendall(self, data: bytes) -> None:
        while data:
            data = data[self._complete(functools.partial(self._tls.write, data)) :]

    def recv(self, size: int) -> bytes:
        return self._complete(lambda: self._tls.read(size))

    def makefile(self, mode: str) -> io.BufferedReader:
        self._users += 1
        return io.BufferedReader(_Reader(self))

    def fileno(self) -> int:
        return self._frames.sock.fileno()

    def close(self) -> None:
        self._users -= 1
        if not self._users:
            self._frames.sock.close()


class _Reader(io.RawIOBase):
    def __init__(self, tunnel: _Tunnel) -> None:
        self._tunnel = tunnel

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        piece = self._tunnel.recv(len(buffer))
        buffer[: len(piece)] = piece
        return len(piece)

    def close(self) -> None:
        if not self.closed:
            self._tunnel.close()
        super().close()
