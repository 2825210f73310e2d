"""What a worker gets of its caller.

cloudpickle copies the functions and classes of a script or a notebook. A worker imports the user's other modules, and
then gives them the variables and the code that they have in the caller.
"""

from __future__ import annotations

import contextlib
import dataclasses
import enum
import functools
import hashlib
import inspect
import io
import mmap
import pickle
import sys
import types
from collections.abc import Iterator
from pathlib import Path
from typing import IO, Any

import cloudpickle
import numpy as np

from . import _relay
from ._users_code import is_users, names_in

_MADE_WITH_THE_CLASS = (types.GetSetDescriptorType, types.MemberDescriptorType)
_MISSING = dataclasses.MISSING
_CACHED = type(functools.lru_cache(abs))


@dataclasses.dataclass(frozen=True)
class ModuleState:
    """Loading this gives a module of the user's the variables that it has here, such as a rate that a script set."""

    module: types.ModuleType


def dump(things: list[object], file: IO[bytes]) -> list[Any]:
    """Writes things for `load`. Returns the open files among them, in the order by which `_relay` names them."""
    pickler = _Pickler(file)
    _dump(pickler, things)
    return pickler.files


def _dump(pickler: _Pickler, things: list[object]) -> None:
    with contextlib.ExitStack() as undo:
        for name, module in list(sys.modules.items()):
            if is_users(module) and _is_running(name) and name not in cloudpickle.list_registry_pickle_by_value():
                cloudpickle.register_pickle_by_value(module)
                undo.callback(cloudpickle.unregister_pickle_by_value, module)
        for thing in things:
            pickler.dump([thing])
        while waiting := sorted(pickler.reached - pickler.described):
            pickler.dump([ModuleState(sys.modules[waiting[0]])])
        pickler.dump([_Definitions(list(pickler.definitions))])
        pickler.dump([])


def load(file: IO[bytes]) -> Iterator[Any]:
    unpickler = pickle.Unpickler(file)
    while boxed := unpickler.load():
        yield boxed[0]


def users_modules(thing: object) -> list[types.ModuleType]:
    """The user's modules that a function or a class needs, as far as they can be told."""
    pickler = _Pickler(types.SimpleNamespace(write=lambda part: None))
    with contextlib.suppress(Exception):  # what was reached until then counts
        _dump(pickler, [thing])
    return [sys.modules[name] for name in sorted(pickler.reached)]


def mark(value: object) -> object:
    """Equal for equal values. Of one that cannot be copied, only its type counts."""
    if inspect.iscode(value):
        return value
    digest = hashlib.sha256()
    try:
        _Pickler(types.SimpleNamespace(write=lambda part: digest.update(pickle.PickleBuffer(part).raw()))).dump(value)
    except Exception:  # noqa: BLE001 - an object may refuse in any way
        return type(value).__name__
    return digest.digest()


def _is_running(name: object) -> bool:
    """To import such a module would start its simulation again."""
    module = sys.modules.get(str(name))
    return name == "__main__" or bool(getattr(getattr(module, "__spec__", None), "_initializing", False))


def _has_name(thing: Any) -> bool:
    """Whether its module holds it under its own name."""
    found: Any = sys.modules.get(str(getattr(thing, "__module__", None)))
    for part in getattr(thing, "__qualname__", "").split("."):
        found = getattr(found, part, None)
    return found is thing


def _is_log(thing: Any) -> bool:
    if not issubclass(type(thing), io.IOBase) or thing is sys.stdout or thing is sys.stderr or thing.closed:
        return False
    in_memory = isinstance(thing, (io.StringIO, io.BytesIO))
    return bool(thing.writable()) and not (in_memory and thing.tell() < len(thing.getvalue()))


@dataclasses.dataclass(frozen=True)
class _Definitions:
    """Loading this gives a script's classes and functions their names, so that they can go into task.state."""

    things: list[Any]


