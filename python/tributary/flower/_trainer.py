"""The trainer that `simulate`, `serve` and `Federation.submit` hand their work to."""

from __future__ import annotations

import contextlib
import dataclasses
import hashlib
import inspect
import os
import warnings
from collections.abc import Callable, Collection, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from types import ModuleType
from typing import Any, NoReturn

import numpy as np
from flwr.app import ArrayRecord, Context, RecordDict

from tributary import _core, _worker_copy

from . import _arrays, _job, _leftovers, _messages, _server
from ._client import ClientCode
from ._errors import StartOver, Unsupported, refusals_of_workers
from ._generators import Generators
from ._model import FirstModel
from ._pipes import SitePipes, id_of
from ._project import Project
from ._server import Plan
from ._settings import Config, Settings, checked, config_of
from ._simulation import Simulation, respects_seeds

_ROUNDS = 10  # as for every trainer


def trainer(
    app: Any,
    *,
    server: Any = None,
    initial_parameters: Any = None,
    run_config: Mapping[str, Any] | None = None,
    node_config: Mapping[str, Any] | None = None,
    train_config: Mapping[str, Any] | Callable[[int], Mapping[str, Any]] | None = None,
    evaluate_config: Mapping[str, Any] | Callable[[int], Mapping[str, Any]] | None = None,
    loss_key: str | None = None,
    unused: Collection[str] = (),
    program: str | os.PathLike[str] | None = None,
) -> Trainer:
    """Makes Flower's client code a trainer for `tributary.simulate`, `tributary.serve` and `Federation.submit`.

    app                 an app's directory, "module:attribute", a ClientApp, a client_fn, a NumPyClient or Client,
                        its class, or a list with a client for each site.
    server              a ServerApp, a server_fn or a strategy. Default: the directory's.
    initial_parameters  an ArrayRecord, a torch Module, a state dict or a list of arrays. Default: the server's, or
                        else those of get_parameters.
    run_config          laid over the directory's.
    node_config         of this site. A simulation adds partition-id and num-partitions.
    train_config        a dict, or a function of the round; laid over the server's. So is evaluate_config.
    loss_key            the metric of @app.evaluate() that is the loss, if its name does not say so.
    unused              handlers that a coordinator need not call, such as "query".
    program             the file that deployed sites agree on. Default: the one that defines the client.
    """
    project = Project.at(os.fspath(app)) if isinstance(app, (str, os.PathLike)) else None
    overrides = checked("run_config", run_config or {})
    if project and project.run_config and (unknown := sorted(overrides.keys() - project.run_config.keys())):
        raise _core.Error(f"run_config has {', '.join(unknown)}, but the app knows {', '.join(project.run_config)}")
    return Trainer(
        ClientCode(project.load(project.client) if project else app, [unused] if isinstance(unused, str) else unused),
        project,
        server,
        None if initial_parameters is None else _arrays.read(initial_parameters),
        overrides,
        checked("node_config", node_config or {}),
        train_config,
        evaluate_config,
        loss_key,
        program,
    )


def model(federation: _core.Federation, job: str) -> ArrayRecord:
    """The newest model of a deployed Flower job, with the app's names, shapes and types."""
    settings = Settings.of(federation._ask("GET", "jobs", job, "spec"))
    return _arrays.record(_arrays.from_tensors(settings.slots, federation.results(job).weights))


class _Submitted(BaseException):
    """Leaves a ServerApp's main(), which would go on with a result that does not exist yet."""


