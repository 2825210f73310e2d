"""One simulated run of an app: by the coordinator if its strategy is FedAvg, else by its own server side.

Only the run shows whether the coordinator can take the replies, and whether the server ends after one start(). If not,
it raises `StartOver`, and the caller runs the app again without the coordinator.
"""

from __future__ import annotations

import contextlib
import functools
import hashlib
import json
import os
import secrets
import sys
import tempfile
from pathlib import Path
from typing import TYPE_CHECKING, Any, NoReturn, cast

from flwr.app import Context, RecordDict
from flwr.serverapp.strategy import Result

from tributary import _core
from tributary._server import _Function

from . import _job, _out, _server
from ._errors import StartOver, Unsupported, refusals_of_workers
from ._grid import Options, SimulatedGrid, Sites
from ._own_server import OwnServer
from ._pipes import SimulatedPipes, id_of
from ._results import Follower, Journal
from ._rounds import Rounds
from ._server import Plan
from ._settings import Config

if TYPE_CHECKING:
    from ._trainer import Trainer

_OWN_KEYS = ("name", "rounds", "seed", "study", "purpose", "reference")
_OWN_OPTIONS = ("out", "quiet", "workers", "threads", "dropout", "on_round")
_RULES_FOR_ONE_UPDATE = (  # others, such as krum, keep the quorum of any job
    "weighted-mean",
    "unweighted-mean",
    "median",
    "trimmed-mean",
    "geometric-median",
    "norm-clipped-mean",
)


