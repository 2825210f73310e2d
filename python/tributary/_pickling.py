"""Copies a trainer and its data into a new Python process.

`pickle` names a class by its module, but a worker cannot import a script or a notebook. So their functions and
classes travel by value, with the globals that they name. The user's other modules are imported, and then given the
variables and the code that they have in the caller. The package must install without dependencies, at sites that
reach no registry, so it cannot rely on cloudpickle.
"""

from __future__ import annotations

import contextlib
import dataclasses
import enum
import functools
import hashlib
import importlib
import inspect
import io
import marshal
import mmap
import pickle
import re
import sys
import sysconfig
import types
import typing
from collections.abc import Iterator
from pathlib import Path
from typing import IO, Any

import numpy as np

from . import _relay
from ._variables import global_names

_FUNCTION_FIELDS = (
    "__defaults__",
    "__kwdefaults__",
    "__dict__",
    "__module__",
    "__qualname__",
    "__doc__",
    "__annotations__",
)
_CLASS_FIELDS = ("__module__", "__qualname__", "__slots__", "__orig_bases__")  # needed to make the class
_MADE_WITH_THE_CLASS = (types.GetSetDescriptorType, types.MemberDescriptorType)
_STANDARD_LIBRARY = Path(sysconfig.get_path("stdlib"))
_MAX_OWN_MODULES = 100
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
    for thing in things:
        pickler.dump([thing])
    while waiting := sorted(pickler.reached - pickler.described):
        pickler.dump([ModuleState(sys.modules[waiting[0]])])
    pickler.dump([])


def load(file: IO[bytes]) -> Iterator[Any]:
    unpickler = pickle.Unpickler(file)
    while boxed := unpickler.load():
        yield boxed[0]


def is_users(module: object) -> bool:
    """Whether it is a module in Python, and of no library."""
    variables = getattr(module, "__dict__", {})
    file = variables.get("__file__")
    return isinstance(file, str) and _is_users_file(str(variables.get("__name__")), file)


@functools.cache  # a run asks many times, about thousands of modules
def _is_users_file(name: str, file: str) -> bool:
    package = name.partition(".")[0]
    if not file.endswith(".py") or package == "tributary":
        return False
    path = Path(file)
    if {"site-packages", "dist-packages"} & set(path.parts) or path.is_relative_to(_STANDARD_LIBRARY):
        return False
    depth = name.count(".") + (path.name == "__init__.py")
    return not _is_library(package, path.parents[min(depth, len(path.parents) - 1)])


@functools.cache
def _is_library(package: str, root: Path) -> bool:
    """Whether pip has put it there, or it is as large as a library's checkout. To compare one would take minutes."""
    for record in root.glob("*.dist-info/RECORD"):
        with contextlib.suppress(OSError):
            if re.search(rf"(?m)^{re.escape(package)}(/|\.py,)", record.read_text(errors="replace")):
                return True
    return sum(name.startswith(f"{package}.") for name in list(sys.modules)) > _MAX_OWN_MODULES


def users_modules(thing: object) -> list[types.ModuleType]:
    """The user's modules that a function or a class needs, as far as they can be told."""
    pickler = _Pickler(types.SimpleNamespace(write=lambda part: None))
    with contextlib.suppress(Exception):  # what was reached until then counts
        _dump(pickler, [thing])
    return [sys.modules[name] for name in sorted(pickler.reached)]


def _is_importable(name: object) -> bool:
    """To import a module that is still running would start its simulation again."""
    module = sys.modules.get(name) if isinstance(name, str) else None
    running = getattr(getattr(module, "__spec__", None), "_initializing", False)
    return module is not None and name != "__main__" and not running


def _has_name(thing: Any) -> bool:
    """Whether an import finds it."""
    if not _is_importable(module := getattr(thing, "__module__", None)):
        return False
    found = sys.modules[str(module)]
    for part in thing.__qualname__.split("."):
        found = getattr(found, part, None)  # type: ignore[assignment]
    return found is thing


def _names(code: types.CodeType) -> set[str]:
    return set(code.co_names).union(*(_names(inner) for inner in code.co_consts if inspect.iscode(inner)))


@dataclasses.dataclass(frozen=True, eq=False)
class _Globals:
    """Stands for the globals that some functions share."""

    values: dict[str, Any]

    @property
    def module(self) -> str | None:
        name = self.values.get("__name__", "")
        return name if getattr(sys.modules.get(name), "__dict__", None) is self.values else None