@dataclass(frozen=True, repr=False, eq=False)
class Trainer:
    """A Flower app, as `trainer` returns it."""

    _code: ClientCode
    _project: Project | None
    _server: Any
    _initial: _arrays.Arrays | None
    _overrides: Config
    _node_config: Config
    _train_config: Any
    _evaluate_config: Any
    _loss_key: str | None
    _program: str | os.PathLike[str] | None

    @property
    def program(self) -> Path:
        """The file that each site names as `trainers.program`."""
        with contextlib.suppress(TypeError, OSError):
            if (file := Path(self._program or inspect.getfile(self._code.definition()))).is_file():
                return file
        raise _core.Error(
            f"real sites agree on the file of a trainer, and {self._program or 'the client'} is not in one: name it"
            " by program="
        )

    @property
    def _run_config(self) -> Config:
        return {**(self._project.run_config if self._project else {}), **self._overrides}

    def _serve(self, data: Any) -> None:
        _require_own_data({"data": data})
        self._code.require_coordinated()
        self._code.deal(1)
        fixed = {"run": self._overrides, "train": self._train_config or {}, "evaluate": self._evaluate_config or {}}
        pipes: _core._Pipes = SitePipes(self._code, self._node_config, self._run_config, fixed)
        pipes.serve("Flower app")

    def _simulate(self, given: Any, sites: Any, **options: Any) -> _core.Run:
        _require_own_data(options)
        job, nodes = {"name": "simulation", **_job.read(given)}, self._nodes(sites)
        for block, key in ((job, "rounds"), (job, "seed"), (job.setdefault("round", {}), "cohort")):
            if (value := options.pop(key, None)) is not None:
                block[key] = value.item() if isinstance(value, np.generic) else value
        if options.get("masks"):
            job["privacy"] = {**job.get("privacy", {}), "masked": True}
        if self._code.instances and options.setdefault("workers", 1) != 1:
            raise Unsupported("client objects live in one process: leave workers= out, or give a client_fn")
        names = list(sites) if isinstance(sites, dict) else None
        try:
            return self._attempt(job, nodes, names, options, tries_coordinator=True)
        except StartOver as reason:
            warnings.warn(
                f"Tributary's coordinator cannot take this app ({reason}), so the run starts again with Flower's own"
                " FedAvg. What the first attempt has changed in your objects or files stays changed. A strategy that"
                " overrides a method, such as its aggregation, needs no first attempt",
                stacklevel=3,
            )
        with refusals_of_workers():
            return self._attempt(job, nodes, names, options, tries_coordinator=False)

    def _attempt(
        self, job: Config, nodes: list[Config], names: list[str] | None, options: Config, tries_coordinator: bool
    ) -> _core.Run:
        app, generators = self, Generators(respects_seeds(options["out"]))
        with contextlib.ExitStack() as during:
            during.enter_context(self._importing())
            _leftovers.take_back()
            if self._project:
                with _core._repeatable(1):
                    code = ClientCode.imported(self._project, self._code.unused, _seed_of(job), generators)
                app = dataclasses.replace(self, _code=code)
            app._code.generators = generators
            if generators.seeded and not generators.respects_app:
                warnings.warn(
                    f"an older release has begun the run in {options['out']}, so the app's own seed is still replaced,"
                    " and workers may split the data differently: name a new out=",
                    stacklevel=4,
                )
            modules = app._modules()
            _leftovers.warn_of_filled_caches(app._code.parts, modules)
            during.enter_context(_leftovers.caches_in(app._code.parts, modules))
            app._code.deal(len(nodes))
            return Simulation(app, job, nodes, names, options).run(tries_coordinator)

    def _importing(self) -> contextlib.AbstractContextManager[None]:
        return self._project.importing() if self._project else contextlib.nullcontext()

    def _modules(self) -> list[ModuleType]:
        """Where the client's code could cache something that outlives the run."""
        return self._project.users_modules() if self._project else _worker_copy.users_modules(self._code.definition())

    def _submit(self, federation: _core.Federation, given: Any) -> str:
        self._code.require_coordinated()
        job = _job.read(given)
        names: list[str] = []
        program = hashlib.sha256(self.program.read_bytes()).hexdigest()
        sites = job.get("round", {}).get("cohort", len(job.get("sites") or ()) or None)
        if sites is None and not (
            sites := sum(site["connected"] and not site["ejected"] for site in federation.sites())
        ):
            raise _core.Error("no site is connected, so the job must say how many to wait for: set round.cohort")
        nodes = self._nodes(_job.positive("round.cohort", sites))

        def submit(plan: Plan) -> NoReturn:
            whole, first = self._prepared(job, plan, sites, nodes[0], context.run_id, live=False)
            if 0 < plan.evaluators(sites) < sites:
                warnings.warn("in a deployed job every site evaluates, whatever fraction_evaluate is", stacklevel=2)
            if skipped := plan.after_rounds():
                warnings.warn(f"a deployed job does not run {', '.join(skipped)}", stacklevel=2)
            names.append(first.submit(federation, whole, program))
            raise _Submitted

        context = Context(id_of(str(job.get("name"))), 1, {}, RecordDict(), self._run_config)
        with contextlib.suppress(_Submitted), self._importing(), self._server_side(job) as server:
            _server.deploy(server, context, job, len(nodes), submit)
        return names[0]

    def _nodes(self, sites: Any) -> list[Config]:
        if sites is None:
            sites = self._code.count or (self._project and self._project.sites)
        if not isinstance(sites, (dict, list)):
            sites = [{}] * _job.positive("sites", _core._keys(sites))
        own = list(sites.values()) if isinstance(sites, dict) else sites
        if not own or not all(isinstance(config, dict) for config in own):
            raise _core.Error("a Flower app loads its own data: give the number of sites, or each site's node_config")
        return [
            {"partition-id": place, "num-partitions": len(own), **self._node_config, **checked("node_config", config)}
            for place, config in enumerate(own)
        ]

    @contextlib.contextmanager
    def _server_side(self, job: Config, respects_seeds: bool = True) -> Iterator[Any]:
        """Gives the server, under the job's seed unless its import sets another."""
        server, seed, generators = self._server, _seed_of(job), Generators(respects_seeds)
        with _core._repeatable(1), contextlib.ExitStack() as during:
            if server is None and self._project and self._project.server:
                _core._seed(seed)  # some apps draw their first model as they are imported
                with generators.watching():
                    server = self._project.load_apart(self._project.server)
                during.enter_context(_leftovers.caches_in(self._code.parts, self._modules()))
            generators.seed(seed)
            yield server

    def _config_layers(self, plan: Plan) -> dict[str, list[Any]]:
        train, evaluate = (
            [plan.train_config, plan.proximal, self._train_config],
            [plan.evaluate_config, self._evaluate_config],
        )
        return {
            action: [each for each in layers if each is not None]
            for action, layers in (("train", train), ("evaluate", evaluate))
        }

    def _prepared(
        self, job: Config, plan: Plan, sites: int, node_config: Config, run_id: int, live: bool
    ) -> tuple[Config, FirstModel]:
        """The job for the coordinator. Unless it is `live`, it holds every round's configs."""
        rounds = _job.positive("rounds", job.get("rounds", _ROUNDS if plan.rounds is None else plan.rounds))
        cohort = job.get("round", {}).get("cohort")
        sites = min(sites, len(job.get("sites") or ()) or sites)
        cohort = _job.positive("round.cohort", plan.cohort(sites) if cohort is None else cohort)
        if self._initial is not None:
            arrays = self._initial
        elif plan.initial_parameters is not None:
            arrays = _arrays.read(plan.initial_parameters)
        else:
            context = Context(run_id, 1, dict(node_config), RecordDict(), self._run_config)
            arrays = _messages.initial_parameters(self._code, context)
        evaluates = getattr(plan.strategy, "fraction_evaluate", 1) > 0
        layers = {"train": [], "evaluate": []} if live else self._config_layers(plan)
        settings = Settings(
            _arrays.slots_of(arrays),
            self._run_config,
            _configs("train_config", rounds, layers["train"]),
            _configs("evaluate_config", rounds, layers["evaluate"]) if evaluates else None,
            getattr(plan.strategy, "arrayrecord_key", "arrays"),
            getattr(plan.strategy, "configrecord_key", "config"),
            getattr(plan.strategy, "weighted_by_key", "num-examples"),
            self._loss_key,
            live,
        )
        return _job.completed(job, rounds, cohort, plan.timeout_seconds), FirstModel(settings, arrays)


def _seed_of(job: Config) -> int:
    if not isinstance(seed := job.get("seed", 0), int):
        raise _core.Error(f"seed is {seed!r:.80}, but must be a whole number")
    return seed


def _require_own_data(options: Config) -> None:
    if stated := [f"{key}=" for key in ("data", "labels", "partition", "test") if options.get(key) is not None]:
        raise Unsupported(f"a Flower app loads its own data, by its node_config: leave out {', '.join(stated)}")


def _configs(what: str, rounds: int, layers: list[Any]) -> Config | list[Config]:
    if any(map(callable, layers)):
        return [config_of(what, layers, server_round) for server_round in range(1, rounds + 1)]
    return config_of(what, layers, 1)
