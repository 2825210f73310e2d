"""A simulation's workers: new Python processes, which have nothing of the caller's threads or of an earlier run.

    caller ── copy of the task ──► first process ── forks, if it has no threads ──► workers
                                         └── else it is one worker, and the caller starts the others alike

The forks share one copy of the data, and import the libraries only once.
"""

from __future__ import annotations

import contextlib
import functools
import importlib
import json
import logging
import os
import signal
import socket
import subprocess
import sys
import threading
import time
import warnings
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any, NoReturn

import numpy as np

from . import _core, _relay, _worker_copy

Task = Callable[[int, Callable[[], bool]], object]  # of the worker's number, and whether to go on

_START = "import json,sys;sys.path[:]=json.loads(sys.argv[1]);__import__('tributary._workers')._workers.main()"
_THREAD_VARIABLES = ("OMP_NUM_THREADS", "MKL_NUM_THREADS", "OPENBLAS_NUM_THREADS", "VECLIB_MAXIMUM_THREADS")
_END_SECONDS = 20  # for exit handlers, such as a tracker's last upload
_STOP_SECONDS = 3


class Workers:
    """Runs a task in so many processes, until the file `over` appears in the directory."""

    def __init__(self, directory: Path, count: int, threads: int, task: Task, descriptors: Sequence[int]) -> None:
        self._directory, self._count, self._threads, self._descriptors = directory, count, threads, descriptors
        self._inbox = _relay.Inbox(directory / "relay")
        self._processes: list[subprocess.Popen[bytes]] = []
        self._news: list[tuple[str, Any]] = []
        try:
            with open(directory / "task", "wb") as file:
                self._inbox.files = _worker_copy.dump([_settings(), task], file)
        except Exception as failure:  # noqa: BLE001 - an object may refuse in any way
            self._news.append(("failed", _line(failure)))
        else:
            self._start(0)

    def _start(self, index: int) -> None:
        paths = [*map(str, sys.path), str(Path(__file__).absolute().parents[1])]
        numbers = [os.getpid(), index, self._count, self._threads, list(self._descriptors)]
        words = [json.dumps(paths), str(self._directory), json.dumps(numbers)]
        hash_seed = os.environ.get("PYTHONHASHSEED", "")  # hash(word) and a set's order must not depend on the worker
        own = dict.fromkeys(_THREAD_VARIABLES, str(self._threads))
        self._processes.append(
            subprocess.Popen(
                [sys.executable, *["-O"] * sys.flags.optimize, "-u", "-c", _START, *words],
                env={**os.environ, **own, "PYTHONHASHSEED": hash_seed if hash_seed.isdigit() else "0"},
                stdin=subprocess.DEVNULL,
                pass_fds=self._descriptors,
                start_new_session=True,  # so that what a trainer starts ends with it
            )
        )

    def listen(self) -> None:
        """Delivers what the workers have written and logged."""
        self._news += self._inbox.news()

    def _heard(self, word: str) -> list[Any]:
        return [said for each, said in self._news if each == word]

    def exit_codes(self) -> list[int]:
        """Of the workers that have ended."""
        ended = [code for process in self._processes if (code := process.poll()) is not None]
        self.listen()
        return self._heard("ended") + ended

    def await_start(self) -> bool:
        """Whether the workers have their task. If not, a warning says why, and the caller must do it."""
        while not (ended := self.exit_codes()) and not self._heard("forks") and not self._heard("failed"):
            time.sleep(0.01)
        if not (forks := self._heard("forks")):
            why = [*self._heard("failed"), *(f"it ended with exit code {code}" for code in ended)][0]
            warnings.warn(
                f"your own process is the only worker, because a new one cannot get the trainer and its data ({why})."
                " Create such objects inside train(), or pass workers=1",
                stacklevel=5,
            )
            return False
        for index in range(1, 1 if forks[0] else self._count):
            self._start(index)
        return True

    def end(self, finished: bool) -> list[int]:
        """Lets the workers close their files and run their exit handlers. Returns their exit codes."""
        with contextlib.suppress(OSError):  # a full disk must not keep them alive
            (self._directory / "over").touch()
        try:
            self._wait(_END_SECONDS if finished else 0.5)
            self._signal(signal.SIGTERM)
            self._wait(_STOP_SECONDS)
        finally:
            self._signal(signal.SIGKILL)
            for process in self._processes:
                process.wait()
        return self.exit_codes()

    def _wait(self, seconds: float) -> None:
        deadline = time.monotonic() + seconds
        while any(process.poll() is None for process in self._processes) and time.monotonic() < deadline:
            self.listen()
            time.sleep(0.01)

    def _signal(self, number: int) -> None:
        for process in self._processes:
            with contextlib.suppress(ProcessLookupError, PermissionError):
                os.killpg(process.pid, number)


def trainers_of(simulation: Any, listener: socket.socket, count: int, threads: int) -> Workers:
    """Starts the workers that take a simulation's tasks."""
    known = {name: getattr(simulation, name) for name in ("out", "state_directory", "model", "shares")}
    task = functools.partial(_train, simulation.scratch, known, listener.fileno())
    return Workers(simulation.scratch, count, threads, task, [listener.fileno()])


def _train(scratch: Path, known: dict[str, Any], descriptor: int, index: int, goes_on: Callable[[], bool]) -> None:
    simulation = _core._Simulation(scratch, None, True)
    vars(simulation).update(known)
    with socket.socket(fileno=descriptor) as listener:
        listener.settimeout(0.05)
        simulation.work(listener, index, goes_on)


def _line(failure: BaseException) -> str:
    return f"{type(failure).__name__}: {failure}"[:300]