class _Pickler(pickle.Pickler):
    def __init__(self, file: Any) -> None:
        super().__init__(file, pickle.HIGHEST_PROTOCOL)
        self.files: list[Any] = []
        self.reached: set[str] = set()  # the user's modules
        self.described: set[str] = set()
        self._globals: dict[int, _Globals] = {}
        self._storages: dict[tuple[int, object], object] = {}

    def _reach(self, name: object) -> None:
        if isinstance(name, str) and _is_importable(name) and is_users(sys.modules[name]):
            self.reached.add(name)

    def reducer_override(self, thing: Any) -> Any:
        kind = type(thing)
        if issubclass(kind, type) or kind in (types.FunctionType, _CACHED):
            return self._definition(thing)
        if issubclass(kind, types.ModuleType):
            if thing.__name__ == "__main__" or not _is_importable(thing.__name__):
                raise pickle.PicklingError(f"the module {thing.__name__} cannot be imported")
            self._reach(thing.__name__)
            return importlib.import_module, (thing.__name__,)
        if kind is ModuleState:
            self.described.add(thing.module.__name__)
            return _overlay, (list(self._variables(thing.module)),)
        if kind is _Globals:
            return _globals, (thing.module, _is_importable(thing.module), thing.values.get("__name__"))
        if thing is sys.stdout or thing is sys.stderr:
            return getattr, (sys, "stdout" if thing is sys.stdout else "stderr")
        if _is_log(thing):
            self.files.append(thing)
            return _relay.file, (len(self.files) - 1, isinstance(thing, io.TextIOBase))
        if kind.__name__ == "TypedStorage" and kind.__module__ == "torch.storage":  # each view makes a new one
            raw = thing._untyped_storage if hasattr(thing, "_untyped_storage") else thing._storage  # before PyTorch 2
            first = self._storages.setdefault((raw._cdata, thing.dtype), thing)
            return NotImplemented if first is thing else (_same, (first,))
        return _reduced(thing)

    def _definition(self, thing: Any) -> Any:
        if _has_name(thing):
            self._reach(thing.__module__)
            return NotImplemented
        if isinstance(thing, type):
            return _class(thing)
        if type(thing) is _CACHED:
            return _cached, (thing.__wrapped__, thing.cache_parameters())
        shared = self._globals.setdefault(id(thing.__globals__), _Globals(thing.__globals__))
        self._reach(shared.module)
        named = {"__package__"} | global_names(thing.__code__) if not _is_importable(shared.module) else set()
        values = {name: shared.values[name] for name in sorted(named) if name in shared.values}
        fields = {name: getattr(thing, name) for name in _FUNCTION_FIELDS}
        state = values, fields, self._imports(thing.__code__, list(values.values()))
        return _function, (thing.__code__, shared, thing.__name__, thing.__closure__), state, None, None, _fill_function

    def _imports(self, code: types.CodeType, values: list[Any]) -> list[types.ModuleType]:
        """The submodules that code reaches through a package, as in sklearn.metrics.f1_score."""
        names = _names(code)
        for name in names:  # what it imports by itself
            self._reach(name)
        found = [value for value in values if isinstance(value, types.ModuleType)]
        for module in found:
            below = (sys.modules.get(f"{module.__name__}.{name}") for name in sorted(names))
            found += [inner for inner in below if inner and inner.__name__.startswith(f"{module.__name__}.")]
        return found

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
                        self._imports(value.__code__, [])
                        yield value, "__code__", value.__code__, value.__code__
                    elif not isinstance(value, enum.EnumMeta) and value not in owners:
                        owners.append(value)
                if not name.startswith("__" if owner is module else "_") and not isinstance(
                    value, _MADE_WITH_THE_CLASS
                ):
                    mark = _mark(value)
                    yield owner, name, mark, value if isinstance(mark, bytes) else _MISSING


def _is_log(thing: Any) -> bool:
    if not issubclass(type(thing), io.IOBase) or thing is sys.stdout or thing is sys.stderr or thing.closed:
        return False
    in_memory = isinstance(thing, (io.StringIO, io.BytesIO))
    return bool(thing.writable()) and not (in_memory and thing.tell() < len(thing.getvalue()))


def _mark(value: object) -> object:
    """Equal for equal values. Of one that cannot be copied, only its type counts."""
    if inspect.iscode(value):
        return value
    digest = hashlib.sha256()
    try:
        _Pickler(types.SimpleNamespace(write=lambda part: digest.update(pickle.PickleBuffer(part).raw()))).dump(value)
    except Exception:  # noqa: BLE001 - an object may refuse in any way
        return type(value).__name__
    return digest.digest()


