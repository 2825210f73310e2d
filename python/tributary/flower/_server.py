"""Reads Flower's server side, a ServerApp or a strategy of either API, into a `Plan`."""

from __future__ import annotations

import inspect
import warnings
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any, NoReturn, cast
from unittest import mock

from flwr.app import Context
from flwr.server import ServerAppComponents, SimpleClientManager
from flwr.server import strategy as legacy
from flwr.serverapp import Grid, ServerApp
from flwr.serverapp import strategy as current

from tributary import _core

from ._client import is_flowers
from ._errors import Unsupported
from ._settings import Config

_PLAIN = (legacy.FedAvg, legacy.FedProx, current.FedAvg, current.FedProx)
_HARMLESS_OVERRIDES = ("summary", "evaluate")  # `evaluate` is called
_COUNTERPARTS = {
    "FedAvgM": ("server", "optimizer", "momentum"),
    "FedAdam": ("server", "optimizer", "adam"),
    "FedAdagrad": ("server", "optimizer", "adagrad"),
    "FedYogi": ("server", "optimizer", "yogi"),
    "FedMedian": ("aggregation", "rule", "median"),
    "FedTrimmedAvg": ("aggregation", "rule", "trimmed-mean"),
    "Krum": ("aggregation", "rule", "krum"),
}


@dataclass(frozen=True)
class Plan:
    """What the server's side asks for. A config is a dict, a function of the round, or None."""

    strategy: Any = None
    initial_parameters: Any = None
    rounds: int | None = None
    timeout_seconds: float | None = None
    train_config: Any = None
    evaluate_config: Any = None
    evaluate_fn: Callable[..., Any] | None = None
    proximal: Config = field(default_factory=dict)
    has_main: bool = False

    @property
    def is_legacy(self) -> bool:
        return isinstance(self.strategy, legacy.Strategy)

    def after_rounds(self) -> list[str]:
        """Names the user's code that needs the results of rounds."""
        fields = vars(self.strategy) if self.strategy else {}
        names = [name for name, own in fields.items() if "_metrics_aggr" in name and own and not is_flowers(own)]
        return names + ["evaluate_fn"] * bool(self.evaluate_fn) + ["the ServerApp's code after start()"] * self.has_main

    def cohort(self, sites: int) -> int:
        """How many of so many sites the strategy samples."""
        strategy = self.strategy
        if strategy is None:
            return sites
        if self.is_legacy:
            cohort, least = strategy.num_fit_clients(sites)
        else:
            cohort = max(int(sites * strategy.fraction_train), strategy.min_train_nodes)
            least = strategy.min_available_nodes
        if max(cohort, least) > sites:
            raise _core.Error(
                f"the strategy waits for {max(cohort, least)} sites, but there are {sites}: add sites, or state"
                " round.cohort in the job"
            )
        return int(cohort)


def run(server: Any, context: Context, job: Config, sites: int, train: Callable[[Plan], Any]) -> None:
    """Runs the server's side, with `train` in place of its rounds."""
    if inspect.isfunction(server):
        server = ServerApp(server_fn=server)
    if server is None:
        train(Plan())
    elif not isinstance(server, ServerApp):
        train(_plan(server, job))
    elif server._main:
        _run_main(server, context, job, sites, train)
    else:
        with server._lifespan(context):
            stated = ServerAppComponents(server._server, server._config, server._strategy, server._client_manager)
            parts = server._server_fn(context) if server._server_fn else stated
            for own in (parts.server, parts.client_manager):
                if own is not None and type(own) is not SimpleClientManager:
                    raise Unsupported(f"a Server or ClientManager of your own is not supported: {type(own).__name__}")
            rounds, timeout = (parts.config.num_rounds, parts.config.round_timeout) if parts.config else (1, None)
            train(_plan(parts.strategy or legacy.FedAvg(), job, rounds=rounds, timeout_seconds=timeout))


