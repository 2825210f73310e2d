"""Calls the user's functions for a simulation: selection, aggregation, the server's step, the test, observers.

They run on the caller's own thread, so their variables, a debugger and Ctrl-C work.
The other end is the Java class FunctionCalls.
"""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import hashlib
import inspect
import json
import os
import select
import traceback
import zlib
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, Any, Protocol

import numpy as np

from . import _core
from ._peft import Matrix
from ._selection import KnownSites, checked_choice
from ._server_state import ServerState
from .updates import Context, Update

if TYPE_CHECKING:
    from .updates import Vector

_ARGUMENTS = {
    "select": ["sites"],
    "on_updates": ["updates"],
    "aggregate": ["updates"],
    "server_step": ["weights", "update"],
    "on_round": ["scores"],
}
_RULES = ("select", "aggregate", "server_step")  # they change the model, so their state is saved
_NO_LOSSES = (
    "Every site.loss is None, because no site has evaluated. With test=, the sites evaluate only if the job has"
    ' `evaluate.on: held-out`; in a dict, that is "evaluate": {"on": "held-out"}'
)


def guarded(what: str, round: int, call: Callable[[], Any]) -> Any:
    """Tells a failure of the user's code with its traceback."""
    try:
        return call()
    except (Exception, SystemExit) as failure:  # noqa: BLE001 - told with its traceback
        own = failure.__traceback__ and failure.__traceback__.tb_next
        told = "".join(traceback.format_exception(type(failure), failure, own)).rstrip()
        raise _core.ServerError(f"{what} failed in round {round}:\n{told}", round).with_traceback(own) from None


class Follower(Protocol):
    """An adapter's part in each round, such as a Flower strategy's evaluate_fn."""

    def follow(self, record: dict[str, Any], model: Path) -> tuple[dict[str, float], dict[str, Any]]:
        """Takes each record once, in order. Returns the model's central scores, and more columns for its row."""


class _Function:
    """A function, a callable object, or an object with a method that is named as its keyword."""

    def __init__(self, keyword: str, given: Any) -> None:
        self.keyword, self.call = keyword, getattr(given, keyword, given)
        named = given.func if isinstance(given, functools.partial) else given
        self.name: str = getattr(named, "__qualname__", type(named).__name__).rpartition("<locals>.")[2]
        if isinstance(given, type):
            raise _core.Error(f"{keyword}= is the class {self.name}: give an object of it, {self.name}()")
        arguments = _ARGUMENTS[keyword]
        self.takes_context = False
        try:
            with contextlib.suppress(ValueError):  # some built-in functions have no signature
                signature = inspect.signature(self.call)
                self.takes_context = "context" in signature.parameters
                signature.bind(*arguments, **({"context": None} if self.takes_context else {}))
        except TypeError:
            listed = ", ".join(arguments)
            raise _core.Error(
                f"{keyword}= is {given!r:.80} but must be a function of ({listed}) or of ({listed}, context)."
                " The last parameter must be named context"
            ) from None

    def run(self, seed: int, context: Context, *arguments: object) -> object:
        _core._seed(zlib.crc32(f"{seed} {context.round} {self.keyword}".encode()))
        call = functools.partial(self.call, *arguments, **({"context": context} if self.takes_context else {}))
        return guarded(f"{self.keyword}={self.name}", context.round, call)

    def vector(self, seed: int, context: Context, *arguments: object) -> Vector:
        result = self.run(seed, context, *arguments)
        try:
            return context.vector(result)
        except _core.Error as fault:
            text = f"{self.keyword}={self.name} returned a wrong result in round {context.round}: {fault}"
            raise _core.ServerError(text, context.round) from None


