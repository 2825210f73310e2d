"""Takes back, before an app's next run, what its last run has left in this process.

In Flower each run has new processes, so apps cache their data in globals. Modules that we imported are imported
again. This is for those of the caller, which stay readable until the next run, and for strategy objects.
"""

from __future__ import annotations

import contextlib
import copy
import functools
import inspect
import sys
import warnings
import weakref
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from types import FunctionType, ModuleType
from typing import Any

from tributary._users_code import is_users, names_in
from tributary._variables import Scope, Variables
from tributary._worker_copy import mark

from ._filled_caches import filled_caches

_undo: list[Callable[[], object]] = []
_undo_of: dict[int, list[Callable[[], object]]] = {}  # by the id of a strategy, which may have no hash
_empty: list[_Empty] = []  # during a run


def take_back() -> None:
    while _undo:
        _undo.pop()()


def warn_of_filled_caches(parts: list[Any], modules: Iterable[ModuleType]) -> None:
    _, functions = _reached(parts, [Scope(vars(module)) for module in modules])
    if names := filled_caches(filter(_is_users_code, functions)):
        warnings.warn(
            f"the client's caches are already filled before this run: {', '.join(names)}. The sites will use what"
            " they hold, such as the partitions for another number of sites. Empty them first, unless you mean that",
            stacklevel=5,
        )


@contextlib.contextmanager
def caches_in(parts: list[Any], modules: Iterable[ModuleType]) -> Iterator[None]:
    """A cache is an lru_cache, or a variable of the client's that was None or an empty dict. Others may be results.

    A variable is the client's if one of its calls fills it, or if its code names it: the server's side may be the
    first to call a function that loads the data for both.
    """
    own = list(Variables({str(at): part for at, part in enumerate(parts)}).scopes.values())
    shared = [Scope(vars(module)) for module in modules]
    found = [(scope, name, value) for scope in own + shared for name, value in scope.read().items() if name[:2] != "__"]
    names, _ = _reached(parts, shared)
    empty = [
        _Empty(scope, name, value, scope in own or name in names)
        for scope, name, value in found
        if value is None or (type(value) is dict and not value)
    ]
    outer = len(_empty)
    _empty.extend(empty)
    try:
        yield
    finally:
        _undo.extend(variable.undoing() for variable in empty if variable.is_clients)
        _undo.extend(value.cache_clear for _, _, value in found if hasattr(type(value), "cache_clear"))
        del _empty[outer:]


@contextlib.contextmanager
def client_call() -> Iterator[None]:
    unfilled = [variable for variable in _empty if not variable.is_clients and not variable.is_filled()]
    try:
        yield
    finally:
        for variable in unfilled:
            variable.is_clients = variable.is_filled()


@dataclass
class _Empty:
    """A variable as the run found it."""

    scope: Scope
    name: str
    first: dict[Any, Any] | None
    is_clients: bool

    def is_filled(self) -> bool:
        return self.scope.get(self.name) is not None if self.first is None else bool(self.first)

    def undoing(self) -> Callable[[], object]:
        if self.first is None:
            return functools.partial(_reset, self.scope, self.name, self.scope.get(self.name), None)
        return functools.partial(_forget, self.first, list(self.first))


def _reached(parts: list[Any], scopes: list[Scope]) -> tuple[set[str], set[FunctionType]]:
    """The names and the functions in the code of these parts, and in the user's code that they name."""
    names: set[str] = set()
    functions: set[FunctionType] = set()
    namespaces = {id(scope): scope.read() for scope in scopes}
    seen: dict[int, object] = {}
    waiting = list(parts)
    while waiting:
        for thing in waiting:
            seen[id(thing)] = thing
            if inspect.ismodule(thing):
                if is_users(thing):
                    namespaces[id(vars(thing))] = vars(thing)
            elif any(thing is part for part in parts) or _is_users_code(thing):
                owners = list(Variables({"": thing}).owners.values())
                methods = [method for owner in owners if inspect.isclass(owner) for method in vars(owner).values()]
                for function in filter(inspect.isfunction, owners + methods):  # Variables leaves __init__ out
                    functions.add(function)
                    names |= names_in(function.__code__)
                    namespaces[id(function.__globals__)] = function.__globals__
        named = (values[name] for values in namespaces.values() for name in names & values.keys())
        waiting = [value for value in named if id(value) not in seen]
    return names, functions


def _is_users_code(thing: object) -> bool:
    module = getattr(thing, "__module__", None)
    return isinstance(module, str) and (module == "__main__" or is_users(sys.modules.get(module)))


class Strategies(contextlib.ExitStack):
    """Those of one run. What it leaves in one, such as FedAdam's moments, stays until that object runs again."""

    def __init__(self) -> None:
        super().__init__()
        self._met: set[int] = set()

    def meet(self, strategy: Any) -> None:
        if id(strategy) in self._met or not hasattr(strategy, "__weakref__"):
            return
        self._met.add(id(strategy))
        self.enter_context(_state_of(strategy))
        if hasattr(inner := vars(strategy).get("strategy"), "aggregate_evaluate"):  # as in Flower's wrappers for DP
            self.meet(inner)


@contextlib.contextmanager
def _state_of(strategy: Any) -> Iterator[None]:
    if id(strategy) not in _undo_of:
        weakref.finalize(strategy, _undo_of.pop, id(strategy))
    undo = _undo_of.setdefault(id(strategy), [])
    while undo:
        undo.pop()()
    scope, before = Scope(vars(strategy)), dict(vars(strategy))
    copies, marks = {}, {}
    for name, value in before.items():
        if isinstance(value, (dict, list, set)) or type(value).__module__.startswith("numpy"):
            with contextlib.suppress(Exception):  # what cannot be copied stays as the run leaves it
                copies[name], marks[name] = copy.deepcopy(value), mark(value)
    try:
        yield
    finally:
        for name, left in vars(strategy).items():
            if name not in before:
                undo.append(functools.partial(_remove, vars(strategy), name, left))
            elif left is not before[name] or (name in marks and marks[name] != mark(left)):
                undo.append(functools.partial(_reset, scope, name, left, copies.get(name, before[name])))


def _remove(attributes: dict[str, Any], name: str, left: object) -> None:
    if attributes.get(name) is left:
        attributes.pop(name, None)


def _reset(scope: Scope, name: str, left: object, first: object) -> None:
    if scope.read().get(name) is left:  # else the caller has set it since
        scope.write(name, first)


def _forget(cache: dict[Any, Any], keys: list[Any]) -> None:
    for key in keys:
        cache.pop(key, None)
