"""Calls the user's aggregation rule, server step and observer for a simulation.

They run on the caller's own thread, so their variables, a debugger and Ctrl-C work.
The other end is the Java class FunctionCalls.
"""

from __future__ import annotations

import contextlib
import functools
import inspect
import json
import os
import select
import traceback
import zlib
from pathlib import Path
from typing import TYPE_CHECKING, Any

import numpy as np

from . import _core
from ._server_state import ServerState
from .updates import Context, Update

if TYPE_CHECKING:
    from .updates import Vector

_ARGUMENTS = {"on_updates": ["updates"], "aggregate": ["updates"], "server_step": ["weights", "update"]}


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
        try:
            return self.call(*arguments, **({"context": context} if self.takes_context else {}))
        except (Exception, SystemExit) as failure:  # noqa: BLE001 - told with its traceback
            own = failure.__traceback__ and failure.__traceback__.tb_next
            told = "".join(traceback.format_exception(type(failure), failure, own)).rstrip()
            text = f"{self.keyword}={self.name} failed in round {context.round}:\n{told}"
            raise _core.ServerError(text, context.round).with_traceback(own) from None

    def vector(self, seed: int, context: Context, *arguments: object) -> Vector:
        result = self.run(seed, context, *arguments)
        try:
            return context.vector(result)
        except _core.Error as fault:
            text = f"{self.keyword}={self.name} returned a wrong result in round {context.round}: {fault}"
            raise _core.ServerError(text, context.round) from None


class Server:
    """Answers the calls of one simulation. Tributary reads of it in the file `description`."""

    def __init__(self, given: dict[str, Any], scratch: Path, out: Path | None, undo: contextlib.ExitStack) -> None:
        self._functions = {keyword: _Function(keyword, function) for keyword, function in given.items()}
        self._state: dict[Any, Any] = {}
        names = {keyword.replace("_", "-"): function.name for keyword, function in self._functions.items()}
        rules = {keyword: function.call for keyword, function in self._functions.items() if keyword != "on_updates"}
        self._kept = ServerState(rules, self._state, out / "server-state") if out and rules else None
        if self._kept:
            names = {keyword: f"{name} (code {self._kept.fingerprint})" for keyword, name in names.items()}
        self._directory = scratch / "server"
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

    def _answer(self, call: dict[str, Any]) -> None:
        shapes = {tensor["name"]: tuple(tensor["shape"]) for tensor in call["tensors"]}
        context = Context(call["round"], call["rounds"], self._state, self._read("weights"), shapes)
        seed, result = call["seed"], self._directory / "result.f32"
        if self._kept:
            self._kept.resume(context.round)
        if call["stage"] == "step":
            self._functions["server_step"].vector(seed, context, context.weights.copy(), self._read("update")).tofile(
                result
            )
        else:
            if observer := self._functions.get("on_updates"):
                observer.run(seed, context, self._updates(call, context))
            if rule := self._functions.get("aggregate"):
                rule.vector(seed, context, self._updates(call, context)).tofile(result)
        if self._kept and (call["stage"] == "step" or "server_step" not in self._functions):
            self._kept.save(context.round)

    def _read(self, name: object) -> Vector:
        return np.fromfile(self._directory / f"{name}.f32", "<f4")

    def _updates(self, call: dict[str, Any], context: Context) -> list[Update]:
        """New arrays for each function, which may keep or change them."""
        updates = []
        for index, sent in enumerate(call["updates"]):
            vector, loss = self._read(index), sent["metrics"].get("training-loss")
            updates.append(Update(sent["site"], context.round, sent["examples"], loss, vector, context.arrays(vector)))
        return updates
