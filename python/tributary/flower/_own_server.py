"""Runs an app's own server side as it is, on a grid of simulated sites. No coordinator takes part."""

from __future__ import annotations

import concurrent.futures
import contextlib
import functools
import importlib
import inspect
import logging
from collections.abc import Callable, Iterable, Iterator
from types import SimpleNamespace
from typing import Any, NoReturn
from unittest import mock

from flwr.common import ndarrays_to_parameters
from flwr.common.constant import SUPERLINK_NODE_ID
from flwr.server import ServerAppComponents, ServerConfig, SimpleClientManager
from flwr.server import strategy as legacy
from flwr.server.compat.grid_client_proxy import GridClientProxy
from flwr.serverapp import strategy as current
from flwr.supercore.task_identity import TaskIdentity

from tributary import _core

from . import _arrays, _leftovers
from ._grid import SimulatedGrid
from ._rounds import Rounds
from ._settings import Config

_legacy_server = importlib.import_module("flwr.server.server")
_sampling = importlib.import_module("flwr.serverapp.strategy.strategy_utils")

_WATCHED = {
    current.Strategy: ("start", "configure_train", "aggregate_train", "aggregate_evaluate"),
    legacy.Strategy: ("initialize_parameters", "configure_fit", "aggregate_fit", "aggregate_evaluate", "evaluate"),
}
_ROUNDS = 10  # as for every trainer