@dataclass(frozen=True)
class _CountingGrid:
    """A ServerApp may count the nodes, but not talk to them."""

    sites: int

    def get_node_ids(self) -> list[int]:
        return list(range(1, self.sites + 1))

    def __getattr__(self, name: str) -> NoReturn:
        raise Unsupported(
            f"the ServerApp uses grid.{name}, but messages and workflows of its own are not supported: it may only"
            " call start() of a strategy. To do without it, pass server=FedAvg() and initial_parameters="
        )


def _run_main(server: ServerApp, context: Context, job: Config, sites: int, train: Callable[[Plan], Any]) -> None:
    signature, started = inspect.signature(current.Strategy.start), False

    def start(*positional: Any, **named: Any) -> Any:
        nonlocal started
        if started:
            raise Unsupported("the ServerApp calls start() twice, but a job is one run of one strategy")
        started = True
        call = signature.bind(*positional, **named)
        call.apply_defaults()
        given = call.arguments
        return train(
            _plan(
                given["self"],
                job,
                initial_parameters=given["initial_arrays"],
                rounds=given["num_rounds"],
                timeout_seconds=given["timeout"],
                train_config=given["train_config"],
                evaluate_config=given["evaluate_config"],
                evaluate_fn=given["evaluate_fn"],
                has_main=True,
            )
        )

    # The app makes its strategy inside main(), so the class is the only place to step in.
    with mock.patch.object(current.Strategy, "start", start):
        server(cast(Grid, _CountingGrid(sites)), context)
    if not started:
        raise Unsupported("the ServerApp never calls start() of a strategy")


def _plan(strategy: Any, job: Config, **stated: Any) -> Plan:
    _require_supported(strategy, job)
    if 0 < strategy.fraction_evaluate < 1:
        warnings.warn(f"fraction_evaluate is {strategy.fraction_evaluate}, but every site evaluates", stacklevel=2)
    if isinstance(strategy, current.FedProx):
        stated["proximal"] = {"proximal-mu": strategy.proximal_mu}
    if isinstance(strategy, legacy.FedProx):
        stated["proximal"] = {"proximal_mu": strategy.proximal_mu}
    if isinstance(strategy, legacy.FedAvg):
        evaluates = strategy.evaluate_fn or type(strategy).evaluate is not legacy.FedAvg.evaluate
        stated.update(
            initial_parameters=strategy.initial_parameters,
            train_config=strategy.on_fit_config_fn,
            evaluate_config=strategy.on_evaluate_config_fn,
            evaluate_fn=strategy.evaluate if evaluates else None,
        )
    return Plan(strategy, **stated)


def _require_supported(strategy: Any, job: Config) -> None:
    if not isinstance(strategy, (legacy.Strategy, current.Strategy)):
        raise _core.Error(f"server is {strategy!r:.80}: give a ServerApp, a server_fn or a strategy such as FedAvg()")
    kind = type(strategy)
    base = next(one for one in kind.__mro__ if one.__module__.startswith("flwr."))
    overrides = [
        name
        for name, method in inspect.getmembers(base, inspect.isfunction)
        if not name.startswith("__")
        and name not in _HARMLESS_OVERRIDES
        and (getattr(kind, name) is not method or name in vars(strategy))
    ]
    if overrides or not (base in _PLAIN or base.__name__ in _COUNTERPARTS):
        own = f" with its own {', '.join(overrides)}" if overrides else ""
        raise Unsupported(
            f"the strategy {kind.__name__}{own} is not supported, since the coordinator aggregates: pass"
            " server=FedAvg() and initial_parameters=, and state the algorithm in the job"
        )
    if base not in _PLAIN:
        block, key, value = _COUNTERPARTS[base.__name__]
        if key not in job.get(block, {}):
            raise Unsupported(
                f"the strategy {base.__name__} is not supported as it is. To replace it by Tributary's, state"
                f' "{block}": {{"{key}": "{value}"}} in the job, with its parameters'
            )
        warnings.warn(f"the job's {block}.{key} replaces {base.__name__} and its parameters", stacklevel=2)
