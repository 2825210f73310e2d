"""A simulated app's metrics, from the workers to the `Run` and to Flower's `Result`."""

from __future__ import annotations

import contextlib
import functools
import random
import warnings
import zlib
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import numpy as np
from flwr.app import MetricRecord, RecordDict
from flwr.common import ndarrays_to_parameters
from flwr.serverapp.strategy import Result

from tributary import _core
from tributary._files import write_whole
from tributary._server import guarded

from . import _arrays
from ._generators import Generators
from ._messages import Reply
from ._server import Plan
from ._settings import Config, Settings, config_of, from_json, to_json

_TAKEN = ("round", "site", "examples", "updates", "dropped", "loss")


@dataclass(frozen=True)
class Journal:
    """What the workers and the caller leave for each other. It outlives a kill if the simulation has `out`."""

    directory: Path

    def model(self, server_round: int) -> Path:
        return self.directory / f"round-{server_round}.f32"

    def run_id(self) -> int | None:
        file = self.directory / "run-id"
        return int(file.read_bytes()) if file.exists() else None

    def replaces_seeds(self) -> bool:
        """Whether release d3dfaffe has begun this run, and so has replaced the app's own seeds."""
        return self.run_id() is not None and not (self.directory / "own-seeds").exists()

    def note_start(self, run_id: int, respects_seeds: bool) -> None:
        if respects_seeds:
            write_whole(self.directory / "own-seeds", b"")
        write_whole(self.directory / "run-id", str(run_id).encode())

    def orders(self, server_round: int) -> Config:
        """A round's configs, and the nodes that evaluate."""
        return dict(from_json((self.directory / f"orders-{server_round}.json").read_text()))

    def note_orders(self, server_round: int, orders: Config) -> None:
        write_whole(self.directory / f"orders-{server_round}.json", to_json(orders).encode())

    def note_reply(self, action: str, server_round: int, site: str, reply: Reply) -> None:
        self.directory.mkdir(exist_ok=True)
        line = to_json([action, server_round, site, {**vars(reply), "arrays": {}}])
        with open(self.directory / "replies.jsonl", "ab", buffering=0) as file:
            file.write(f"\n{line}\n".encode())  # a kill may have cut the line before

    def replies(self, start: int) -> Iterator[tuple[int, str, int, str, Reply]]:
        """From that byte on: where each ends, its action, round and site."""
        with contextlib.suppress(FileNotFoundError), open(self.directory / "replies.jsonl", "rb") as file:
            file.seek(start)
            for line in file:
                start += len(line)
                with contextlib.suppress(ValueError):
                    action, server_round, site, reply = from_json(line.decode())
                    yield start, action, server_round, site, Reply(**reply)


def _named(action: str, metrics: Config) -> Config:
    if action == "train":
        return {key if key.startswith("train") else f"train_{key}": value for key, value in metrics.items()}
    return {f"eval_{key}" if key in _TAKEN else key: value for key, value in metrics.items()}


def columns(action: str, reply: Reply) -> Config:
    """A reply's metrics, under names that keep training and evaluation apart."""
    if action == "train" or reply.loss is None:
        return _named(action, reply.metrics)
    others = {key: value for key, value in reply.metrics.items() if (key, value) != ("loss", reply.loss)}
    return {**_named(action, others), "loss": reply.loss}


class Table:
    """The app's metrics, by round and site."""

    def __init__(self) -> None:
        self._rows: dict[tuple[int, str], Config] = {}

    def add(self, at: int, action: str, replies: dict[str, Reply], aggregated: Config) -> Config:
        """Returns the round's columns: weighted means, unless the strategy has aggregated a metric itself."""
        for site, reply in replies.items():
            count = {"train_examples" if action == "train" else "examples": reply.examples} if reply.examples else {}
            self._rows.setdefault((at, site), {"round": at, "site": site}).update(columns(action, reply), **count)
        means = _means(
            [(reply.examples, columns(action, reply)) for _, reply in sorted(replies.items()) if reply.examples]
        )
        return {**means, **columns(action, Reply({}, 0, aggregated.get("loss"), aggregated))}

    def by_site(self) -> list[Config]:
        rows = [self._rows[key] for key in sorted(self._rows)]
        if broken := [row["round"] for row in rows if not np.isfinite(row.get("loss") or 0).all()]:
            warnings.warn(f"the app's loss is not finite, first in round {broken[0]}: check the model", stacklevel=1)
        return rows


