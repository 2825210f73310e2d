"""Measures the unedited drafts of tables on their test files, beside pooled scikit-learn.

Each result is kept in --work, so the same command resumes. See docs/reference/fine-tuning-quality.md.
"""

from __future__ import annotations

import argparse
import csv
import gzip
import json
import math
import random
import shutil
import statistics
import subprocess
import sys
from collections import defaultdict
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
Files = dict[str, list[Record]]

MISSING = {"", "?", "NA"}
RIDGES = [10.0**power for power in range(-2, 6)]
MIN_CATEGORY_ROWS = 20
MAX_CATEGORIES = 200
EPSILONS = {"private-50": 50, "private": 3}
TEST_SHARE = 0.3
RARE_SHARE = 0.01
SMALL_SITES = (1200, 900, 700, 600, 500, 400, 300, 200, 120, 80)


@dataclass(frozen=True)
class Table:
    """Tributary is told the label and its event. Only scikit-learn is told what the other columns are."""

    label: str
    event: str | None = None  # None for a number
    identifiers: tuple[str, ...] = ()
    codes: tuple[str, ...] = ()
    split: Callable[[Path], Files] | None = None  # None if the data set has sites and a test file

    def truth(self, records: Sequence[Record]) -> list[float]:
        return [float(record[self.label] == self.event if self.event else record[self.label]) for record in records]

    def score(self, records: Sequence[Record], answers: Sequence[float]) -> float:
        return float((metrics.roc_auc_score if self.event else metrics.r2_score)(self.truth(records), answers))


def loans_by_state(data: Path) -> Files:
    """Each class of each state gives the same share to the test set, which so has the risk of the sites."""
    records = read(data / "loans" / "lending-club.csv.gz")
    random.Random(0).shuffle(records)
    files: Files = defaultdict(list)
    for row, record in enumerate(sorted(records, key=lambda record: (record["Class"], record["addr_state"]))):
        state = record.pop("addr_state")
        files["test" if int(TEST_SHARE * (row + 1)) > int(TEST_SHARE * row) else f"sites/{state}"].append(record)
    return files


def rare_defaults(data: Path) -> Files:
    """Ten small lenders, with so few of the bad loans that some have none. The other loans are the test set."""
    records = [record for own in loans_by_state(data).values() for record in own]
    draw = random.Random(0)
    draw.shuffle(records)
    bad, good = ([record for record in records if record["Class"] == kind] for kind in ("bad", "good"))
    cases = round(RARE_SHARE * sum(SMALL_SITES))
    dealt = [bad.pop() if row < cases else good.pop() for row in range(sum(SMALL_SITES))]
    draw.shuffle(dealt)
    files = {f"sites/lender-{site}": [dealt.pop() for _ in range(size)] for site, size in enumerate(SMALL_SITES)}
    # All other bad loans steady the AUC. Copies of the good ones make them as rare as at the sites.
    return {**files, "test": bad + [good[row % len(good)] for row in range(round(len(bad) / RARE_SHARE) - len(bad))]}


TABLES = {
    "readmission": Table("readmitted", "yes", ("encounter_id", "patient_nbr"), ("admission_type_id", "discharge_disposition_id", "admission_source_id")),
    "houses": Table("price", None, ("id", "date"), ("zipcode",)),
    "voice": Table("class", "PD"),
    "loans": Table("Class", "bad", split=loans_by_state),
    "rare-outcome": Table("Class", "bad", split=rare_defaults),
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
    with (gzip.open if file.suffix == ".gz" else open)(file, "rt", encoding="utf-8-sig", newline="") as lines:
        return list(csv.DictReader(lines))


def write(file: Path, records: Sequence[Record]) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    with file.open("w", encoding="utf-8", newline="") as lines:
        writer = csv.DictWriter(lines, list(records[0]))
        writer.writeheader()
        writer.writerows(records)


def contributors(run: Path) -> int:
    attempts = map(json.loads, (run / "rounds.jsonl").read_text(encoding="utf-8").splitlines())
    return len({site["site"] for attempt in attempts if attempt["outcome"] == "committed" for site in attempt["sites"] if site["state"] == "folded"})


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
        if self.table.split:
            self.data = options.work.resolve() / name / "data"
            for stem, records in self.table.split(options.data).items():
                write(self.data / f"{stem}.csv", records)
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
        cohort = ["--sites", count] if column in {"largest", "trees"} else []  # otherwise the job takes all sites that accept it
        self.tributary(folder, "job", "new", "--from", largest, "--label", self.table.label, *cohort, *trees, "--out", "job.yaml")
        if column in EPSILONS:
            with (folder / "job.yaml").open("a", encoding="utf-8") as job:
                job.write(f"\nprivacy: {{protect: record, epsilon: {EPSILONS[column]}, delta: 1.0e-5}}\n")
        # Unless the policy is stated, a job that real sites refuse would run without it.
        policy = "none" if column == "largest" else "default"
        self.tributary(folder, "simulate", "--job", "job.yaml", "--data", *data, "--policy", policy, "--seed", seed, "--workers", self.options.cores, "--out", "run")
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

    def result(self, answers: Callable[[int, Path], list[float]], seed: int, folder: Path) -> dict[str, float] | None:
        file = folder / "result.json"
        if not file.exists():
            print(f"measuring {folder}", file=sys.stderr, flush=True)
            shutil.rmtree(folder, ignore_errors=True)
            folder.mkdir(parents=True)
            try:
                said = answers(seed, folder)
            except RunError as failure:
                print(f"{failure}: see {folder / 'log'}", file=sys.stderr)
                self.failed = True
                return None
            sites = contributors(folder / "run") if (folder / "run").exists() else len(self.sites)
            file.with_suffix(".part").write_text(json.dumps({"score": self.table.score(self.test, said), "mean": statistics.fmean(said), "sites": sites}))
            file.with_suffix(".part").replace(file)
        return dict(json.loads(file.read_text()))

    def cells(self, column: str) -> tuple[str, str, str]:
        """The score, the fewest sites that took part with any seed, and the mean answer."""
        is_pooled = column.startswith("pooled")
        folder = self.options.work / self.name / (column if is_pooled else f"{self.options.label}/{column}")
        answers = partial(self.pooled if is_pooled else self.ours, column)
        found = [self.result(answers, seed, folder / f"seed-{seed}") for seed in self.options.seeds]
        results = [result for result in found if result is not None]
        if len(results) < len(found):
            return "failed", "failed", "failed"
        scores, sites, means = ([result[key] for result in results] for key in ("score", "sites", "mean"))
        return f"{statistics.mean(scores):.3f}" + (f" ± {statistics.stdev(scores):.3f}" if len(scores) > 1 else ""), str(min(sites)), self.mean(means)

    def mean(self, numbers: Sequence[float]) -> str:
        return format(statistics.fmean(numbers), ".2%" if self.table.event else ".6g")

    def lines(self) -> list[tuple[str, ...]]:
        score = "AUC" if self.table.event else "R²"
        mean = f"mean {'risk' if self.table.event else 'answer'} (true: {self.mean(self.table.truth(self.test))})"
        return list(zip((f"`{self.name}`", "", ""), (score, f"sites (of {len(self.sites)})", mean), *map(self.cells, self.options.columns)))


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
        ["table", "measure", *(COLUMNS[each] for each in options.columns)],
        ["---", "---", *["---:"] * len(options.columns)],
        *(list(line) for row in rows for line in row.lines()),
    ]
    print("\n".join(f"| {' | '.join(cells)} |" for cells in table))
    sys.exit(any(row.failed for row in rows))


if __name__ == "__main__":
    main()