class Server:
    """Answers the calls of one simulation. Tributary reads of it in the file `description`."""

    def __init__(self, given: dict[str, Any], simulation: Any, resumable: bool, undo: contextlib.ExitStack) -> None:
        self._functions = {name: _Function(name, given[name]) for name in _ARGUMENTS if name in given}
        self._follower: Follower | None = given.get("follower")
        self._test, self._simulation = given.get("test"), simulation
        self._state: dict[Any, Any] = {}
        self._newest: dict[str, Any] | None = None
        self._known = KnownSites()
        self._replays = False
        names = {keyword.replace("_", "-"): function.name for keyword, function in self._functions.items()}
        rules = {keyword: function.call for keyword, function in self._functions.items() if keyword in _RULES}
        self._kept = ServerState(rules, self._state, simulation.out / "server-state") if resumable and rules else None
        self._sites = self._kept.sites if self._kept else {}
        if self._kept:
            names = {keyword: f"{name} (code {self._kept.fingerprint})" for keyword, name in names.items()}
        if self._follower or "select" in given:
            names.setdefault("on-round", "Tributary's own")
        if self._test is not None:
            names["test"] = _test_digest(self._test, resumable)
        self._directory = simulation.scratch / "server"
        self._directory.mkdir()
        self.description = self._directory / "functions.json"
        self.description.write_text(json.dumps({"directory": str(self._directory), **names}))
        self._called, self._returned = self._pipe("called", undo), self._pipe("returned", undo)

    def _pipe(self, name: str, undo: contextlib.ExitStack) -> int:
        os.mkfifo(self._directory / name)
        descriptor = os.open(self._directory / name, os.O_RDWR)  # so it waits for no other end
        undo.callback(os.close, descriptor)
        return descriptor

    def serve(self, millis: int | None = None, until_readable: int | None = None) -> None:
        """Answers calls, until none has come for so long, or that descriptor can be read."""
        waiting = select.poll()
        waiting.register(self._called, select.POLLIN)
        if until_readable is not None:
            waiting.register(until_readable, select.POLLIN)
        while self._called in dict(waiting.poll(millis)):
            os.read(self._called, 1)
            call = json.loads((self._directory / "call.json").read_bytes())
            try:
                self._answer(call)
            except OSError as failure:
                raise _core.ServerError(
                    f"round {call['round']} cannot use its files: {failure}", call["round"]
                ) from None
            os.write(self._returned, b".")

    @functools.cached_property
    def _reader(self) -> Any:
        """Reads the simulation's files, apart from the thread that prints them."""
        return _core._Simulation(self._simulation.scratch, self._simulation.out, True)

    def _answer(self, call: dict[str, Any]) -> None:
        stage, functions = call["stage"], self._functions
        if stage == "resume":
            self._replays = True
            for record in self._reader.look():
                self._take(record)
            return
        shapes = {tensor["name"]: tuple(tensor["shape"]) for tensor in call["tensors"]}
        matrices = [Matrix(**matrix) for matrix in call["peft"] if matrix["tensor"] in shapes]
        context = Context(
            call["round"], call["rounds"], self._state, self._read("weights"), shapes, matrices, self._sites
        )
        seed, result, published = call["seed"], self._directory / "result.f32", stage in ("test", "round")
        replays, self._replays = self._replays, False
        if self._kept:
            self._kept.resume(context.round + published)
            if replays and not published and self._newest:  # the state was saved before on_round had that round
                self._tell(seed, dataclasses.replace(context, round=context.round - 1), self._newest, {})
        if stage == "select":
            self._select(call, context)
        elif stage == "updates":
            if observer := functions.get("on_updates"):
                observer.run(seed, context, self._updates(call, context))
            if rule := functions.get("aggregate"):
                rule.vector(seed, context, self._updates(call, context)).tofile(result)
        elif stage == "step":
            functions["server_step"].vector(seed, context, context.weights.copy(), self._read("update")).tofile(result)
        elif stage == "test":
            scores = self._tested(call, "")
            accuracy = {"accuracy": scores["accuracy"]} if 0 <= scores.get("accuracy", -1) <= 1 else {}
            self._reply({"loss": scores["loss"], "examples": _core._count(self._test), **accuracy})
        else:
            if self._test is not None and call["evaluates"] and not call["on-test"]:
                self._tested(call, "test_")
            record = json.loads(call["record"])
            self._tell(seed, context, record, self._take(record))
        sees_updates = "aggregate" in functions or "on_updates" in functions
        if self._kept and stage == ("step" if "server_step" in functions else "updates" if sees_updates else "select"):
            self._kept.save(context.round)

    def _reply(self, result: object) -> None:
        (self._directory / "result.json").write_text(json.dumps(result))

    def _select(self, call: dict[str, Any], context: Context) -> None:
        rule = self._functions["select"]
        sites = self._known.sites(call["sites"], context)
        has_losses = any(site.loss is not None for site in sites)
        try:
            chosen = rule.run(call["seed"], context, sites)
        except _core.ServerError as failure:
            if has_losses or "NoneType" not in str(failure):
                raise
            raise _core.ServerError(f"{failure}\n{_NO_LOSSES}", context.round).with_traceback(
                failure.__traceback__
            ) from None
        try:
            self._reply(checked_choice(chosen, call["sites"], call["cohort"]))
        except _core.Error as fault:
            text = f"select={rule.name} returned a wrong result in round {context.round}: {fault}"
            raise _core.ServerError(text, context.round) from None

    def _tested(self, call: dict[str, Any], prefix: str) -> dict[str, float]:
        model = self._simulation.model
        tensors = [{"name": name, "shape": shape} for name, shape in model.shapes.items()]
        held = model.holding(_core._unflatten(np.fromfile(call["model"], "<f4"), tensors))
        _core._seed(call["round"])
        scores: dict[str, float] = guarded(
            "evaluate on test=", call["round"], functools.partial(model.scores, held, self._test, dict)
        )
        self._simulation.note("", call["round"], {prefix + name: value for name, value in scores.items()})
        return scores

    def _take(self, record: dict[str, Any]) -> dict[str, Any]:
        """Notes a round that has ended, and returns the follower's columns."""
        self._newest = record
        self._known.take(record)
        if not self._follower:
            return {}
        models = self._simulation.out / "coordinator" / "runs" / record["job"] / "models"
        central, columns = self._follower.follow(record, models / f"{record['modelDigest']}.f32")
        if central:
            self._simulation.note("", record["round"], central)
        return columns

    def _tell(self, seed: int, context: Context, record: dict[str, Any], columns: dict[str, Any]) -> None:
        if observer := self._functions.get("on_round"):
            self._reader.look()
            observer.run(seed, context, {**_core._full_row(record, self._reader.own), **columns})

    def _read(self, name: object) -> Vector:
        return np.fromfile(self._directory / f"{name}.f32", "<f4")

    def _updates(self, call: dict[str, Any], context: Context) -> list[Update]:
        """New arrays for each function, which may keep or change them."""
        updates = []
        for index, sent in enumerate(call["updates"]):
            vector, loss = self._read(index), sent["metrics"].get("training-loss")
            arrays = context.arrays(vector)
            updates.append(Update(sent["site"], context.round, sent["examples"], loss, vector, arrays, context))
        return updates


def _test_digest(test: object, resumable: bool) -> str:
    if isinstance(test, (str, os.PathLike)):
        raise _core.Error(f"test= is the file {test}, but a trainer reads no files: give it in the form of data=")
    try:
        if not _core._count(test):
            raise _core.Error("it is empty")
    except _core.Error as fault:
        raise _core.Error(f"test= cannot be used: {fault}") from None
    digest = hashlib.sha256()
    if resumable:
        _core._fingerprint(test, digest, {"__main__"}, {})
    return digest.hexdigest()