class Follower:
    """Calls FedAvg's functions round by round, while the coordinator aggregates. After a kill it catches up."""

    def __init__(
        self,
        journal: Journal,
        plan: Plan,
        settings: Settings,
        run_id: int,
        seed: int,
        keeps_models: bool,
        respects_seeds: bool,
    ) -> None:
        self._generators = Generators(respects_seeds)
        self._generators.keep_all()  # the server is one process, and repeats all its calls when it resumes
        self._journal, self._plan, self._settings = journal, plan, settings
        self._run_id, self._seed, self._keeps_models = run_id, seed, keeps_models
        self._result, self._table = Result(), Table()
        self._columns: dict[int, Config] = {}
        self._replies: dict[tuple[str, int], dict[str, Reply]] = defaultdict(dict)
        self._read = 0
        self._orders: Any = None

    def configures(self, layers: dict[str, list[Any]], job: Config, sites: int) -> None:
        def orders(at: int) -> None:
            if at <= job["rounds"]:
                draw = random.Random(f"{self._seed} {at}")
                evaluators = draw.sample(range(1, sites + 1), self._plan.evaluators(sites))
                asked = ["train", "evaluate"] if evaluators else ["train"]
                configs = {action: config_of(f"{action}_config", layers[action], at) for action in asked}
                self._journal.note_orders(at, {**configs, "evaluators": evaluators})

        self._orders = orders

    def follow(self, record: Config, model: Path) -> tuple[Config, Config]:
        at = record["round"]
        if at == 0:
            self._journal.note_start(self._run_id, self._generators.respects_app)
        if self._keeps_models and self._plan.evaluate_fn and model.exists() and not self._journal.model(at).exists():
            write_whole(self._journal.model(at), model.read_bytes())
        with self._generators.call(zlib.crc32(f"{self._seed} {at} strategy".encode())):
            central = guarded("the strategy", at, functools.partial(self._take, record, model))
            if self._orders:
                guarded("the strategy", at + 1, functools.partial(self._orders, at + 1))
        return {key: value for key, value in central.items() if isinstance(value, (int, float))}, self._columns[at]

    def _take(self, record: Config, model: Path) -> Config:
        for self._read, action, server_round, site, reply in self._journal.replies(self._read):  # noqa: B020
            self._replies[action, server_round][site] = reply  # of a repeated task, the last
        at, result, row = record["round"], self._result, {}
        aggregated = {site["site"] for site in record["sites"] if site["state"] == "folded"}
        for action, history in (
            ("train", result.train_metrics_clientapp),
            ("evaluate", result.evaluate_metrics_clientapp),
        ):
            replies = sorted(self._replies.pop((action, at), {}).items())
            if counted := {
                site: each for site, each in replies if each.examples and (action == "evaluate" or site in aggregated)
            }:
                own = _by_strategy(self._plan, self._settings, action, list(counted.values()))
                row.update(self._table.add(at, action, counted, own))
                if not self._plan.is_legacy:  # only the main() of a ServerApp reads it
                    history[at] = MetricRecord(own)
        file = model if model.is_file() else self._journal.model(at)
        if (scores := _evaluated_centrally(file, at, self._plan, self._settings)) is not None:
            result.evaluate_metrics_serverapp[at] = scores
        central = {f"server_{key}": _core._keys(value) for key, value in (scores or {}).items()}
        self._columns[at] = {**row, **central}
        return central

    def complete(self, run: Any) -> Result:
        """Adds the app's metrics and Flower's arrays to the run."""
        run.model = self._result.arrays = _arrays.record(_arrays.from_tensors(self._settings.slots, run.weights))
        for row, record in zip(run.rounds, (record for record in run.records if record["outcome"] != "aborted")):
            if row["round"] not in self._columns:  # the run had ended before this call
                self._take(record, self._journal.model(row["round"]))
            row.update(self._columns[row["round"]])
        reported = {(row["round"], row["site"]): row for row in run.by_site}
        run.by_site = [{**reported.get((row["round"], row["site"]), {}), **row} for row in self._table.by_site()]
        return self._result


def _numeric(metrics: Config) -> Config:
    return {key: value for key, value in metrics.items() if not isinstance(value, (str, bytes, bool))}


def _means(weighted: list[tuple[int, Config]]) -> Config:
    pairs = defaultdict(list)
    for examples, metrics in weighted:
        for key, value in _numeric(metrics).items():
            pairs[key].append((value, examples))
    means = {}
    for key, both in pairs.items():
        values, weights = zip(*both)
        if len(set(map(np.shape, values))) == 1:  # lists of several lengths have no mean
            means[key] = np.average(values, axis=0, weights=weights).tolist()
    return means


def _by_strategy(plan: Plan, settings: Settings, action: str, replies: list[Reply]) -> Config:
    if plan.strategy is None:
        return {}
    if plan.is_legacy:
        function = getattr(plan.strategy, f"{'fit' if action == 'train' else action}_metrics_aggregation_fn")
        return dict((function and function([(reply.examples, reply.metrics) for reply in replies])) or {})
    contents = [
        RecordDict({reply.metrics_key: MetricRecord({**_numeric(reply.metrics), settings.weight_key: reply.examples})})
        for reply in replies
    ]
    return dict(getattr(plan.strategy, f"{action}_metrics_aggr_fn")(contents, settings.weight_key) or {})


def _evaluated_centrally(file: Path, server_round: int, plan: Plan, settings: Settings) -> Any:
    if not plan.evaluate_fn or not file.exists():
        return None
    tensors = [{"name": slot.tensor, "shape": slot.shape or [1]} for slot in settings.slots]
    arrays = _arrays.from_tensors(settings.slots, _core._unflatten(np.fromfile(file, "<f4"), tensors))
    if not plan.is_legacy:
        return plan.evaluate_fn(server_round, _arrays.record(arrays))
    answer = plan.evaluate_fn(server_round, ndarrays_to_parameters(list(arrays.values())))
    return answer and {**answer[1], "loss": answer[0]}
