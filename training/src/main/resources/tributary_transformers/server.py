"""The process: answers one request after the other, until its standard input ends."""

import gc
import json
import os
import queue
import sys
import threading
import traceback
from importlib import metadata
from typing import TYPE_CHECKING

from . import Json, RefusedError, is_out_of_memory

if TYPE_CHECKING:
    from .session import Session

OLDEST = {"torch": (2, 9), "transformers": (5, 0), "peft": (0, 18)}
INSTALL = 'python -m pip install --upgrade torch "transformers>=5" peft'
FORBIDDEN_EVENTS = frozenset({"socket.connect", "socket.getaddrinfo", "socket.sendto", "pickle.find_class"})
WITHOUT_DATA = frozenset({"hello", "check", "outline", "describe", "quantizes", "load", "trial", "export"})


def forbid(event: str, _arguments: tuple[object, ...]) -> None:
    if event in FORBIDDEN_EVENTS:
        raise PermissionError(f"the model needs the network or a pickle ({event}), which is never allowed")


def require_packages() -> None:
    lacking = []
    for name, oldest in OLDEST.items():
        try:
            version = metadata.version(name)
        except metadata.PackageNotFoundError:
            lacking.append(name)
            continue
        if tuple(int(number) for number in version.split(".")[:2]) < oldest:
            lacking.append(f"{name} {oldest[0]}.{oldest[1]} (it has {version})")
    if lacking:
        raise RefusedError(f"its Python lacks {', '.join(lacking)}: run {INSTALL} (for QLoRA, add bitsandbytes)")


def start(options: Json) -> Session:
    """Imports the libraries, cut off from the hub and from the kernels that it serves."""
    require_packages()
    os.environ.update(HF_HUB_OFFLINE="1", HF_HUB_DISABLE_TELEMETRY="1", USE_HUB_KERNELS="0")
    sys.modules["kernels"] = None  # type: ignore[assignment]  # the documented way to make an import fail
    try:
        from .session import Session
    except (ImportError, OSError) as error:
        raise RefusedError(f"its Python cannot import the libraries ({type(error).__name__}): run {INSTALL}") from error
    gc.freeze()  # a collection need not walk through the libraries
    sys.addaudithook(forbid)
    return Session(options)


def listen(requests: queue.SimpleQueue[tuple[Json, bytearray]]) -> None:
    try:
        with open(0, "rb", closefd=False) as incoming:
            for line in incoming:
                request = json.loads(line)
                values = bytearray(4 * request["floats"])
                if incoming.readinto(values) < len(values):
                    break
                requests.put((request, values))
    finally:
        os._exit(0)  # nobody wants what is being computed


def reason(word: str, error: Exception) -> str:
    kind = type(error).__name__
    if isinstance(error, RefusedError):
        return str(error)
    if is_out_of_memory(error):
        return "the memory is full: free some, lower model.context-length, or take a smaller or a quantized model"
    if isinstance(error, OSError) and error.errno:  # its text has a path
        return f"a file cannot be used ({os.strerror(error.errno)}): check the disk"
    if word in WITHOUT_DATA:
        return f"transformers fails with {kind}: {' '.join(str(error).split())[:200]}"
    traceback.print_exception(error)  # its text may quote tokens, so it stays in the log
    return f"transformers fails on a batch with {kind}: the log says more"


def main() -> None:
    requests: queue.SimpleQueue[tuple[Json, bytearray]] = queue.SimpleQueue()
    session = None
    with open(os.dup(1), "wb") as outgoing:
        os.dup2(2, 1)  # whatever a library prints must not get between the answers
        threading.Thread(target=listen, args=(requests,), daemon=True).start()
        while True:
            request, values = requests.get()
            try:
                session = session or start(request["body"])
                answer, result = session.answer(request["ask"], request["body"], values)
            except Exception as error:  # noqa: BLE001 - any architecture may raise anything
                answer, result = {"refused": reason(request["ask"], error)}, memoryview(b"")
            outgoing.write(json.dumps({**answer, "floats": result.nbytes // 4}).encode() + b"\n")
            outgoing.write(result)
            outgoing.flush()
