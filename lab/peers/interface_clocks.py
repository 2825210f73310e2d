"""Times a process, a call over HTTP, or a page in Chromium."""

import json
import os
import socket
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any

LONGEST_SECONDS = 600

# A small process in between, because a child's peak of memory begins at its parent's.
MEASURE = """
import os, sys, time
began = time.perf_counter()
_, status, usage = os.wait4(os.posix_spawnp(sys.argv[1], sys.argv[1:], os.environ), 0)
print(f"\\n{time.perf_counter() - began} {usage.ru_maxrss}", file=sys.stderr)
sys.exit(status != 0)
"""


@dataclass(frozen=True)
class Timed:
    seconds: float
    peak_bytes: int = 0
    printed: str = ""

    def json(self) -> Any:
        return json.loads(self.printed.splitlines()[-1])


def process(*words: object) -> Timed:
    """Its memory is the peak of its largest process."""
    command = [str(word) for word in words]
    ended = subprocess.run([sys.executable, "-S", "-c", MEASURE, *command], stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    if ended.returncode:
        sys.exit(f"{ended.stdout[-2000:]}{ended.stderr[-2000:]}{' '.join(command)[:200]} has failed")
    seconds, kibibytes = ended.stderr.splitlines()[-1].split()
    return Timed(float(seconds), int(kibibytes) * 1024, ended.stdout)


def call(work: Callable[[], object]) -> Timed:
    began = time.perf_counter()
    work()
    return Timed(time.perf_counter() - began)


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


def http(port: int, path: str, body: object = None, token: str = "", method: str | None = None) -> Any:
    """A text is sent as it is, and any other body as JSON."""
    data = None if body is None else (body if isinstance(body, str) else json.dumps(body)).encode()
    headers = {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {token}"} if token else {})
    request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", data, headers, method=method)
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=LONGEST_SECONDS) as answer:
        return json.load(answer)


def wait_for(ready: Callable[[], object]) -> None:
    """A server that is still starting counts as not ready."""
    deadline = time.monotonic() + LONGEST_SECONDS
    while time.monotonic() < deadline:
        try:
            if ready():
                return
        except OSError:
            pass
        time.sleep(0.02)
    sys.exit(f"nothing was ready within {LONGEST_SECONDS} s")


@contextmanager
def running(*words: object) -> Iterator[None]:
    with subprocess.Popen([str(word) for word in words], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as child:
        try:
            yield
        finally:
            child.terminate()


@contextmanager
def browser() -> Iterator[Callable[[str, str], Timed]]:
    """Gives what opens an address, and waits until the page has an element."""
    port = free_port()
    options = ["--headless", "--disable-background-networking", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]
    options += ["--no-sandbox"] if os.geteuid() == 0 else []
    with running("chromedriver", f"--port={port}"):
        wait_for(lambda: http(port, "/status"))
        wishes = {"capabilities": {"alwaysMatch": {"goog:chromeOptions": {"args": options}, "timeouts": {"implicit": 60_000}}}}
        session = "/session/" + http(port, "/session", wishes)["value"]["sessionId"]

        def show(address: str, selector: str) -> Timed:
            http(port, session + "/url", {"url": "about:blank"})
            element = {"using": "css selector", "value": selector}
            return call(lambda: (http(port, session + "/url", {"url": address}), http(port, session + "/element", element)))

        try:
            yield show
        finally:
            http(port, session, method="DELETE")
