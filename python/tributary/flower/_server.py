"""Reads Flower's server side, a ServerApp or a strategy of either API, into a `Plan` for the coordinator.

A simulation hands whatever the coordinator cannot do to `OwnServer`. A deployed job refuses it.
"""

from __future__ import annotations

import functools
import inspect
import warnings
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, NoReturn, cast
from unittest import mock

from flwr.app import Context
from flwr.server import ServerAppComponents, SimpleClientManager
from flwr.server import strategy as legacy
from flwr.serverapp import Grid, ServerApp
from flwr.serverapp import strategy as current

from tributary import _core

from ._client import ClientCode, is_flowers
from ._errors import Unsupported
from ._settings import Config

if TYPE_CHECKING:
    from ._own_server import OwnServer

_PLAIN = (legacy.FedAvg, legacy.FedProx, current.FedAvg, current.FedProx)
_NO_CODE = "a deployed coordinator runs no code of yours"
_HARMLESS_OVERRIDES = ("summary", "evaluate")  # `evaluate` is called
_SENDING = {"send_and_receive", "push_messages", "LegacyContext"}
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

    def evaluators(self, sites: int) -> int:
        """How many of so many sites the strategy asks to evaluate."""
        if self.strategy is None or self.strategy.fraction_evaluate == 0:
            return 0 if self.strategy else sites
        least = self.strategy.min_evaluate_clients if self.is_legacy else self.strategy.min_evaluate_nodes
        return min(sites, max(int(sites * self.strategy.fraction_evaluate), int(least)))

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
                f"the strategy waits for {max(cohort, least)} sites, but there are {sites}: add sites, or set"
                " round.cohort in the job"
            )
        return int(cohort)


def simulate(
    server: Any, context: Context, job: Config, code: ClientCode, own: OwnServer, train: Callable[[Plan], Any] | None
) -> None:
    """Runs the server's side: with `train`, if given, in place of its rounds where that does the same."""
    server = _as_app(server)
    main = getattr(server, "_main", None)
    sends = bool(_SENDING & set(getattr(getattr(main, "__code__", None), "co_names", ())))

    def is_plain(strategy: Any) -> bool:
        own.strategies.meet(strategy)
        idle = not (code.obstacle or sends or own.ran or own.grid.used)
        return idle and not _obstacle(strategy, job) and getattr(strategy, "fraction_train", 1) > 0

    if train:
        own.is_plain = is_plain
    if server is None:
        code.require_coordinated()
        train(Plan()) if train else own.run_strategy(_of_all_sites(code))
    elif not isinstance(server, ServerApp):
        train(_plan(server, job)) if is_plain(server) and train else own.run_strategy(server)
    elif main:
        _run_main(server, context, job, own.grid, train, is_plain) if train else server(own.grid, context)
    else:
        with server._lifespan(context):
            parts = _components(server, context)
            plain = not _own_part(parts) and is_plain(parts.strategy or legacy.FedAvg())
            train(_legacy_plan(parts, job)) if plain and train else own.run_components(parts)


def _of_all_sites(code: ClientCode) -> Any:
    """Flower's FedAvg for an app without a server. By default it would wait for two sites."""
    if code.uses_messages:
        return current.FedAvg(min_train_nodes=1, min_evaluate_nodes=1, min_available_nodes=1)
    return legacy.FedAvg(min_fit_clients=1, min_evaluate_clients=1, min_available_clients=1)


def deploy(server: Any, context: Context, job: Config, sites: int, submit: Callable[[Plan], NoReturn]) -> None:
    """Runs the server's side up to its rounds."""
    server = _as_app(server)
    if server is None:
        submit(Plan())
    elif not isinstance(server, ServerApp):
        submit(_plan(server, job))
    elif server._main:
        _run_main(server, context, job, cast(Grid, _CountingGrid(sites)), submit, lambda strategy: True)
        raise Unsupported("the ServerApp never calls start() of a strategy")
    with server._lifespan(context):
        parts = _components(server, context)
        if own := _own_part(parts):
            raise Unsupported(f"{_NO_CODE}, so it cannot run a Server or ClientManager of your own: {own}")
        submit(_legacy_plan(parts, job))


