"""Every form of Flower's client code as a ClientApp, and what in it cannot run here."""

from __future__ import annotations

import contextlib
import copy
import inspect
from collections.abc import Callable, Collection
from typing import Any

from flwr.app import Context
from flwr.client import Client, NumPyClient
from flwr.clientapp import ClientApp

from tributary import _core
from tributary._worker_copy import ModuleState

from ._errors import Unsupported
from ._generators import Generators
from ._project import Project

_CLIENTS = (NumPyClient, Client)
_SECURE = 'set "privacy": {"masked": True} in the job for secure aggregation'
_CLIPPED = "set update.clipping-norm in the job, which clips but adds no noise"
_MODS_THAT_NEED_A_SERVER = {
    "secagg_mod": _SECURE,
    "secaggplus_mod": _SECURE,
    "fixedclipping_mod": _CLIPPED,
    "adaptiveclipping_mod": _CLIPPED,
}


class ClientCode:
    """The user's client. Flower has no public way to list handlers and mods, so this reads private fields."""

    def __init__(self, given: Any, unused: Collection[str]) -> None:
        self.given, self.unused = given, list(unused)
        self.origin: tuple[Project, int] | None = None  # and the seed under which it was imported
        self.generators = Generators()  # only a simulation uses them
        self.count = len(given) if isinstance(given, (list, tuple)) else None
        self.instances = list(given) if self.count else [given] if isinstance(given, _CLIENTS) else []
        self._of_node: dict[int, Any] = {}
        self.app = given if isinstance(given, ClientApp) else ClientApp(client_fn=self._client_fn())
        self.uses_messages = self.app._call is None
        handlers = {name.removesuffix(".default"): call for name, call in self.app._registered_funcs.items()}
        self.obstacle: str | None = None  # why only its own server side can run it
        if others := sorted(handlers.keys() - {"train", "evaluate", *unused}):
            self.obstacle = (
                f"the ClientApp handles {', '.join(others)}, but a coordinator sends no queries and no custom actions."
                f" If training does without them, pass unused={others}"
            )
        elif self.uses_messages and "train" not in handlers:
            raise Unsupported("the ClientApp has neither a client_fn nor an @app.train() function")
        self.evaluates = not self.uses_messages or "evaluate" in handlers
        self.parts = _unwrapped(handlers.get("train") or self.app._call or handlers[others[0]])
        if "evaluate" in handlers:
            self.parts += _unwrapped(handlers["evaluate"])
        for part in self.parts:
            if is_flowers(part) and (advice := _MODS_THAT_NEED_A_SERVER.get(part.__name__)):
                self.obstacle = f"the mod {part.__name__} needs Flower's own server: remove it, and {advice}"
        if self.app is not given:
            self.parts = [getattr(one, "numpy_client", one) for one in self.instances or [given]]

    @staticmethod
    def imported(project: Project, unused: Collection[str], seed: int, generators: Generators) -> ClientCode:
        """Of a new import, which has nothing of an earlier run."""
        generators.seed(seed)
        with generators.watching():
            code = ClientCode(project.load_anew(project.client), unused)
        code.origin, code.generators = (project, seed), generators
        return code

    def __reduce_ex__(self, protocol: Any) -> Any:
        """A worker imports a directory's app itself, and so shares no global with its server side."""
        generators = Generators(self.generators.respects_app)
        if not self.origin:
            return _arriving, (generators,), {**vars(self), "generators": generators}
        project, seed = self.origin
        modules = [ModuleState(module) for module in project.callers_modules()]
        return _arriving, (generators,), (project, self.unused, seed, generators, modules)

    def __setstate__(self, state: Any) -> None:
        vars(self).pop("_importing").close()
        vars(self).update(state if isinstance(state, dict) else vars(ClientCode.imported(*state[:4])))

    def require_coordinated(self) -> None:
        if self.obstacle:
            raise Unsupported(self.obstacle)

    def definition(self) -> Any:
        """The user's class or function that trains."""
        first = inspect.unwrap(getattr(self.parts[0], "func", self.parts[0]))
        return first if inspect.isclass(first) or inspect.isroutine(first) else type(first)

    def deal(self, sites: int) -> None:
        """Gives each node an object of its own, where objects were given. Node ids count from 1."""
        if self.count not in (None, sites):
            raise _core.Error(f"there are {self.count} clients for {sites} sites: give one for each")
        objects = self.instances
        if objects and len(objects) < sites:
            try:
                objects = [copy.deepcopy(self.given) for _ in range(sites)]
            except (TypeError, RuntimeError) as failure:
                raise _core.Error(f"the client cannot be copied ({failure}): give a list, one for each site") from None
        self._of_node = dict(enumerate(objects, 1))

    def _client_fn(self) -> Callable[[Context], Client]:
        given = self.given
        makes = issubclass(given, _CLIENTS) if inspect.isclass(given) else callable(given)
        if type(given).__name__ == "ServerApp" or not (makes or self.instances):
            raise _core.Error(
                f"the app is {given!r:.80}: give a ClientApp, a client_fn, a NumPyClient, its class, a list of"
                " clients, or an app's directory"
            )

        def client_fn(context: Context) -> Client:
            client = _called(given, context) if makes else self._of_node.get(context.node_id, self.instances[0])
            if not isinstance(client, _CLIENTS):
                raise Unsupported(f"the client is a {type(client).__name__}, but must be a NumPyClient or a Client")
            return client.to_client()

        return client_fn


def _arriving(generators: Generators) -> ClientCode:
    """A worker imports the user's modules while it unpickles the client's state, and they may seed."""
    code, importing = object.__new__(ClientCode), contextlib.ExitStack()
    importing.enter_context(generators.watching())
    vars(code)["_importing"] = importing
    return code


def _called(factory: Callable[..., Any], context: Context) -> Any:
    """Calls a client_fn as Flower does, and a class with the arguments that its names ask for."""
    cid = str(context.node_config.get("partition-id", context.node_id))
    parameters = inspect.signature(factory).parameters.values()
    named = [one for one in parameters if one.kind not in (one.VAR_POSITIONAL, one.VAR_KEYWORD)]
    if not inspect.isclass(factory) and named and all(one.default is not one.empty for one in named[1:]):
        return factory(cid if named[0].name == "cid" or named[0].annotation in (str, "str") else context)
    known = {key.replace("-", "_"): value for key, value in {**context.run_config, **context.node_config}.items()}
    offered = {"cid": cid, **known, "context": context}
    if lacking := [one.name for one in named if one.name not in offered and one.default is one.empty]:
        raise Unsupported(f"the client needs the arguments {', '.join(lacking)}: give a client_fn that makes it")
    return factory(**{one.name: offered[one.name] for one in named if one.name in offered})


def is_flowers(part: Any) -> bool:
    return inspect.isfunction(part) and (part.__module__ or "").startswith("flwr.")


def _unwrapped(handler: Any) -> list[Any]:
    """The user's function, then the mods that Flower has wrapped around it."""
    held = inspect.getclosurevars(handler).nonlocals if is_flowers(handler) else {}
    if "_mod" in held:
        return [*_unwrapped(held["_ffn"]), held["_mod"]]
    return _unwrapped(held["client_fn"]) if "client_fn" in held else [handler]
