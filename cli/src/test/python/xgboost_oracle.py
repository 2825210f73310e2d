"""Compares the files of XgboostOracleTest with XGBoost on the pooled rows."""

import csv
import json
import sys
from pathlib import Path

import numpy as np
import xgboost as xgb
from numpy.testing import assert_allclose


def check(directory: Path, outcome: str, objective: str, classes: int) -> None:
    with (directory / f"{outcome}.csv").open(encoding="utf-8") as file:
        rows = list(csv.DictReader(file))
    found = json.loads((directory / f"{outcome}-findings.json").read_bytes())

    def column(name: str) -> list[float]:
        return [float(row[name] or "nan") for row in rows]

    read = [row["arm"].replace("unlisted", "z") for row in rows]
    arms = [[float(value == arm) for value in read] for arm in ("<5", "mäßig", "z")]
    x = np.array([column("dose"), column("age"), *arms]).T
    y = np.array(column(outcome))
    held = np.array(column("held")) == 1
    heads = [f"probability of {c}" for c in range(classes == 2, classes)] or ["prediction"]
    ours = np.array([column(head) for head in heads]).T.squeeze()
    near = 1e-6 * np.abs(ours).max()

    exported = xgb.Booster(model_file=str(directory / f"{outcome}.json"))
    names = ["dose", "age", "arm=lt5", "arm=mäßig", "arm=z"]
    assert_allclose(exported.predict(xgb.DMatrix(x, feature_names=names)), ours, atol=near)

    size = found.get("tuning", {"depth": 3, "iterations": 4})
    depth = size["depth"]
    parameters = {"objective": objective, "max_depth": depth, "eta": 0.5, "min_child_weight": 3}
    training = xgb.DMatrix(x[~held], y[~held])
    if classes > 2:
        parameters["num_class"] = classes
        priors = np.log(np.bincount(y[~held].astype(int)))
        training.set_base_margin(np.tile(priors, (training.num_row(), 1)))
    else:
        parameters["base_score"] = y[~held].mean()
    grown = xgb.train(parameters, training, size["iterations"])
    assert_allclose(grown.predict(training), ours[~held], atol=near)

    validation = xgb.DMatrix(x[held], y[held], feature_names=names)
    loss = float(exported.eval(validation).rpartition(":")[2])
    assert_allclose(found["losses"][-1]["validation"], loss, rtol=1e-6)
    if classes == 0:
        assert_allclose(found["validation"]["regression"]["rmse"], loss, rtol=1e-6)
    else:
        areas = [
            (np.sign(p[y[held] == c, None] - p[y[held] != c]).mean() + 1) / 2
            for c in range(classes)
            for p in [np.array(column(f"probability of {c}"))[held]]
        ]
        assert_allclose(found["validation"]["classification"]["auc"], np.mean(areas), atol=1e-3)


if __name__ == "__main__":
    check(Path(sys.argv[1]), "cost", "reg:squarederror", 0)
    check(Path(sys.argv[1]), "ill", "binary:logistic", 2)
    check(Path(sys.argv[1]), "grade", "multi:softprob", 3)
