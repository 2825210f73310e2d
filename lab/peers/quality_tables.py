"""Measures the unedited drafts of tables on their test files, beside pooled scikit-learn.

Each result is kept in --work, so the same command resumes. See docs/reference/fine-tuning-quality.md.
"""

from __future__ import annotations

import argparse
import csv
import json
import math
import shutil
import statistics
import subprocess
import sys
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

import numpy as np
from sklearn import (
    compose,
    ensemble,
    impute,
    linear_model,
    metrics,
    model_selection,
    pipeline,
    preprocessing,
)

Record = dict[str, str]

MISSING = {"", "?", "NA"}
RIDGES = [10.0**power for power in range(-2, 6)]
MIN_CATEGORY_ROWS = 20
MAX_CATEGORIES = 200
EPSILONS = {"private-50": 50, "private": 3}


@dataclass(frozen=True)
class Table:
    """Tributary is told the label and its event. Only scikit-learn is told what the other columns are."""

    label: str
    event: str | None = None  # None for a number
    identifiers: tuple[str, ...] = ()
    codes: tuple[str, ...] = ()

    def truth(self, records: Sequence[Record]) -> list[float]:
        return [float(record[self.label] == self.event if self.event else record[self.label]) for record in records]

    def score(self, records: Sequence[Record], answers: Sequence[float]) -> float:
        return float((metrics.roc_auc_score if self.event else metrics.r2_score)(self.truth(records), answers))


TABLES = {
    "readmission": Table("readmitted", "yes", ("encounter_id", "patient_nbr"), ("admission_type_id", "discharge_disposition_id", "admission_source_id")),
    "houses": Table("price", None, ("id", "date"), ("zipcode",)),
    "voice": Table("class", "PD"),
}
COLUMNS = {
    "largest": "largest site alone",
    "linear": "our linear model",
    **{column: f"at ε {epsilon}" for column, epsilon in EPSILONS.items()},
    "trees": "our trees",
    "pooled-linear": "pooled linear",
    "pooled-boosting": "pooled boosting",
}


class RunError(Exception):
    """Tributary gave no answer for some test record."""


def read(file: Path) -> list[Record]:
    with file.open(encoding="utf-8-sig", newline="") as lines:
        return list(csv.DictReader(lines))


def number(cell: str) -> float | None:
    try:
        return math.nan if cell in MISSING else float(cell)
    except ValueError:
        return None