def _as_app(server: Any) -> Any:
    if inspect.isfunction(server):
        return ServerApp(server_fn=server)
    if not isinstance(server, (ServerApp, legacy.Strategy, current.Strategy, type(None))):
        raise _core.Error(f"server is {server!r:.80}: give a ServerApp, a server_fn or a strategy such as FedAvg()")
    return server


def _components(server: ServerApp, context: Context) -> ServerAppComponents:
    stated = ServerAppComponents(server._server, server._config, server._strategy, server._client_manager)
    return server._server_fn(context) if server._server_fn else stated


def _own_part(parts: ServerAppComponents) -> str | None:
    given = (type(part) for part in (parts.server, parts.client_manager) if part is not None)
    return next((kind.__name__ for kind in given if kind is not SimpleClientManager), None)


def _legacy_plan(parts: ServerAppComponents, job: Config) -> Plan:
    rounds, timeout = (parts.config.num_rounds, parts.config.round_timeout) if parts.config else (1, None)
    return _plan(parts.strategy or legacy.FedAvg(), job, rounds=rounds, timeout_seconds=timeout)


@dataclass(frozen=True)
class _CountingGrid:
    """A ServerApp may count the nodes, but not talk to them."""

    sites: int

    def get_node_ids(self) -> list[int]:
        return list(range(1, self.sites + 1))

    def __getattr__(self, name: str) -> NoReturn:
        raise Unsupported(
            f"the ServerApp uses grid.{name}, but {_NO_CODE}: it may only call start() of FedAvg. To do without"
            " the ServerApp, pass server=FedAvg() and initial_parameters="
        )


def _run_main(
    server: ServerApp,
    context: Context,
    job: Config,
    grid: Grid,
    train: Callable[[Plan], Any],
    takes: Callable[[Any], bool],
) -> None:
    flowers = current.Strategy.start

    @functools.wraps(flowers)
    def start(strategy: Any, *positional: Any, **named: Any) -> Any:
        if not takes(strategy):
            return flowers(strategy, *positional, **named)
        call = inspect.signature(flowers).bind(strategy, *positional, **named)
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
        server(grid, context)


def _plan(strategy: Any, job: Config, **stated: Any) -> Plan:
    if obstacle := _obstacle(strategy, job):
        raise Unsupported(obstacle)
    if (base := _base(strategy)) not in _PLAIN:
        block, key, _ = _COUNTERPARTS[base.__name__]
        warnings.warn(f"the job's {block}.{key} replaces {base.__name__} and its parameters", stacklevel=2)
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


def _base(strategy: Any) -> type:
    return next(one for one in type(strategy).__mro__ if one.__module__.startswith("flwr."))


def _obstacle(strategy: Any, job: Config) -> str | None:
    """Why a coordinator cannot do this strategy's work."""
    if not isinstance(strategy, (legacy.Strategy, current.Strategy)):
        return f"{_NO_CODE}, so it cannot run the strategy {type(strategy).__name__}"
    kind, base = type(strategy), _base(strategy)
    overrides = [
        name
        for name, method in inspect.getmembers(base, inspect.isfunction)
        if not name.startswith("__")
        and name not in _HARMLESS_OVERRIDES
        and (getattr(kind, name) is not method or name in vars(strategy))
    ]
    if overrides or not (base in _PLAIN or base.__name__ in _COUNTERPARTS):
        own = f" with its own {', '.join(overrides)}" if overrides else ""
        return (
            f"{_NO_CODE}, so it cannot run the strategy {kind.__name__}{own}: pass server=FedAvg() and"
            " initial_parameters=, and set the algorithm in the job"
        )
    if base not in _PLAIN:
        block, key, value = _COUNTERPARTS[base.__name__]
        if key not in job.get(block, {}):
            return (
                f"{_NO_CODE}, so it cannot run Flower's {base.__name__}. To replace it by Tributary's, set"
                f' "{block}": {{"{key}": "{value}"}} in the job, with its parameters'
            )
    return None
