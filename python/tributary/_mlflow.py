"""Logs a simulation, a sweep or a finished job to MLflow."""

from __future__ import annotations

import contextlib
import copy
import importlib
import importlib.metadata
import inspect
import json
import math
import numbers
import os
import re
import tempfile
import time
import warnings
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from . import _core
from ._sweep import Sweep

_MAX_VALUE_LETTERS = 500  # of a parameter, in older servers
_UNLISTED = ("model.external.tensors", "model.external.settings", "model.base.architecture", "model.chat-format")


def log_to_mlflow(result: _core.Run | Sweep, experiment: str | None = None, name: str | None = None) -> str:
    """Logs parameters, curves and model, and returns the id of MLflow's run.

    result      of `simulate`, `Federation.follow` or `Federation.results`. A sweep gets a child run for each run.
    experiment  Default: MLflow's active one. The server is MLflow's too, such as $MLFLOW_TRACKING_URI.
    name        of the run. Default: the job's. Within `mlflow.start_run()`, and without both, that run is used.
    """
    if not isinstance(result, (_core.Run, Sweep)):
        raise _core.Error(f"the result is {result!r:.80}: give what simulate, sweep or federation.results returns")
    if isinstance(result, _core.Run):
        state = _core._state(getattr(result, "summary", {}))
        if state not in ("completed", "stopped") or not result.rounds:
            raise _core.Error(f"the job is {state}, and has no finished model: log what federation.follow returns")
    # MLflow reads this at its import, and again before each report to its makers.
    os.environ.setdefault("MLFLOW_DISABLE_TELEMETRY", "true")
    try:
        mlflow = importlib.import_module("mlflow")
    except ImportError:
        raise _core.Error("this needs MLflow: pip install mlflow") from None
    try:
        standard = "sweep" if isinstance(result, Sweep) else (result.job or {}).get("name")
        with _started(mlflow, experiment, name, standard) as active:
            if isinstance(result, _core.Run):
                _log(mlflow, result)
            else:
                for (setting, seed), run in result.runs.items():
                    place = active.info.experiment_id
                    with mlflow.start_run(experiment_id=place, run_name=f"{setting}, seed {seed}", nested=True):
                        mlflow.log_param("setting", setting[:_MAX_VALUE_LETTERS])
                        _log(mlflow, run)
            return str(active.info.run_id)
    except mlflow.exceptions.MlflowException as failure:
        raise _core.Error(f"MLflow has not taken the run: {failure}") from None


def _started(mlflow: Any, experiment: str | None, name: str | None, standard: str | None) -> Any:
    active = mlflow.active_run()
    if active and experiment is None and name is None:
        return contextlib.nullcontext(active)
    place = active and active.info.experiment_id
    if experiment is not None:
        found = mlflow.get_experiment_by_name(experiment)
        place = found.experiment_id if found else mlflow.create_experiment(experiment)
    return mlflow.start_run(experiment_id=place, run_name=name or standard, nested=bool(active))


def _log(mlflow: Any, run: Any) -> None:
    has_model = bool(run.digest) and not run.statistics and "analysis" not in (run.job or {})
    weights = run.weights if has_model else None  # first, since the coordinator may refuse
    summary = getattr(run, "summary", {})
    simulated = {
        key: summary[key] for key in ("sites", "partition", "dropout") if "dropout" in summary and key in summary
    }
    parameters = {**(run.job or {}), "simulation": simulated, **getattr(run, "_parameters", {})}
    mlflow.log_params({_key(key): value for key, value in _flat("", parameters)})
    mlflow.set_tags({"tributary.digest": run.digest, "tributary.round": run._kept()["round"]})
    now = int(time.time() * 1000)
    rows = list(run.rounds)
    if (run.job or {}).get("keep") == "best":  # MLflow's summary of a curve is its last point
        kept = run._kept()
        scores = {f"kept_{name}": value for name, value in kept.items() if name not in ("updates", "dropped")}
        rows.append({**scores, "round": kept["round"]})
    metrics = [
        mlflow.entities.Metric(_key(name), float(value), now, row["round"])
        for row in rows
        for name, value in row.items()
        if name != "round" and isinstance(value, numbers.Real) and math.isfinite(value)
    ]
    mlflow.MlflowClient().log_batch(mlflow.active_run().info.run_id, metrics=metrics)
    with tempfile.TemporaryDirectory() as scratch:
        folder = Path(scratch)
        for file, content in (("job.json", run.job), ("by-site.json", run.by_site)):
            (folder / file).write_text(json.dumps(content, default=repr))
        if weights is not None:
            _save_weights(run, weights, folder)
        mlflow.log_artifacts(scratch)
    _log_flavor(run.model)


def _save_weights(run: Any, weights: dict[str, Any], folder: Path) -> None:
    _core._numpy().savez(folder / "weights.npz", **weights)
    description = getattr(run, "_description", None)
    if run.model is None and description:  # one of Tributary's own models, for `tributary model export`
        (model := folder / "tributary-model").mkdir()
        (model / "model.json").write_bytes(description)
        if history := copy.deepcopy(getattr(run, "model_history", None)):
            for job in history["jobs"]:  # a model is passed on, so it counts its sites and does not name them
                job.get("sites", {}).pop("rounds", None)
            (model / "tributary_history.json").write_text(json.dumps(history))
        (model / f"{run.digest}.f32").write_bytes(run._fetch()[0])


def _log_flavor(model: Any) -> None:
    """So that MLflow can load and serve it."""
    if hasattr(model, "named_parameters"):
        flavor, package = "pytorch", "torch"
    elif hasattr(model, "get_params"):
        flavor, package = "sklearn", "scikit-learn"
    else:
        return
    log_model = importlib.import_module(f"mlflow.{flavor}").log_model
    known = inspect.signature(log_model).parameters
    # To infer the requirements takes MLflow many seconds, and its other formats need an example of the input.
    options = {
        "name" if "name" in known else "artifact_path": "model",
        "pip_requirements": [f"{package}=={importlib.metadata.version(package).partition('+')[0]}", "cloudpickle"],
    }
    if "serialization_format" in known:
        options["serialization_format"] = "pickle" if flavor == "pytorch" else "cloudpickle"
    try:
        log_model(model, **options)
    except Exception as failure:  # noqa: BLE001 - an object may refuse in any way
        warnings.warn(f"MLflow has the weights, but could not save the model: {failure}", stacklevel=4)


def _flat(key: str, value: Any) -> Iterator[tuple[str, str]]:
    """Long lists are in job.json only."""
    if key in _UNLISTED:
        return
    if isinstance(value, dict):
        for name, part in value.items():
            yield from _flat(f"{key}.{name}" if key else str(name), part)
    elif len(text := value if isinstance(value, str) else json.dumps(value, default=repr)) <= _MAX_VALUE_LETTERS:
        yield key, text


def _key(name: str) -> str:
    return re.sub(r"[^\w.\- ]", "_", name)[:250]