class _Pickler(cloudpickle.CloudPickler):  # type: ignore[misc]
    def __init__(self, file: Any) -> None:
        super().__init__(file, pickle.HIGHEST_PROTOCOL)
        self.files: list[Any] = []
        self.definitions: list[Any] = []
        self.reached: set[str] = set()  # the user's modules
        self.described: set[str] = set()
        self._cells: dict[int, types.CellType] = {}
        self._storages: dict[tuple[int, object], object] = {}

    def reducer_override(self, thing: Any) -> Any:
        self._note(thing)
        kind = type(thing)
        if issubclass(kind, types.ModuleType) and _is_running(thing.__name__):
            raise pickle.PicklingError(f"the module {thing.__name__} cannot be imported")
        if kind is ModuleState:
            self.described.add(thing.module.__name__)
            return _overlay, (list(self._variables(thing.module)),)
        if kind is _Definitions:
            return _define, (thing.things,)
        if thing is sys.stdout or thing is sys.stderr:
            return getattr, (sys, "stdout" if thing is sys.stdout else "stderr")
        if _is_log(thing):
            self.files.append(thing)
            return _relay.file, (len(self.files) - 1, isinstance(thing, io.TextIOBase))
        if kind.__name__ == "TypedStorage" and kind.__module__ == "torch.storage":  # each view makes a new one
            raw = thing._untyped_storage if hasattr(thing, "_untyped_storage") else thing._storage  # before PyTorch 2
            first = self._storages.setdefault((raw._cdata, thing.dtype), thing)
            return NotImplemented if first is thing else (_same, (first,))
        reduced = _reduced(thing) or super().reducer_override(thing)
        if kind is types.FunctionType and reduced is not NotImplemented and thing.__closure__:
            # cloudpickle gives each function new cells, so two closures would no longer share a nonlocal variable.
            make, (*arguments, _), *rest = reduced
            cells = tuple(self._cells.setdefault(id(cell), types.CellType()) for cell in thing.__closure__)
            return make, (*arguments, cells), *rest
        return reduced

    def _note(self, thing: Any) -> None:
        """Keeps the modules that a thing needs, and the definitions of the script."""
        kind = type(thing)
        if issubclass(kind, types.ModuleType):
            self._reach(thing.__name__)
        elif issubclass(kind, type) or kind in (types.FunctionType, _CACHED):
            module, named = getattr(thing, "__module__", None), _has_name(thing)
            self._reach(module)
            if named and _is_running(module) and "." not in thing.__qualname__:
                self.definitions.append(thing)
            if kind is types.FunctionType and (_is_running(module) or not named):
                self._reach(thing.__globals__.get("__name__"))
                self._reach_from(thing)

    def _reach(self, name: object) -> None:
        if isinstance(name, str) and is_users(sys.modules.get(name)) and not _is_running(name):
            self.reached.add(name)

    def _reach_from(self, function: types.FunctionType) -> None:
        """The modules that a function imports by itself, or reaches through a package, as in mine.models.Net."""
        names = names_in(function.__code__)
        values = [function.__globals__.get(name) for name in names]
        found = [*names, *(value.__name__ for value in values if isinstance(value, types.ModuleType))]
        for module in found:
            self._reach(module)
            found += [f"{module}.{name}" for name in names if f"{module}.{name}" in sys.modules]

    def _variables(self, module: types.ModuleType) -> Iterator[tuple[Any, str, object, object]]:
        """Owner, name, mark and value of all that a script may have changed in a module."""
        owners: list[Any] = [module]
        for owner in owners:
            for name, value in list(vars(owner).items()):
                if _is_log(value):
                    raise pickle.PicklingError(f"importing {module.__name__} would open its file {name} again")
                defined = isinstance(value, (type, types.FunctionType)) and value.__module__ == module.__name__
                if defined and _has_name(value):
                    if inspect.isfunction(value):  # its file may have been edited since it was imported
                        self._reach_from(value)
                        yield value, "__code__", value.__code__, value.__code__
                    elif not isinstance(value, enum.EnumMeta) and value not in owners:
                        owners.append(value)
                if not name.startswith("__" if owner is module else "_") and not isinstance(
                    value, _MADE_WITH_THE_CLASS
                ):
                    marked = mark(value)
                    yield owner, name, marked, value if isinstance(marked, bytes) else _MISSING


def _reduced(thing: Any) -> Any:
    """What cloudpickle would refuse, or copy wrongly. None for all else."""
    kind = type(thing)
    if kind is _CACHED and (not _has_name(thing) or _is_running(thing.__module__)):
        return _cached, (thing.__wrapped__, thing.cache_parameters())
    if kind is functools.cached_property:  # it holds a lock
        return kind, (thing.func,), {"attrname": thing.attrname}
    if kind.__module__ == "dataclasses":  # it knows its markers by their identity
        for name in (name for name, marker in vars(dataclasses).items() if marker is thing):
            return getattr, (dataclasses, name)
    if kind is np.memmap and isinstance(thing.base, mmap.mmap) and thing.mode != "c" and Path(thing.filename).exists():
        mode, order = "r" if thing.mode == "r" else "r+", "C" if thing.flags.c_contiguous else "F"
        return np.memmap, (thing.filename, thing.dtype, mode, thing.offset, thing.shape, order)
    return None


# ---- what the worker calls ----


def _same(thing: object) -> object:
    return thing


def _cached(function: Any, parameters: dict[str, Any]) -> Any:
    return functools.lru_cache(**parameters)(function)


def _define(things: list[Any]) -> None:
    for thing in things:
        module = sys.modules.setdefault(thing.__module__, types.ModuleType(thing.__module__))
        vars(module).setdefault(thing.__name__, thing)


def _overlay(variables: list[tuple[Any, str, object, object]]) -> None:
    for owner, name, marked, value in variables:
        imported = owner.__code__ if name == "__code__" else vars(owner).get(name, _MISSING)
        if marked != mark(imported):
            if isinstance(marked, str):
                raise pickle.UnpicklingError(f"{owner.__name__}.{name} is a {marked} that cannot be copied")
            setattr(owner, name, value)