class OwnServer:
    """`is_plain(strategy)` says whether the coordinator does its work instead."""

    def __init__(self, grid: SimulatedGrid, rounds: Rounds, job: Config, initial: _arrays.Arrays | None) -> None:
        self.grid, self._rounds, self._stated_rounds, self._initial = grid, rounds, job.get("rounds"), initial
        self.is_plain: Callable[[Any], bool] = lambda strategy: False
        self.name = "the ServerApp"
        self.ran = False
        self.strategies = _leftovers.Strategies()
        rounds.ignores_job = "rounds" in job
        self._open: set[str] = set()
        self._ends_round: str | None = None  # the last call of a round, known only for Flower's own start()

    @contextlib.contextmanager
    def watching(self, quiet: bool) -> Iterator[None]:
        """An app makes its strategy by itself, so Flower's base classes are the only place to step in."""
        with contextlib.ExitStack() as undo:
            undo.enter_context(self.strategies)

            def patch(owner: object, name: str, value: object) -> None:
                undo.enter_context(mock.patch.object(owner, name, value))

            for base, names in _WATCHED.items():
                patch(base, "__getattribute__", self._lookup(names))
            futures = SimpleNamespace(ThreadPoolExecutor=self._pool, wait=self._wait)
            patch(_legacy_server, "concurrent", SimpleNamespace(futures=futures))
            patch(_sampling, "sleep", self._too_few)
            patch(
                SimpleClientManager, "wait_for", lambda manager, num_clients, timeout=0: self._has(manager, num_clients)
            )
            for name, value in (("_task_id", 1), ("_run_id", self.grid.run.run_id), ("_node_id", SUPERLINK_NODE_ID)):
                patch(TaskIdentity, name, value)
            if quiet:
                logger = logging.getLogger("flwr")
                undo.callback(logger.setLevel, logger.level)
                logger.setLevel(max(logger.level, logging.WARNING))
            undo.callback(self.grid.close)
            with self.grid.failing():
                yield

    def _too_few(self, _seconds: float) -> NoReturn:
        sites = len(self.grid.get_node_ids())
        raise _core.Error(f"the strategy waits for more sites than the {sites} that there are: add sites")

    def _has(self, manager: Any, count: int) -> bool:
        if manager.num_available() < count:
            self._too_few(0)
        return True

    def _pool(self, max_workers: int | None) -> concurrent.futures.ThreadPoolExecutor:
        """A single worker takes the sites in order, since they may draw from one generator."""
        return concurrent.futures.ThreadPoolExecutor(max_workers if self.grid.is_parallel else 1)

    def _wait(self, fs: Iterable[Any], timeout: float | None = None) -> tuple[list[Any], set[Any]]:
        """Flower takes replies in the order of their addresses in memory, which would change a sum's last bits."""
        with self.grid.failing():
            done, waiting = concurrent.futures.wait(fs, timeout)
        return sorted(done, key=lambda each: 0 if each.exception() else each.result()[0].node_id), waiting

    # ---- the forms of a server ----

    def run_strategy(self, strategy: Any) -> None:
        if isinstance(strategy, legacy.Strategy):
            self.run_components(ServerAppComponents(strategy=strategy, config=ServerConfig(_ROUNDS)))
        elif self._initial is None:
            raise _core.Error(f"{type(strategy).__name__} needs a first model: give initial_parameters=")
        else:
            strategy.start(self.grid, _arrays.record(self._initial), _ROUNDS)

    def run_components(self, parts: ServerAppComponents) -> None:
        server, config = _legacy_server.init_defaults(parts.server, parts.config, parts.strategy, parts.client_manager)
        self._takes_over(server.strategy)
        self._rounds.ignores_job = False
        for node in self.grid.get_node_ids():
            server.client_manager().register(GridClientProxy(node, self.grid, self.grid.run.run_id))
        _legacy_server.run_fl(server, ServerConfig(self._stated_rounds or config.num_rounds, config.round_timeout))
        self._rounds.model = self._named(server.parameters)

    def _named(self, parameters: Any) -> Any:
        """A legacy server's arrays get the names of `initial_parameters`."""
        if self._initial is None or len(parameters.tensors) != len(self._initial):
            return parameters
        return dict(zip(self._initial, _arrays.read(parameters).values()))

    # ---- what a strategy does ----

    def _takes_over(self, strategy: Any) -> None:
        self.name, self.ran = f"the strategy {type(strategy).__name__}", True
        self._rounds.before_first_message()

    def _lookup(self, names: tuple[str, ...]) -> Callable[[Any, str], Any]:
        def lookup(strategy: Any, name: str) -> Any:
            found = object.__getattribute__(strategy, name)
            return functools.partial(self._call, strategy, name, found) if name in names else found

        return lookup

    def _call(self, strategy: Any, name: str, method: Any, /, *positional: Any, **named: Any) -> Any:
        self.strategies.meet(strategy)
        if name in self._open or (name == "start" and self.is_plain(strategy)):  # one strategy may wrap another
            return method(*positional, **named)
        self._open.add(name)
        try:
            if name == "start":
                return self._start(strategy, method, inspect.signature(method).bind(*positional, **named))
            if name.startswith("configure_"):
                self._takes_over(strategy)
                self._rounds.has_strategy = True
                self._rounds.weight_key = getattr(strategy, "weighted_by_key", self._rounds.weight_key)
                self._rounds.begin()
            result = method(*positional, **named)
        finally:
            self._open.discard(name)
        if name == "initialize_parameters" and self._initial is not None:
            return ndarrays_to_parameters(list(self._initial.values()))
        if result is not None:
            self._heard(name, result, isinstance(strategy, legacy.Strategy))
        if name == self._ends_round:
            self._rounds.show()
        return result

    def _heard(self, name: str, result: Any, is_legacy: bool) -> None:
        rounds = self._rounds
        if name in ("aggregate_train", "aggregate_fit"):
            rounds.model = rounds.model if result[0] is None else result[0]
            rounds.aggregated["train"] = dict(result[1] or {})
        elif name in ("aggregate_evaluate", "evaluate"):
            loss = {"loss": result[0]} if is_legacy and result[0] is not None else {}
            scores = {**dict((result[1] if is_legacy else result) or {}), **loss}
            if name == "evaluate":
                rounds.central[rounds.round] = scores
            else:
                rounds.aggregated["evaluate"] = scores

    def _start(self, strategy: Any, start: Any, call: inspect.BoundArguments) -> Any:
        self._takes_over(strategy)
        rounds, given, first = self._rounds, call.arguments, self._rounds.round
        if self._stated_rounds:
            rounds.ignores_job = bool(first) or "num_rounds" not in call.signature.parameters
            given["num_rounds"] = self._stated_rounds
        if self._initial is not None and "initial_arrays" in given and not first:
            given["initial_arrays"] = _arrays.record(self._initial)
        rounds.model = given.get("initial_arrays", rounds.model)
        if evaluate := given.get("evaluate_fn"):

            def evaluate_fn(*positional: Any, **named: Any) -> Any:
                if (scores := evaluate(*positional, **named)) is not None:
                    rounds.central[rounds.round] = dict(scores)
                if self._ends_round:
                    rounds.show()
                return scores

            given["evaluate_fn"] = evaluate_fn
        if getattr(start, "__func__", None) is current.Strategy.start:
            self._ends_round = "evaluate_fn" if evaluate else "aggregate_evaluate"
            if not evaluate:
                rounds.show()
        try:
            result = start(*call.args, **call.kwargs)
        finally:
            self._ends_round = None
        if isinstance(result, current.Result):  # a start() of one's own may evaluate and step by itself
            rounds.model = result.arrays or rounds.model
            rounds.central.update({first + at: dict(each) for at, each in result.evaluate_metrics_serverapp.items()})
        return result