def _settings() -> list[Callable[[], object]]:
    """What a script may have set for its whole process, as calls that set it again."""
    call = functools.partial
    filters = [each for each in warnings.filters if each[2].__module__ == "builtins"]
    calls: list[Callable[[], object]] = [
        call(setattr, sys, "argv", sys.argv),
        call(_filter_warnings, filters),
        call(np.seterr, **np.geterr()),
        call(logging.disable, logging.root.manager.disable),
        call(_relay.log_as, _relay.loggers()),
    ]
    for name, index in (("stdout", _relay.STDOUT), ("stderr", _relay.STDERR)):
        if getattr(sys, name) is not getattr(sys, f"__{name}__"):  # as in a notebook
            calls.append(call(_print_to_caller, name, index))
    if torch := sys.modules.get("torch"):
        calls.append(call(torch.set_default_dtype, torch.get_default_dtype()))
        with contextlib.suppress(RuntimeError):  # it does not tell after its newer settings were used
            calls.append(call(torch.set_float32_matmul_precision, torch.get_float32_matmul_precision()))
        for name in ("enabled", "benchmark", "deterministic"):
            calls.append(call(_set_cudnn, name, getattr(torch.backends.cudnn, name)))
        if torch.are_deterministic_algorithms_enabled():
            only_warns = torch.is_deterministic_algorithms_warn_only_enabled()
            calls.append(call(torch.use_deterministic_algorithms, True, warn_only=only_warns))
        if (device := torch.empty(0).device).type != "cpu":
            calls.append(call(torch.set_default_device, device))
        if torch.cuda.is_initialized():
            calls.append(call(torch.cuda.set_device, torch.cuda.current_device()))
    if jax := sys.modules.get("jax"):
        plain = {name: value for name, value in jax.config.values.items() if type(value) in (bool, int, str)}
        calls.append(call(_configure_jax, plain))
    return calls


def _filter_warnings(filters: list[Any]) -> None:
    """Those of a library's own categories come with its import."""
    warnings.filters = [each for each in warnings.filters if each[2].__module__ != "builtins"] + filters


def _print_to_caller(name: str, index: int) -> None:
    if getattr(sys, name) is getattr(sys, f"__{name}__"):
        setattr(sys, name, _relay.file(index))


def _set_cudnn(name: str, value: bool) -> None:
    setattr(sys.modules["torch"].backends.cudnn, name, value)


def _configure_jax(values: dict[str, object]) -> None:
    config = importlib.import_module("jax").config
    for name, value in values.items():
        if config.values.get(name, value) != value:
            config.update(name, value)


# ---- in a worker ----


class _Stopped(BaseException):
    """Unwinds a task, so that its files are closed."""


def _stop(*_: object) -> NoReturn:
    raise _Stopped


def _end_with(parent: int) -> None:
    while os.getppid() == parent:
        time.sleep(0.2)
    os.killpg(0, signal.SIGKILL)


@contextlib.contextmanager
def _appending_logs() -> Iterator[None]:
    """A module that is imported again must not empty the log that it has opened in the caller."""
    original = logging.FileHandler.__init__

    def appending(handler: logging.FileHandler, filename: Any, mode: str = "a", *more: Any, **named: Any) -> None:
        original(handler, filename, mode.replace("w", "a").replace("x", "a"), *more, **named)

    logging.FileHandler.__init__ = appending  # type: ignore[method-assign, assignment]
    try:
        yield
    finally:
        logging.FileHandler.__init__ = original  # type: ignore[method-assign]


def _load(file: Path) -> Task:
    os.environ["TRIBUTARY_WORKER"] = "importing"
    show, warnings.showwarning = warnings.showwarning, lambda *_, **__: None  # the caller has seen those of imports
    with open(file, "rb") as copy, _appending_logs():
        things = _worker_copy.load(copy)
        settings = next(things)
        for call in settings:
            call()
        task: Task = next(things)
        for _ in things:  # the states of the user's modules
            pass
    for call in settings:  # again, since an import may set them too
        call()
    del os.environ["TRIBUTARY_WORKER"]
    warnings.showwarning = show
    return task


def _has_threads() -> bool:
    """Those of native libraries count too. Only Linux tells, and only there is a fork safe."""
    return sys.platform != "linux" or len(os.listdir("/proc/self/task")) > 1


def main() -> None:
    directory, (caller, index, count, threads, descriptors) = Path(sys.argv[2]), json.loads(sys.argv[3])
    _relay.connect(directory / "relay")
    for stream in (sys.stdout, sys.stderr):
        stream.reconfigure(line_buffering=True, write_through=False)  # type: ignore[union-attr]
    try:
        task = _load(directory / "task")
    except (Exception, SystemExit) as failure:  # noqa: BLE001 - importing runs the user's code
        _relay.send("failed", _line(failure))
        return
    forks = index == 0 and count > 1 and not _has_threads()
    _relay.send("forks", forks)
    if forks:
        _core._flush_files()
        while index < count and os.fork():
            index += 1
    if not forks or index == count:
        threading.Thread(target=_end_with, args=[caller], daemon=True).start()
    if index == count:
        for descriptor in descriptors:  # or a dead worker's socket would stay open
            os.close(descriptor)
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        for _ in range(count):
            _relay.send("ended", os.waitstatus_to_exitcode(os.wait()[1]))
        os._exit(0)  # the exit handlers of its imports have run in the workers
    signal.signal(signal.SIGTERM, _stop)
    with contextlib.suppress(_Stopped), _core._repeatable(threads):
        task(index, lambda: not (directory / "over").exists())
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    _core._flush_files()