class Row:
    """One table of the suite. Each run has a folder with its job, its log and its score."""

    def __init__(self, name: str, options: argparse.Namespace) -> None:
        self.name, self.table, self.options = name, TABLES[name], options
        self.data: Path = options.data.resolve() / name
        self.sites = {file: read(file) for file in sorted((self.data / "sites").glob("*.csv"))}
        self.test = read(self.data / "test.csv")
        self.failed = False

    def tributary(self, folder: Path, *words: object) -> None:
        with (folder / "log").open("a") as log:
            if subprocess.run([self.options.tributary.resolve(), *map(str, words)], cwd=folder, check=False, stdout=log, stderr=log).returncode:
                message = f"tributary {words[0]} failed"
                raise RunError(message)

    def ours(self, column: str, seed: int, folder: Path) -> list[float]:
        """The draft sees only the largest site's file, as the lead of a study does."""
        largest = max(self.sites, key=lambda file: len(self.sites[file]))
        count, data = (1, [largest, "--sites", 1]) if column == "largest" else (len(self.sites), [self.data / "sites"])
        trees = ["--analysis", "trees", *(["--event", self.table.event] if self.table.event else [])] if column == "trees" else []
        self.tributary(folder, "job", "new", "--from", largest, "--label", self.table.label, "--sites", count, *trees, "--out", "job.yaml")
        if column in EPSILONS:
            with (folder / "job.yaml").open("a", encoding="utf-8") as job:
                job.write(f"\nprivacy: {{protect: record, epsilon: {EPSILONS[column]}, delta: 1.0e-5}}\n")
        self.tributary(folder, "simulate", "--job", "job.yaml", "--data", *data, "--seed", seed, "--workers", self.options.cores, "--out", "run")
        self.tributary(folder, "predict", "--model", "run", "--data", self.data / "test.csv", "--out", "answers.csv")
        cells = [record[f"probability of {self.table.event}" if self.table.event else "prediction"] for record in read(folder / "answers.csv")]
        if len(cells) != len(self.test) or not all(cells):
            message = f"only {sum(map(bool, cells))} of {len(self.test)} test records have an answer"
            raise RunError(message)
        return list(map(float, cells))

    def pooled(self, column: str, seed: int, _: Path) -> list[float]:
        table = self.table
        training = [record for records in self.sites.values() for record in records]
        names = [name for name in training[0] if name != table.label and name not in table.identifiers]
        numbers = [name for name in names if name not in table.codes and all(number(record[name]) is not None for record in training + self.test)]
        categories = [name for name in names if name not in numbers]

        def cells(records: Sequence[Record]) -> Any:
            return np.array([[*(number(record[name]) for name in numbers), *(record[name] for name in categories)] for record in records], dtype=object)

        places = list(range(len(numbers))), list(range(len(numbers), len(names)))
        model = (self.linear if column == "pooled-linear" else self.boosting)(*places, seed).fit(cells(training), table.truth(training))
        answers = model.predict_proba(cells(self.test))[:, 1] if table.event else model.predict(cells(self.test))
        return list(map(float, answers))

    def linear(self, numbers: list[int], categories: list[int], seed: int) -> Any:
        scaled = pipeline.make_pipeline(impute.SimpleImputer(add_indicator=True), preprocessing.StandardScaler())
        one_hot = preprocessing.OneHotEncoder(min_frequency=MIN_CATEGORY_ROWS, handle_unknown="infrequent_if_exist")
        inputs = compose.make_column_transformer((scaled, numbers), (one_hot, categories))
        head = linear_model.LogisticRegression(max_iter=2000) if self.table.event else linear_model.Ridge()
        folds = (model_selection.StratifiedKFold if self.table.event else model_selection.KFold)(5, shuffle=True, random_state=seed)
        loss = "neg_log_loss" if self.table.event else "neg_mean_squared_error"
        return pipeline.make_pipeline(inputs, model_selection.GridSearchCV(head, {"alpha": RIDGES}, scoring=loss, cv=folds))

    def boosting(self, numbers: list[int], categories: list[int], seed: int) -> Any:
        coded = preprocessing.OrdinalEncoder(min_frequency=MIN_CATEGORY_ROWS, max_categories=MAX_CATEGORIES, handle_unknown="use_encoded_value", unknown_value=math.nan)
        inputs = compose.make_column_transformer(("passthrough", numbers), (coded, categories))
        kind = ensemble.HistGradientBoostingClassifier if self.table.event else ensemble.HistGradientBoostingRegressor
        return pipeline.make_pipeline(inputs, kind(categorical_features=categories or None, random_state=seed))

    def score(self, answers: Callable[[int, Path], list[float]], seed: int, folder: Path) -> float | None:
        file = folder / "score.json"
        if not file.exists():
            print(f"measuring {folder}", file=sys.stderr, flush=True)
            shutil.rmtree(folder, ignore_errors=True)
            folder.mkdir(parents=True)
            try:
                file.with_suffix(".part").write_text(json.dumps(self.table.score(self.test, answers(seed, folder))))
            except RunError as failure:
                print(f"{failure}: see {folder / 'log'}", file=sys.stderr)
                self.failed = True
                return None
            file.with_suffix(".part").replace(file)
        return float(json.loads(file.read_text()))

    def cell(self, column: str) -> str:
        is_pooled = column.startswith("pooled")
        folder = self.options.work / self.name / (column if is_pooled else f"{self.options.label}/{column}")
        answers = partial(self.pooled if is_pooled else self.ours, column)
        found = [self.score(answers, seed, folder / f"seed-{seed}") for seed in self.options.seeds]
        scores = [score for score in found if score is not None]
        if len(scores) < len(found):
            return "failed"
        return f"{statistics.mean(scores):.3f}" + (f" ± {statistics.stdev(scores):.3f}" if len(scores) > 1 else "")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--data", type=Path, required=True, help="the directory of the data sets")
    parser.add_argument("--work", type=Path, required=True, help="where results are kept")
    parser.add_argument("--tasks", nargs="+", choices=TABLES, default=list(TABLES))
    parser.add_argument("--columns", nargs="+", choices=COLUMNS, default=list(COLUMNS))
    parser.add_argument("--seeds", type=int, nargs="+", default=[1, 2, 3])
    parser.add_argument("--tributary", type=Path, default=Path(__file__).resolve().parents[2] / "tributary")
    parser.add_argument("--label", default="build", help="names Tributary's results: give another after you rebuild the program")
    parser.add_argument("--cores", type=int, default=1)
    options = parser.parse_args()
    rows = [Row(name, options) for name in options.tasks]
    table = [
        ["table", "test score", *(COLUMNS[each] for each in options.columns)],
        ["---", "---", *["---:"] * len(options.columns)],
        *([f"`{row.name}`", "AUC" if row.table.event else "R²", *map(row.cell, options.columns)] for row in rows),
    ]
    print("\n".join(f"| {' | '.join(cells)} |" for cells in table))
    sys.exit(any(row.failed for row in rows))


if __name__ == "__main__":
    main()
