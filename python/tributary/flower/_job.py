"""The job of a Flower app: what it must not state, and the defaults that make it Flower's FedAvg."""

from __future__ import annotations

import contextlib
import math
from typing import Any

import yaml  # type: ignore[import-untyped, unused-ignore]  # Flower brings it

from tributary import _core

from ._errors import Unsupported
from ._settings import Config

# Every job must have `local`. The app reads none of it.
_LOCAL = {"learning-rate": 1, "batch-size": 1, "steps": 1}
_BLOCKS = ("model", "local", "data", "round", "update", "algorithm", "aggregation", "server", "privacy", "evaluate")
_TIMEOUT_SECONDS = 3600  # Flower's
_MASKED_MAX_ABS = 256.0


def read(given: Any) -> Config:
    """A dict or a YAML file as a dict of the job's keys, without any that the app would ignore."""
    try:
        job = _core._keys(given) if isinstance(given, dict) else _value(yaml.compose(_core._job_text(given)))
    except (yaml.YAMLError, RecursionError) as failure:
        raise _core.Error(f"{given} is no valid YAML: {failure}") from None
    if not isinstance(job, dict):
        raise _core.Error(f"{given} is no job: it must hold keys such as rounds")
    job = {key: value for key, value in job.items() if value is not None}
    for block in _BLOCKS:
        if not isinstance(job.get(block, {}), dict):
            raise _core.Error(f"{block} is {job[block]!r:.80} in the job, but must be a group of keys")
    _require_possible(job)
    ignored = [f"{block}.{key}" for block in ("local", "data", "model") for key in job.get(block, {})]
    if ignored := [key for key in ignored if key != "model.personal"]:
        raise Unsupported(
            f"a Flower app would ignore the job's {', '.join(ignored)}: tell it by run_config=, train_config= or"
            " initial_parameters= of tributary.flower.trainer"
        )
    return job


def _value(node: Any) -> Any:
    """PyYAML's own rules would read the key `on` as true, and 1e-3 as text."""
    if isinstance(node, yaml.MappingNode):
        keys = [str(key.value) for key, _ in node.value]
        if twice := [key for key in keys if keys.count(key) > 1]:
            raise _core.Error(f"the job sets {twice[0]} twice")
        return {key: _value(value) for key, (_, value) in zip(keys, node.value)}
    if isinstance(node, yaml.SequenceNode):
        return [_value(item) for item in node.value]
    if node is None or node.style:
        return node and node.value
    for number in (int, float):
        with contextlib.suppress(ValueError):
            return number(node.value)
    return {"true": True, "false": False, "null": None, "~": None, "": None}.get(node.value.lower(), node.value)


def _require_possible(job: Config) -> None:
    if job.get("privacy", {}).get("protect", "none") != "none":
        raise Unsupported("privacy.protect (DP-SGD) is not supported: a Flower app computes its own gradients")
    if (name := job.get("algorithm", {}).get("name", "fedavg")) != "fedavg":
        raise Unsupported(f"algorithm.name {name} is not supported: a Flower app runs its own loop, round by round")


def require_runnable(job: Config) -> None:
    """A site's check of the job that it is offered, which may be a changed clone."""
    _require_possible(job)
    defaults = {"optimizer": "adamw", "weight-decay": 0.01, "gradient-clipping-norm": 1, "proximal-mu": 0}
    for key, value in {**_LOCAL, **defaults, "final-learning-rate": 1, "epochs": None}.items():
        if job["local"].get(key, value) != value:
            raise Unsupported(f"a Flower app would ignore the job's local.{key}: tell it by run_config=")


def positive(key: str, value: Any, kinds: Any = int) -> Any:
    if isinstance(value, bool) or not isinstance(value, kinds) or not 1 <= value < math.inf:
        raise _core.Error(f"{key} is {value!r:.80}, but must be a {'whole ' * (kinds is int)}number from 1 on")
    return value


def completed(job: Config, rounds: int, cohort: int, timeout_seconds: float | None) -> Config:
    millis = round(1000 * (timeout_seconds or _TIMEOUT_SECONDS))
    waits = {"deadline-millis": millis, "evaluation-deadline-millis": millis}
    job = {**job, "rounds": rounds, "local": _LOCAL, "round": {**waits, **job.get("round", {}), "cohort": cohort}}
    aggregation = job.get("aggregation", {})
    if aggregation.get("rule", "weighted-mean") == "weighted-mean":
        job["aggregation"] = {"max-share": "none", "max-norm-ratio": "none", **aggregation}
    job["update"] = {"max-abs": _max_abs(job), **job.get("update", {})}
    return job


def _max_abs(job: Config) -> float:
    """Flower bounds no update, so this is as wide as the sums allow: see FixedPoint and MaskFormat in Java."""
    rules, update = job["round"], job.get("update", {})
    sites = math.ceil(rules["cohort"] * positive("round.over-selection", rules.get("over-selection", 1), (int, float)))
    masked = job.get("privacy", {}).get("masked")
    weight = positive("update.max-weight", update.get("max-weight", 2**16 if masked else 2**20))
    if not masked:
        widest = 2.0 ** (62 - 20 - math.ceil(math.log2(sites * weight)))
        return min(widest, 2.0**15) if update.get("encoding") == "float16" else widest
    bits = 48 - 4 - int(2 * sites * 576).bit_length() - math.ceil(math.log2(sites * weight))
    return min(2.0**bits, _MASKED_MAX_ABS)  # under masks, range costs precision
