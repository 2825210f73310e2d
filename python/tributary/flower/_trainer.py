"""The trainer that `simulate`, `serve` and `Federation.submit` hand their work to."""

from __future__ import annotations

import contextlib
import functools
import hashlib
import inspect
import os
import sys
import tempfile
import warnings
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import numpy as np
from flwr.app import ArrayRecord, Context, RecordDict
from flwr.serverapp.strategy import Result

from tributary import _core

from . import _arrays, _job, _messages, _results, _server
from ._client import ClientCode
from ._errors import Unsupported, refusals_of_workers
from ._model import FirstModel
from ._pipes import SimulatedPipes, SitePipes, id_of
from ._project import Project
from ._server import Plan
from ._settings import Config, Settings, checked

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
    unused              handlers that need not be called, such as "query".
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
        self._code.deal(1)
        fixed = {"run": self._overrides, "train": self._train_config or {}, "evaluate": self._evaluate_config or {}}
        pipes: _core._Pipes = SitePipes(self._code, self._node_config, self._run_config, fixed)
        pipes.serve("Flower app")

    def _simulate(self, given: Any, sites: Any, **options: Any) -> _core.Run:
        _require_own_data(options)
        job, nodes, runs = {"name": "simulation", **_job.read(given)}, self._nodes(sites), []
        for block, key in ((job, "rounds"), (job, "seed"), (job.setdefault("round", {}), "cohort")):
            if (value := options.pop(key, None)) is not None:
                block[key] = value.item() if isinstance(value, np.generic) else value
        if options.get("masks"):
            job["privacy"] = {**job.get("privacy", {}), "masked": True}
        if self._code.instances and options.setdefault("workers", 1) != 1:
            raise Unsupported("client objects live in one process: leave workers= out, or give a client_fn")
        self._code.deal(len(nodes))
        places = [{"train": place, "test": place} for place in range(len(nodes))]
        shares = dict(zip(sites, places)) if isinstance(sites, dict) else places

        def train(plan: Plan) -> Result:
            if plan.evaluate_fn and "personal" in job.get("model", {}):
                raise Unsupported("evaluate_fn does not go with model.personal: the server has no whole model")
            whole, first = self._prepared(job, plan, len(nodes), nodes[0])
            with _core._scratch(tempfile.gettempdir()) as scratch:
                directory = Path(options["out"] or scratch, "flower").absolute()
                journal = _results.Journal(directory, keeps_models=bool(plan.evaluate_fn))
                first.pipes = functools.partial(SimulatedPipes, self._code, nodes, journal)
                first.trainer = options["out"] and self._fingerprint(nodes, first.settings)
                with refusals_of_workers():
                    runs.append(_core.simulate(whole, shares, first, **options))
                return _results.complete(runs[0], journal, plan, first.settings)

        self._run_server(job, len(nodes), train)
        run: _core.Run = runs[0]
        return run

    def _submit(self, federation: _core.Federation, given: Any) -> str:
        job, names = _job.read(given), []
        program = hashlib.sha256(self.program.read_bytes()).hexdigest()
        sites = job.get("round", {}).get("cohort", len(job.get("sites") or ()) or None)
        if sites is None and not (
            sites := sum(site["connected"] and not site["ejected"] for site in federation.sites())
        ):
            raise _core.Error("no site is connected, so the job must say how many to wait for: state round.cohort")
        nodes = self._nodes(_job.positive("round.cohort", sites))

        def train(plan: Plan) -> None:
            whole, first = self._prepared(job, plan, sites, nodes[0])
            if skipped := plan.after_rounds():
                warnings.warn(f"a deployed job does not run {', '.join(skipped)}", stacklevel=2)
            names.append(first.submit(federation, whole, program))
            raise _Submitted

        with contextlib.suppress(_Submitted):
            self._run_server(job, len(nodes), train)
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

    def _context(self, job: Config, node_config: Config) -> Context:
        return Context(id_of(str(job.get("name"))), 1, dict(node_config), RecordDict(), self._run_config)

    def _run_server(self, job: Config, sites: int, train: Callable[[Plan], Any]) -> None:
        server, seed = self._server, job.get("seed", 0)
        if not isinstance(seed, int):
            raise _core.Error(f"seed is {seed!r:.80}, but must be a whole number")
        with _core._repeatable(1):
            if server is None and self._project and self._project.server:
                _core._seed(seed)  # some apps draw their first model as they are imported
                server = self._project.load(self._project.server)
            _core._seed(seed)
            _server.run(server, self._context(job, {}), job, sites, train)

    def _prepared(self, job: Config, plan: Plan, sites: int, node_config: Config) -> tuple[Config, FirstModel]:
        rounds = _job.positive("rounds", job.get("rounds", _ROUNDS if plan.rounds is None else plan.rounds))
        cohort = job.get("round", {}).get("cohort")
        sites = min(sites, len(job.get("sites") or ()) or sites)
        cohort = _job.positive("round.cohort", plan.cohort(sites) if cohort is None else cohort)
        if self._initial is not None:
            arrays = self._initial
        elif plan.initial_parameters is not None:
            arrays = _arrays.read(plan.initial_parameters)
        else:
            arrays = _messages.initial_parameters(self._code, self._context(job, node_config))
        evaluates = getattr(plan.strategy, "fraction_evaluate", 1) > 0
        settings = Settings(
            _arrays.slots_of(arrays),
            self._run_config,
            _configs("train_config", rounds, plan.train_config, plan.proximal, self._train_config),
            _configs("evaluate_config", rounds, plan.evaluate_config, self._evaluate_config) if evaluates else None,
            getattr(plan.strategy, "arrayrecord_key", "arrays"),
            getattr(plan.strategy, "configrecord_key", "config"),
            getattr(plan.strategy, "weighted_by_key", "num-examples"),
            self._loss_key,
        )
        return _job.completed(job, rounds, cohort, plan.timeout_seconds), FirstModel(settings, arrays)

    def _fingerprint(self, nodes: list[Config], settings: Settings) -> str:
        """Of the client's code and all that it is told: `out` must not mix two studies."""
        digest, package = hashlib.sha256(), self._code.definition().__module__.partition(".")[0]
        modules = {name for name in list(sys.modules) if name.partition(".")[0] in (package, "__main__")}
        code: list[Any] = self._code.parts
        if self._project:  # by its files, since apps cache their data in globals
            files = (getattr(sys.modules[name], "__file__", None) for name in sorted(modules - {"__main__"}))
            folders = {Path(file).parent for file in files if file} | {self.program.parent}
            code = [file.read_bytes() for folder in sorted(folders) for file in sorted(folder.glob("*.py"))]
        _core._fingerprint([code, nodes, settings.text()], digest, modules, {})
        return digest.hexdigest()


def _require_own_data(options: Config) -> None:
    if stated := [f"{key}=" for key in ("data", "labels", "partition") if options.get(key) is not None]:
        raise Unsupported(f"a Flower app loads its own data, by its node_config: leave out {', '.join(stated)}")


def _configs(what: str, rounds: int, *layers: Any) -> Config | list[Config]:
    def of(server_round: int) -> Config:
        configs = (layer(server_round) if callable(layer) else layer for layer in layers if layer is not None)
        return {key: value for config in configs for key, value in checked(what, config).items()}

    return [of(server_round) for server_round in range(1, rounds + 1)] if any(map(callable, layers)) else of(1)