class Simulation:
    """`names` are the caller's names of the sites, if it has given any."""

    def __init__(
        self, app: Trainer, job: Config, nodes: list[Config], names: list[str] | None, options: Config
    ) -> None:
        self._app, self._job, self._nodes, self._names, self._options = app, job, nodes, names, options
        self._out = Path(options["out"]).absolute() if options["out"] else None
        self._run_id = self._stored_id() or secrets.randbits(56)
        self._run: Any = None
        self._claimed = self._has_written = False

    def _stored_id(self) -> int | None:
        """A run that resumes keeps its id. Releases up to e71cf6d4 took it from the job's name."""
        if _began_in_a_release(self._out):
            return id_of(self._job["name"])
        return Journal(self._out / "flower").run_id() if self._out else None

    def run(self, tries_coordinator: bool) -> _core.Run:
        app, options, count = self._app, self._options, len(self._nodes)
        names = self._names or [f"site-{place + 1:0{max(2, len(str(count)))}}" for place in range(count)]
        rounds = Rounds(names, {"train": app._train_config, "evaluate": app._evaluate_config}, app._loss_key, options)
        with _core._scratch(tempfile.gettempdir()) as directory:
            self._scratch = Path(directory)
            sites = Sites(app._code, self._nodes, app._run_config, self._run_id, self._scratch)
            own = OwnServer(
                SimulatedGrid(sites, self._grid_options(), rounds, self._scratch), rounds, self._job, app._initial
            )
            rounds.before_first_message = functools.partial(self._claim, own)
            context = Context(self._run_id, 1, {}, RecordDict(), app._run_config)
            train = self._coordinated if tries_coordinator and not (self._out and _out.is_claimed(self._out)) else None
            server_side = app._server_side(self._job, app._code.generators.respects_app)
            with server_side as server, own.watching(options["quiet"]):
                _server.simulate(server, context, self._job, app._code, own, train)
            if self._run is None:
                self._run = self._finished(rounds, own)
        self._run._parameters["run_config"] = app._run_config
        return cast(_core.Run, self._run)

    # ---- by the app's own server side ----

    def _grid_options(self) -> Options:
        options, torch = self._options, sys.modules.get("torch")
        threads, dropout = _job.positive("threads", options.get("threads", 1)), options.get("dropout") or 0
        if not isinstance(dropout, (int, float)) or not 0 <= dropout < 1:
            raise _core.Error(f"dropout is {dropout!r:.80} but must be at least 0 and below 1")
        several = sys.platform == "linux" and threads == 1 and not (torch and torch.cuda.is_available())
        workers = options.get("workers", min(len(os.sched_getaffinity(0)), len(self._nodes), 32) if several else 1)
        if workers not in range(1, _core._MOST_WORKERS + 1):
            raise _core.Error(f"workers is {workers} but must be 1 to {_core._MOST_WORKERS}")
        return Options(
            0 if options.get("workers") == 1 else workers, threads, self._job.get("seed", 0), dropout, options["quiet"]
        )

    def _claim(self, own: OwnServer) -> None:
        """Refuses what only a coordinator would do. Secure aggregation must never be left out in silence."""
        if self._run:
            self._start_over("the ServerApp goes on with the grid after its FedAvg")
        if self._claimed:
            return
        self._claimed = True
        if keys := self._for_coordinator():
            raise Unsupported(
                f"{own.name} runs as it is, without a coordinator, and would ignore {', '.join(keys)}: leave that"
                " out, or pass server=FedAvg() and initial_parameters="
            )
        if "rounds" in self._job:
            _job.positive("rounds", self._job["rounds"])
        if self._out:
            study = {"job": self._job, "server": own.name, "run_config": self._app._run_config, "sites": self._nodes}
            _out.claim(self._out, {**study, "dropout": self._options.get("dropout") or 0})

    def _for_coordinator(self) -> list[str]:
        """The job's keys and the caller's options that only a coordinator would obey."""
        blocks = {key: value for key, value in self._job.items() if key not in _OWN_KEYS}
        keys = [f"{key}.{inner}" for key, value in blocks.items() if isinstance(value, dict) for inner in value]
        keys += [key for key, value in blocks.items() if not isinstance(value, dict)]
        stated = {key for key, value in self._options.items() if value is not None and value is not False}
        keys += [f"{key}=" for key in sorted(stated - set(_OWN_OPTIONS))]
        if "on_round" in stated and _Function("on_round", self._options["on_round"]).takes_context:
            keys.append("the context of on_round=")
        return keys

    def _finished(self, rounds: Rounds, own: OwnServer) -> _core.Run:
        if not own.ran and not own.grid.used:
            raise Unsupported("the ServerApp neither calls start() of a strategy nor sends a message")
        run = rounds.finish()
        run.job = {"seed": 0, **{key: self._job[key] for key in _OWN_KEYS if key in self._job}, "rounds": rounds.round}
        run.summary = {"sites": len(self._nodes), "dropout": self._options.get("dropout") or 0}
        run._parameters = {"server": own.name.removeprefix("the strategy ")}
        if self._out:
            _out.write(self._out, run)
        return run  # type: ignore[no-any-return]

    # ---- by the coordinator ----

    def _start_over(self, reason: str) -> NoReturn:
        if keys := self._for_coordinator():
            raise Unsupported(f"{reason}. Without {', '.join(keys)}, Flower's own FedAvg would run the app") from None
        if self._out and self._has_written:
            _out.set_aside(self._out)
        raise StartOver(reason) from None

    def _coordinated(self, plan: Plan) -> Result:
        if self._run:
            self._start_over("the ServerApp calls start() more than once")
        if plan.evaluate_fn and "personal" in self._job.get("model", {}):
            raise Unsupported("evaluate_fn does not go with model.personal: the server has no whole model")
        try:
            return self._trained(plan)
        except Unsupported as refusal:
            self._start_over(str(refusal))

    def _trained(self, plan: Plan) -> Result:
        app, job, nodes = self._app, self._job, self._nodes
        live, generators = not _began_in_a_release(self._out), app._code.generators
        with generators.call(None):  # it may ask a client for the first model
            whole, first = app._prepared(job, plan, len(nodes), nodes[0], self._run_id, live)
        told = [first.settings.text(), *([_described(app._config_layers(plan)), plan.evaluators(len(nodes))] * live)]
        first.trainer = self._out and self._fingerprint(*told)
        one_will_do = job.get("aggregation", {}).get("rule", "weighted-mean") in _RULES_FOR_ONE_UPDATE
        if live and one_will_do and not self._options.get("dropout") and not job.get("privacy", {}).get("masked"):
            whole["round"].setdefault("quorum", 1)  # as in Flower, a site without examples holds nobody up
        journal = Journal((self._out or self._scratch) / "flower")
        first.pipes = functools.partial(SimulatedPipes, app._code, nodes, journal, self._run_id)
        follower = Follower(
            journal, plan, first.settings, self._run_id, job.get("seed", 0), bool(self._out), generators.respects_app
        )
        if live:
            follower.configures(app._config_layers(plan), whole, len(nodes))
        first.follower = follower
        places = [{"train": place, "test": place} for place in range(len(nodes))]
        self._has_written = True
        with refusals_of_workers():
            self._run = _core.simulate(
                whole, dict(zip(self._names, places)) if self._names else places, first, **self._options
            )
        return follower.complete(self._run)

    def _fingerprint(self, *told: object) -> str:
        """Of the client's code and all that it is told: `out` must not mix two studies."""
        app = self._app
        digest, package = hashlib.sha256(), app._code.definition().__module__.partition(".")[0]
        modules = {name for name in list(sys.modules) if name.partition(".")[0] in (package, "__main__")}
        code: list[Any] = app._code.parts
        if app._project:  # by its files, since apps cache their data in globals
            files = (getattr(sys.modules[name], "__file__", None) for name in sorted(modules - {"__main__"}))
            folders = {Path(file).parent for file in files if file} | {app.program.parent}
            code = [file.read_bytes() for folder in sorted(folders) for file in sorted(folder.glob("*.py"))]
        _core._fingerprint([code, self._nodes, *told], digest, modules, {})
        return digest.hexdigest()


def _began_in_a_release(out: Path | None) -> bool:
    """Up to e71cf6d4, the job listed every round's config, and had the quorum of any job."""
    if not out:
        return False
    with contextlib.suppress(OSError, ValueError, LookupError):
        stored = json.loads((out / "simulation.json").read_bytes())["job"]
        return not json.loads(stored["model"]["external"]["settings"]).get("live")
    return False


def respects_seeds(out: str | os.PathLike[str] | None) -> bool:
    """A run that began with the app's seeds replaced goes on so, or its first model and its split would change."""
    return not out or not (_began_in_a_release(Path(out)) or Journal(Path(out, "flower")).replaces_seeds())


def _described(layers: dict[str, list[Any]]) -> list[object]:
    """A fingerprint sees into dicts and functions, but not into Flower's records."""
    return [layer if callable(layer) else dict(layer) for each in layers.values() for layer in each]
