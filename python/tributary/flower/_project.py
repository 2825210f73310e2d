"""Finds an app by its directory, or by MODULE:ATTRIBUTE."""

from __future__ import annotations

import contextlib
import importlib
import importlib.machinery
import operator
import sys
import weakref
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from types import ModuleType
from typing import Any

import tomli  # Flower brings it
from flwr.common.config import flatten_dict

from tributary import _core
from tributary._users_code import is_users

from ._settings import Config

_SEEN_DEPTH, _SEEN_ITEMS = 4, 1000  # settings are small, and data is not worth the time


@dataclass
class _Import:
    """A module of an app that this package has imported, and the caller has not."""

    root: Path
    together: object  # the same for modules that were loaded at the same time
    variables: dict[str, object] = field(default_factory=dict)  # as we left them
    edited: set[str] = field(default_factory=set)


_imported: weakref.WeakKeyDictionary[ModuleType, _Import] = weakref.WeakKeyDictionary()
_at_work: list[Project] = []


def _variables(module: ModuleType) -> dict[str, object]:
    """Differs after a variable is set, or an item or attribute of a small one."""
    own = (module.__name__.partition(".")[0], "types", "argparse")

    def named(values: Any, depth: int) -> dict[str, object]:
        plain = ((name, value) for name, value in values.items() if not isinstance(value, ModuleType))
        return {name: seen(value, depth) for name, value in plain if not name.startswith("__")}

    def seen(value: Any, depth: int) -> object:
        kind = type(value)
        if kind in (bool, int, float, str):
            return [value]  # in a list, NaN equals itself
        if depth and issubclass(kind, (dict, list, set, tuple)) and len(value) <= _SEEN_ITEMS:
            items = [*value, *value.values()] if isinstance(value, dict) else value
            return [seen(item, depth - 1) for item in items]
        if depth and str((value if issubclass(kind, type) else kind).__module__).partition(".")[0] in own:
            return id(value), named(getattr(value, "__dict__", {}), depth - 1)
        return id(value)

    return named(vars(module), _SEEN_DEPTH)


