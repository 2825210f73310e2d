"""Asks a coordinator on another machine over one connection, and opens another after a cut."""

from __future__ import annotations

import contextlib
import enum
import http.client
import os
import re
import selectors
import ssl
import sys
import time
import urllib.parse
import weakref
from pathlib import Path

from ._core import _ANSWER_SECONDS, _AWAY_SECONDS, Error
from ._ingress import IngressConnection

_IDLE_SECONDS = 10  # the coordinator closes an idle connection after twice as long
_TRIES = 3
_MAX_PAUSE_SECONDS = 8
_TRANSFER = re.compile(r"/v1/(jobs/[^/]+/)?weights(/.*)?")  # each piece names its place, so it can be repeated
_FAILURES = (OSError, http.client.HTTPException)


class _Way(enum.Enum):
    DIRECT = "as the coordinator's own port"
    INGRESS = "as an ingress"


class Remote:
    """A URL does not tell the coordinator's own port from an ingress, so the first connection tries both."""

    def __init__(
        self, url: urllib.parse.SplitResult, tls: ssl.SSLContext, https_ca: str | os.PathLike[str] | None
    ) -> None:
        self._url, self._tls = url, tls
        self._ca = None if https_ca is None else Path(https_ca).expanduser().resolve()
        self._ways = [_Way.INGRESS, _Way.DIRECT] if url.path.strip("/") else [_Way.DIRECT, _Way.INGRESS]
        if self._ca:
            self._ways = [_Way.INGRESS]
        try:
            self._https = ssl.create_default_context(cafile=self._ca)
        except OSError as failure:
            raise Error(f"https_ca is {self._ca} but must be a PEM file with certificates ({failure})") from None
        # A connection leaves this while it is used, so neither threads nor forks share one.
        self._idle: dict[int, tuple[http.client.HTTPConnection, float]] = {}
        weakref.finalize(self, _close_all, self._idle)

    def ingress_options(self) -> list[str]:
        """What a command needs to pass the same ingress; nothing for a direct connection."""
        if self._ways[0] is _Way.DIRECT:
            return []
        return [f"--coordinator={self._url.geturl()}", *([f"--https-ca={self._ca}"] if self._ca else [])]

    def ask(self, method: str, target: str, body: bytes | None) -> tuple[int, bytes]:
        """Returns the status and the body. A transfer of weights outlasts a restart of anything on the way."""
        transfer = _TRANSFER.fullmatch(target)
        deadline = time.monotonic() + (_AWAY_SECONDS if transfer else 0)
        tries = 0
        while True:
            tries += 1
            last = not (transfer or method == "GET") or (tries >= _TRIES and time.monotonic() >= deadline)
            try:
                status, content = self._ask_once(method, target, body)
                if status != 503 or last:
                    return status, content
            except _FAILURES:
                if last or len(self._ways) > 1:  # without any connection so far, the address may be wrong
                    raise
            if tries == _TRIES:
                print(f"no answer from {self._url.geturl()}; trying for {_AWAY_SECONDS} s", file=sys.stderr)
            time.sleep(min(_MAX_PAUSE_SECONDS, 2**tries / 8))

    def _ask_once(self, method: str, target: str, body: bytes | None) -> tuple[int, bytes]:
        with contextlib.ExitStack() as undo:
            connection = undo.enter_context(contextlib.closing(self._take_idle() or self._connect()))
            connection.request(method, target, body, {"Connection": "keep-alive"})
            response = connection.getresponse()
            content = response.read()
            kept = connection, time.time()
            if connection.sock and self._idle.setdefault(os.getpid(), kept) is kept:
                undo.pop_all()
        return response.status, content

    def _take_idle(self) -> http.client.HTTPConnection | None:
        connection, since = self._idle.pop(os.getpid(), (None, 0.0))
        # Between two requests, the only thing to read is the connection's end.
        if connection and (time.time() - since > _IDLE_SECONDS or _is_readable(connection)):
            connection.close()
            return None
        return connection

    def _connect(self) -> http.client.HTTPConnection:
        failures = []
        for way in self._ways:
            connection = (
                IngressConnection(self._url, self._https, self._tls, _ANSWER_SECONDS)
                if way is _Way.INGRESS
                else http.client.HTTPSConnection(
                    self._url.hostname or "", self._url.port or 7443, timeout=_ANSWER_SECONDS, context=self._tls
                )
            )
            try:
                connection.connect()
            except _FAILURES as failure:
                connection.close()
                failures.append(f"{way.value}: {failure}")
            else:
                self._ways = [way]
                return connection
        raise OSError(failures[0] if self._url.path.strip("/") else "; ".join(failures))


def _is_readable(connection: http.client.HTTPConnection) -> bool:
    with selectors.DefaultSelector() as selector:
        selector.register(connection.sock, selectors.EVENT_READ)
        return bool(selector.select(0))


def _close_all(idle: dict[int, tuple[http.client.HTTPConnection, float]]) -> None:
    for connection, _ in idle.values():
        connection.close()
