"""A simulated app's metrics, from the workers to the `Run` and to Flower's `Result`."""

from __future__ import annotations

import contextlib
import warnings
from collections import defaultdict
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import numpy as np
from flwr.app import MetricRecord, RecordDict
from flwr.common import ndarrays_to_parameters
from flwr.serverapp.strategy import Result

from tributary import _core

from . import _arrays
from ._messages import Reply
from ._server import Plan
from ._settings import Config, Settings, from_json, to_json
from ._state import write_whole

_TAKEN = ("round", "site", "examples", "updates", "dropped", "loss")


@dataclass(frozen=True)
class Journal:
    """What workers leave for the caller. It outlives a kill if the simulation has `out`."""

    directory: Path
    keeps_models: bool

    def model(self, server_round: int) -> Path:
        return self.directory / f"round-{server_round}.f32"

    def note_model(self, server_round: int, parameters: Path) -> None:
        if self.keeps_models and not self.model(server_round).exists():
            write_whole(self.model(server_round), parameters.read_bytes())

    def note_reply(self, action: str, server_round: int, site: str, reply: Reply) -> None:
        self.directory.mkdir(exist_ok=True)
        line = to_json([action, server_round, site, {**vars(reply), "arrays": {}}])
        with open(self.directory / "replies.jsonl", "ab", buffering=0) as file:
            file.write(f"\n{line}\n".encode())  # a kill may have cut the line before

    def replies(self) -> dict[tuple[str, int], dict[str, Reply]]:
        """By action and round, then by site. Of a repeated task, the last."""
        replies: dict[tuple[str, int], dict[str, Reply]] = defaultdict(dict)
        for line in (self.directory / "replies.jsonl").read_text().splitlines():
            with contextlib.suppress(ValueError):
                action, server_round, site, reply = from_json(line)
                replies[action, server_round][site] = Reply(**reply)
        return replies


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


def complete(run: Any, journal: Journal, plan: Plan, settings: Settings) -> Result:
    """Adds the app's metrics and Flower's arrays to the run."""
    run.model = _arrays.record(_arrays.from_tensors(settings.slots, run.weights))
    result, replies = Result(run.model), journal.replies()
    by_site = {(row["round"], row["site"]): row for row in run.by_site}
    histories = {"train": result.train_metrics_clientapp, "evaluate": result.evaluate_metrics_clientapp}
    for row, record in zip(run.rounds, (record for record in run.records if record["outcome"] != "aborted")):
        at, aggregated = row["round"], {site["site"] for site in record["sites"] if site["state"] == "folded"}
        for action, history in histories.items():
            counted = []
            for site, reply in sorted(replies[action, at].items()):
                if reply.examples and (action == "evaluate" or site in aggregated):
                    counted.append(reply)
                    count = {"train_examples" if action == "train" else "examples": reply.examples}
                    by_site.setdefault((at, site), {"round": at, "site": site}).update(columns(action, reply), **count)
            if counted:
                row.update(_means([(reply.examples, columns(action, reply)) for reply in counted]))
                own = _by_strategy(plan, settings, action, counted)
                row.update(columns(action, Reply({}, 0, own.get("loss"), own)))
                if not plan.is_legacy:  # only the main() of a ServerApp reads it
                    history[at] = MetricRecord(own)
        if (central := _evaluated_centrally(journal.model(at), at, plan, settings, run.weights)) is not None:
            row.update({f"server_{key}": value for key, value in central.items()})
            result.evaluate_metrics_serverapp[at] = central
    run.by_site = [by_site[key] for key in sorted(by_site)]
    if broken := [row["round"] for row in run.by_site if not np.isfinite(row.get("loss") or 0)]:
        warnings.warn(f"the app's loss is not finite, first in round {broken[0]}: check the model", stacklevel=1)
    return result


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


def _evaluated_centrally(file: Path, server_round: int, plan: Plan, settings: Settings, like: _arrays.Arrays) -> Any:
    if not plan.evaluate_fn or not file.exists():
        return None
    tensors = [{"name": name, "shape": array.shape} for name, array in like.items()]
    arrays = _arrays.from_tensors(settings.slots, _core._unflatten(np.fromfile(file, "<f4"), tensors))
    if not plan.is_legacy:
        return plan.evaluate_fn(server_round, _arrays.record(arrays))
    answer = plan.evaluate_fn(server_round, ndarrays_to_parameters(list(arrays.values())))
    return answer and {**answer[1], "loss": answer[0]}