@dataclass(frozen=True)
class Project:
    """An app's components are named, not imported: a site needs nothing of the server's side."""

    root: Path
    client: str
    server: str | None = None
    run_config: Config = field(default_factory=dict)
    sites: int | None = None

    @staticmethod
    def at(place: str) -> Project:
        path = Path(place).expanduser().resolve()
        if ":" in place and not path.exists():
            return Project(Path.cwd(), place)
        file = path if path.suffix == ".toml" else path / "pyproject.toml"
        try:
            flwr = tomli.loads(file.read_text(encoding="utf-8"))["tool"]["flwr"]
            components, federations = flwr["app"]["components"], flwr.get("federations", {})
            sites = federations.get(federations.get("default"), {}).get("options", {}).get("num-supernodes")
            run_config = flatten_dict(flwr["app"].get("config"))
            return Project(file.parent, components["clientapp"], components.get("serverapp"), run_config, sites)
        except (OSError, ValueError) as failure:
            raise _core.Error(
                f"{file} cannot be read ({failure}): name a Flower app's directory, or MODULE:ATTRIBUTE"
            ) from None
        except (KeyError, TypeError):
            raise _core.Error(f"{file} is no Flower app's: it lacks tool.flwr.app.components.clientapp") from None

    def load(self, reference: str) -> Any:
        module, _, attribute = reference.partition(":")
        self._put_first(module.partition(".")[0])
        try:
            with (
                self.importing(),
                contextlib.redirect_stdout(sys.stderr),
            ):  # at a site, standard output belongs to the protocol
                loaded = importlib.import_module(module)
        except ModuleNotFoundError as failure:
            raise _core.Error(
                f"{reference} cannot be imported in {self.root} ({failure}): check the name, and install the app's"
                " dependencies"
            ) from None
        try:
            return operator.attrgetter(attribute)(loaded)
        except AttributeError:
            raise _core.Error(f"{reference} is not found: {loaded.__file__} has no {attribute!r}") from None

    def load_anew(self, reference: str) -> Any:
        """Imports the app's modules again, so that their globals have their first values."""
        self._forget()
        return self.load(reference)

    def load_apart(self, reference: str) -> Any:
        """The same beside the modules that are loaded, as a server has its own process in Flower."""
        loaded = self._forget()
        try:
            return self.load(reference)
        finally:
            sys.modules.update({name: module for name, module in loaded.items() if name not in sys.modules})

    def users_modules(self) -> list[ModuleType]:
        return list(filter(is_users, self._modules().values()))

    def callers_modules(self) -> list[ModuleType]:
        """Those of the app's modules that the caller had imported. It may have set variables in them."""
        return [module for module in self.users_modules() if module not in _imported]

    @contextlib.contextmanager
    def importing(self) -> Iterator[None]:
        """What happens to the app's modules outside of this is the caller's doing."""
        if not _at_work:
            self._hand_over_edited()
        before = {id(module): module for module in list(sys.modules.values())}
        _at_work.append(self)
        try:
            yield
        finally:
            _at_work.pop()
            modules = self._modules().values()
            together = next((_imported[module].together for module in modules if module in _imported), object())
            for module in modules:
                if id(module) not in before:
                    _imported.setdefault(module, _Import(self.root, together))
            if not _at_work:
                for module, record in list(_imported.items()):
                    record.variables = _variables(module)

    def _hand_over_edited(self) -> None:
        """A new import would lose what the caller has set in a module. So it is the caller's, with its siblings."""
        for module, record in list(_imported.items()):
            now = _variables(module)
            record.edited |= {name for name, seen in now.items() if record.variables.get(name) != seen}
        ours = {module: record for module, record in list(_imported.items()) if record.root == self.root}
        if not (edited := [module for module, record in ours.items() if record.edited]):
            return
        self._put_first(self.client.partition(":")[0].partition(".")[0])
        self._forget()
        kept = [module for module in ours if any(ours[module].together is ours[each].together for each in edited)]
        for module in kept:
            sys.modules[module.__name__] = module
            del _imported[module]
        for module in edited:
            sys.modules[module.__name__] = module
            values = {name: value for name, value in vars(module).items() if name in ours[module].edited}
            for other in kept:
                if other.__name__ == module.__name__:  # the client's side and the server's each had a copy
                    vars(other).update(values)

    def _modules(self) -> dict[str, ModuleType]:
        """Those of the app's package, and the user's others in its directory."""
        package, found = self.client.partition(":")[0].partition(".")[0], {}
        for name, module in list(sys.modules.items()):
            beside = is_users(module) and Path(str(module.__file__)).absolute().is_relative_to(self.root)
            running = getattr(vars(module).get("__spec__"), "_initializing", False) if beside else False
            if (beside or name.partition(".")[0] == package) and name != "__main__" and not running:
                found[name] = module
        return found

    def _forget(self) -> dict[str, ModuleType]:
        ours = {name: module for name, module in self._modules().items() if module in _imported}
        for name in ours:
            del sys.modules[name]
            parent, _, child = name.rpartition(".")
            if parent in sys.modules and parent not in ours:  # or `from parent import child` would find it
                vars(sys.modules[parent]).pop(child, None)
        return ours

    def _put_first(self, package: str) -> None:
        """Apps from one template share a package name. Python would hand out the one that it imported first."""
        if sys.path[:1] != [str(self.root)]:
            sys.path.insert(0, str(self.root))
        importlib.invalidate_caches()
        if importlib.machinery.PathFinder.find_spec(package, [str(self.root)]):
            loaded = [name for name in sys.modules if name.partition(".")[0] == package]
            files = filter(None, (getattr(sys.modules[name], "__file__", None) for name in loaded))
            if not all(Path(file).absolute().is_relative_to(self.root) for file in files):
                for name in loaded:
                    del sys.modules[name]
