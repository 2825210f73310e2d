"""Several settings and seeds in one call: docs/how-to/paper.md."""

from __future__ import annotations

import copy
import hashlib
import importlib
import inspect
import itertools
import numbers
import os
import re
import time
import warnings
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from . import _core

_JOB_BLOCKS = ("model", "local", "round", "update", "aggregation", "server", "algorithm", "privacy", "evaluate")
_JOB_KEYS = (*_JOB_BLOCKS, "objective", "keep", "stop-after", "schedule")  # the others are arguments of simulate too
_RULES = ("select", "aggregate", "server_step")
_NO_SCORES = ("round", "updates", "dropped")


def _library(name: str) -> Any:
    try:
        return importlib.import_module(name)
    except ImportError:
        package = name.partition(".")[0]
        raise _core.Error(f"this needs {package}: pip install {package}") from None


@dataclass(frozen=True, repr=False)
class Sweep:
    """What `sweep` returns. `runs` has each `Run` by setting and seed, and `failures` why a setting has none."""

    runs: dict[tuple[str, int], _core.Run] = field(default_factory=dict)
    failures: dict[str, str] = field(default_factory=dict)

    def frame(self, by_round: bool = False) -> Any:
        """Mean and sample standard deviation over the seeds: of each setting's finished model, or of each round.

        A score that one of the seeds lacks has no mean.
        """
        pandas = _library("pandas")
        keys = ["setting", "round"] if by_round else ["setting"]
        rows = [
            {**_scores(row), "setting": setting, "round": row["round"]}
            for (setting, _), run in self.runs.items()
            for row in (run.rounds if by_round else [run._kept()])
        ]
        table = pandas.DataFrame(rows).drop(columns=[] if by_round else ["round"])
        if list(table.columns) == keys:
            raise _core.Error("the runs have no scores: nothing was evaluated")
        groups, seeds = table.groupby(keys, sort=False), len({seed for _, seed in self.runs})
        summary = groups.agg(["mean", "std"])
        for score, counts in groups.count().items():
            summary.loc[counts < seeds, score] = float("nan")
        return summary if by_round else summary.reindex([*summary.index, *self.failures])

    def plot(self, score: str = "loss", file: str | os.PathLike[str] | None = None, ax: Any = None) -> Any:
        """Draws each setting's mean by round, in a band of one deviation. Returns matplotlib's axes."""
        curves = self.frame(by_round=True)
        if score not in (scores := list(dict.fromkeys(name for name, _ in curves.columns))):
            raise _core.Error(f"{score!r} is none of {', '.join(scores)}")
        ax = ax or _library("matplotlib.pyplot").subplots(layout="constrained")[1]
        for setting, curve in curves[score].dropna(subset=["mean"]).groupby("setting", sort=False):
            rounds, mean, deviation = curve.index.get_level_values("round"), curve["mean"], curve["std"]
            (line,) = ax.plot(rounds, mean, label=setting, marker="o" if len(curve) == 1 else None)
            ax.fill_between(rounds, mean - deviation, mean + deviation, color=line.get_color(), alpha=0.2, linewidth=0)
        ax.set(xlabel="round", ylabel=score.replace("_", " "))
        ax.xaxis.get_major_locator().set_params(integer=True)
        ax.legend()
        if file is not None:
            Path(file).parent.mkdir(parents=True, exist_ok=True)
            ax.figure.savefig(file, dpi=200)
        return ax

    def __repr__(self) -> str:
        return f"<Sweep of {len(self.runs)} runs: {', '.join(dict.fromkeys(name for name, _ in self.runs))}>"