def _reduced(thing: Any) -> Any:
    """The parts of functions and classes that pickle does not know."""
    kind = type(thing)
    if kind is types.CodeType:
        return marshal.loads, (marshal.dumps(thing),)
    if kind is types.CellType:
        try:
            return _cell, (), (thing.cell_contents,), None, None, _fill_cell
        except ValueError:  # its variable has no value yet
            return _cell, ()
    if kind is types.MethodType and inspect.isfunction(thing.__func__):
        return _method, (thing.__func__, thing.__self__)
    if kind in (classmethod, staticmethod):
        return kind, (thing.__func__,)
    if kind is property:
        return property, (thing.fget, thing.fset, thing.fdel, thing.__doc__)
    if kind is functools.cached_property:
        return kind, (thing.func,), {"attrname": thing.attrname}
    if kind is types.MappingProxyType:
        return _read_only, (dict(thing),)
    if kind is typing.TypeVar and not _is_importable(thing.__module__):
        return typing.TypeVar, (thing.__name__,)
    if kind.__module__ == "dataclasses":  # it knows its markers by their identity
        for name in (name for name, marker in vars(dataclasses).items() if marker is thing):
            return getattr, (dataclasses, name)
    if kind is np.memmap and isinstance(thing.base, mmap.mmap) and thing.mode != "c" and Path(thing.filename).exists():
        mode, order = "r" if thing.mode == "r" else "r+", "C" if thing.flags.c_contiguous else "F"
        return np.memmap, (thing.filename, thing.dtype, mode, thing.offset, thing.shape, order)
    return NotImplemented


def _class(kind: Any) -> Any:
    if not kind.__flags__ & 1 << 9:  # not written in Python
        return NotImplemented
    own = {**vars(kind), "__qualname__": kind.__qualname__}
    first = {name: own.pop(name) for name in _CLASS_FIELDS if name in own}
    own = {name: value for name, value in own.items() if not isinstance(value, _MADE_WITH_THE_CLASS)}
    own.pop("_abc_impl", None)
    if issubclass(kind, enum.Enum):
        first.update({name: member.value for name, member in kind.__members__.items()})
        methods = (types.FunctionType, property, classmethod, staticmethod)
        own = {name: value for name, value in own.items() if isinstance(value, methods) and name != "__new__"}
    return _new_class, (type(kind), kind.__name__, kind.__bases__, first), own, None, None, _fill_class


# ---- what the worker calls ----


def _globals(module: str | None, importable: bool, name: str | None) -> dict[str, Any]:
    values: dict[str, Any] = {"__name__": name}
    if module is not None:
        made = (
            importlib.import_module(module) if importable else sys.modules.setdefault(module, types.ModuleType(module))
        )
        values = vars(made)
    values.setdefault("__builtins__", __builtins__)
    return values


def _function(code: types.CodeType, values: dict[str, Any], name: str, closure: Any) -> Any:
    return types.FunctionType(code, values, name, None, closure)


def _fill_function(function: Any, state: tuple[dict[str, Any], dict[str, Any], object]) -> None:
    function.__globals__.update(state[0])
    for name, value in state[1].items():
        setattr(function, name, value)


def _same(thing: object) -> object:
    return thing


def _cached(function: Any, parameters: dict[str, Any]) -> Any:
    return functools.lru_cache(**parameters)(function)


def _cell() -> types.CellType:
    return types.CellType()


def _fill_cell(cell: types.CellType, state: tuple[object]) -> None:
    (cell.cell_contents,) = state


def _method(function: Any, owner: object) -> Any:
    return types.MethodType(function, owner)


def _read_only(values: dict[Any, Any]) -> Any:
    return types.MappingProxyType(values)


def _new_class(meta: type, name: str, bases: tuple[type, ...], first: dict[str, Any]) -> type:
    def body(namespace: dict[str, Any]) -> None:
        for key, value in first.items():  # an enum's namespace watches each assignment
            namespace[key] = value

    kind = types.new_class(name, bases, {"metaclass": meta}, body)
    if kind.__qualname__ == name and kind.__module__ == "__main__":  # so that its objects can go into task.state
        vars(sys.modules["__main__"]).setdefault(name, kind)
    return kind


def _fill_class(kind: type, attributes: dict[str, Any]) -> None:
    for name, value in attributes.items():
        setattr(kind, name, value)


def _overlay(variables: list[tuple[Any, str, object, object]]) -> None:
    for owner, name, mark, value in variables:
        imported = owner.__code__ if name == "__code__" else vars(owner).get(name, _MISSING)
        if mark != _mark(imported):
            if isinstance(mark, str):
                raise pickle.UnpicklingError(f"{owner.__name__}.{name} is a {mark} that cannot be copied")
            setattr(owner, name, value)