def _scores(row: dict[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in row.items() if isinstance(value, numbers.Real) and name not in _NO_SCORES}


def sweep(
    job: Any,
    sites: Any = None,
    trainer: Any = None,
    *,
    seeds: int | Iterable[int] = 3,
    settings: Mapping[str, Mapping[str, Any]] | None = None,
    vary: Mapping[str, Iterable[Any]] | None = None,
    out: str | os.PathLike[str] | None = None,
    quiet: bool = False,
    **options: Any,
) -> Sweep:
    """Simulates each setting with each seed. Other arguments are those of `simulate`.

    seeds     how many, counted up from the job's seed; or a list of them.
    settings  by name, what each changes: {"FedAvg": {}, "FedProx": {"local.proximal_mu": 0.01}, "mine": {"select": f}}.
              A key is one of the job, or an argument of `simulate`.
    vary      values by such keys: {"local.learning_rate": [0.03, 0.1]}. Each combination is tried in each setting.
    out       gets a directory for each run. The same call goes on after a kill, and adds new seeds and settings.
    """
    first = options.pop("seed", None)
    listed = _seeds(seeds, _stated_seed(job) if first is None else first)
    arguments = {"job": job, "sites": sites, "trainer": trainer, **options}
    calls = {name: _changed(arguments, changes) for name, changes in _settings(settings, vary).items()}
    result, began, first_failure = Sweep(), time.monotonic(), None
    for place, (name, call) in enumerate(calls.items()):
        runs: dict[tuple[str, int], _core.Run] = {}
        for seed in listed:
            count = place * len(listed) + len(runs)
            if not quiet:
                left = (time.monotonic() - began) / max(count, 1) * (len(calls) * len(listed) - count)
                estimate = f" (about {_core._duration(left)} left)" if count else ""
                print(f"run {count + 1} of {len(calls) * len(listed)}: {name}, seed {seed}{estimate}", flush=True)
            own = {**call, **{key: _unused(key, call[key]) for key in _RULES if key in call}}
            try:
                runs[name, seed] = _core.simulate(**own, seed=seed, out=_directory(out, name, seed), quiet=quiet)
            except _core.Error as failure:
                first_failure, result.failures[name] = first_failure or failure, str(failure)
                if len(result.failures) == len(calls):
                    raise first_failure from None
                warnings.warn(f"{name} has no result, since seed {seed} failed: {failure}", stacklevel=2)
                break
        else:
            result.runs.update(runs)
    return result


def _stated_seed(job: Any) -> Any:
    if isinstance(job, dict):
        return job.get("seed", 0)
    stated = re.search(r"(?m)^seed: *(-?\d+)", _core._job_text(job))
    return int(stated[1]) if stated else 0


def _seeds(seeds: Any, first: Any) -> list[int]:
    if isinstance(seeds, numbers.Integral) and isinstance(first, numbers.Integral):
        seeds = range(int(first), int(first) + int(seeds))
    listed = list(seeds) if isinstance(seeds, Iterable) else []
    if not listed or not all(isinstance(seed, numbers.Integral) for seed in listed) or len(set(listed)) < len(listed):
        raise _core.Error("seeds must be a number from 1 on, or a list of different whole numbers")
    return [int(seed) for seed in listed]


def _settings(named: Any, vary: Any) -> dict[str, dict[str, Any]]:
    named, vary = {"": {}} if named is None else named, {} if vary is None else vary
    if not isinstance(named, Mapping) or not named or not all(isinstance(each, Mapping) for each in named.values()):
        raise _core.Error('settings must have the changes of each setting by its name, as in {"slow": {"rounds": 50}}')
    if not isinstance(vary, Mapping):
        raise _core.Error('vary must have values by their key, as in {"local.learning_rate": [0.03, 0.1]}')
    axes = []
    for key, values in vary.items():
        if isinstance(values, (str, Mapping)) or not isinstance(values, Iterable) or not (values := list(values)):
            raise _core.Error(f"vary has {values!r:.80} for {key}: give a list of values")
        axes.append([(key, value) for value in values])
    settings: dict[str, dict[str, Any]] = {}
    for (name, changes), *varied in itertools.product(named.items(), *axes):
        if twice := [key for key, _ in varied if key in changes]:
            raise _core.Error(f"vary and the setting {name} both set {twice[0]}: leave one of them out")
        words = [str(name), *(f"{key}={_label(value)}" for key, value in varied)]
        label = ", ".join(filter(None, words)) or "the job"
        if label in settings:
            raise _core.Error(f"two settings are called {label}: give each a name in settings=")
        settings[label] = {**changes, **dict(varied)}
    return settings


def _label(value: Any) -> str:
    """The same in every process, since it names a directory."""
    plain = value is None or isinstance(value, (str, numbers.Number, dict, list, os.PathLike))
    return str(value) if plain else str(getattr(value, "__name__", type(value).__name__))


def _changed(arguments: dict[str, Any], changes: dict[str, Any]) -> dict[str, Any]:
    call = {**arguments, **({"job": changes["job"]} if "job" in changes else {})}
    for key, value in changes.items():
        *groups, last = key.replace("_", "-").split(".")
        if key in ("seed", "out", "quiet"):
            raise _core.Error(f"a setting cannot set {key}: pass {'seeds' if key == 'seed' else key}= to sweep")
        if not groups and last not in _JOB_KEYS:
            call.update({} if key == "job" else {last.replace("-", "_"): value})
            continue
        if not isinstance(call["job"], dict):
            raise _core.Error(f"{key} cannot be changed in a file: give the job as a dict, or vary job= over files")
        group = call["job"] = _core._keys(call["job"])  # a copy
        for name in groups:
            group = group.setdefault(name, {})
            if not isinstance(group, dict):
                raise _core.Error(f"{key} cannot be set, because {name} is {group!r:.80} and no group of keys")
        if value is None:
            group.pop(last, None)
        else:
            group[last] = value
    return call


def _unused(keyword: str, rule: Any) -> Any:
    """An object's state, such as a momentum, must not reach the next run."""
    try:
        return rule if inspect.isfunction(rule) else copy.deepcopy(rule)
    except Exception as failure:  # noqa: BLE001 - an object may refuse in any way
        raise _core.Error(f"{keyword}= cannot be copied for each run ({failure}): use context.state") from None


def _directory(out: str | os.PathLike[str] | None, setting: str, seed: int) -> Path | None:
    if out is None:
        return None
    name = re.sub(r"[^\w.=]+", "-", setting)[:80]
    return Path(out, f"{name}-{hashlib.sha256(setting.encode()).hexdigest()[:6]}", f"seed-{seed}")
