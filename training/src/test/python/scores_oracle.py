"""Prints the fixture of ScoredRecordsTest: random answers, scored by scikit-learn, seqeval and SciPy.

python scores_oracle.py > ../resources/scores.jsonl
"""

import importlib
import json
from collections.abc import Callable
from typing import Any

import numpy as np

# These have no type stubs.
metrics = importlib.import_module("sklearn.metrics")
seqeval = importlib.import_module("seqeval.metrics")
stats = importlib.import_module("scipy.stats")

RECORDS = 60
RESAMPLES = 2000
TAGS = ["O", "B-PER", "I-PER", "B-LOC", "I-LOC"]
RANDOM = np.random.default_rng(1)

Records = list[list[list[float]]]
Scores = dict[str, Callable[[Any], float]]


def rows(records: Records) -> Any:
    return np.array([row for record in records for row in record])


def class_scores(classes: int) -> Scores:
    """A row is a label and the probabilities."""

    def of_answers(score: Any, **options: Any) -> Callable[[Any], float]:
        return lambda r: score(rows(r)[:, 0], rows(r)[:, 1:].argmax(1), **options)

    average = "binary" if classes == 2 else "macro"
    return {
        "accuracy": of_answers(metrics.accuracy_score),
        "loss": lambda r: metrics.log_loss(rows(r)[:, 0], rows(r)[:, 1:]),
        "balancedAccuracy": of_answers(metrics.balanced_accuracy_score),
        "f1": of_answers(metrics.f1_score, average=average),
        "precision": of_answers(metrics.precision_score, average=average),
        "recall": of_answers(metrics.recall_score, average=average),
        "macroF1": of_answers(metrics.f1_score, average="macro"),
        "auc": lambda r: metrics.roc_auc_score(
            rows(r)[:, 0], rows(r)[:, 2] if classes == 2 else rows(r)[:, 1:], multi_class="ovr"
        ),
    }


def of_tags(score: Any, **options: Any) -> Callable[[Any], float]:
    """A row is a word's expected and predicted tag."""
    return lambda r: score(*([[TAGS[word[side]] for word in text] for text in r] for side in (0, 1)), **options)


def case(objective: str, types: int, one: Records, other: Records, scores: Scores) -> None:
    """Two models are compared by the first score."""
    both = one + other
    own = np.arange(RECORDS)

    def on(name: str) -> Callable[[Any], float]:
        return lambda chosen: scores[name]([both[int(i)] for i in chosen])

    def estimate(statistic: Callable[[Any], float]) -> list[float]:
        found = stats.bootstrap((own,), statistic, n_resamples=RESAMPLES, method="percentile", rng=RANDOM)
        return [statistic(own), *found.confidence_interval]

    main = on(next(iter(scores)))
    test = stats.permutation_test(
        (own, own + RECORDS), lambda a, b: main(a) - main(b), permutation_type="samples", rng=RANDOM
    )
    result = {
        "objective": objective,
        "types": types,
        "scores": {name: estimate(on(name)) for name in scores},
        "difference": estimate(lambda chosen: main(chosen) - main(chosen + RECORDS)),
        "p": test.pvalue,
        "one": one,
        "other": other,
    }
    print(json.dumps(result, separators=(",", ":")))


def classified(labels: Any, classes: int, skill: float) -> Records:
    """Each person has one to three equal rows. The probabilities have many ties."""
    records = []
    for label in labels:
        chances = RANDOM.dirichlet(1 + skill * np.eye(classes)[label])
        row = [int(label), *((1 + RANDOM.multinomial(16 - classes, chances)) / 16)]
        records.append([row] * (1 + len(records) % 3))
    return records


def tagged(texts: Any, errors: float) -> Records:
    return [[[int(tag), int(RANDOM.integers(5) if RANDOM.random() < errors else tag)] for tag in t] for t in texts]


def guessed(labels: Any, noise: float) -> Records:
    return [[[round(label, 1), round(RANDOM.normal(label, noise), 1)]] for label in labels]


def continued(lengths: Any, shift: float) -> Records:
    """A row is a window's loss, its tokens, and the right ones."""
    return [[[round(n * RANDOM.normal(n / 20 + shift, 0.3), 1), int(n), int(n * n // 70)]] * 2 for n in lengths]


def main() -> None:
    for classes in (2, 3):
        labels = RANDOM.integers(classes, size=RECORDS)
        one, other = classified(labels, classes, 1.2), classified(labels, classes, 0.5)
        case("classification", classes, one, other, class_scores(classes))
    texts = [RANDOM.integers(5, size=RANDOM.integers(1, 8)) for _ in range(RECORDS)]
    scores = {
        "f1": of_tags(seqeval.f1_score),
        "precision": of_tags(seqeval.precision_score),
        "recall": of_tags(seqeval.recall_score),
        "macroF1": of_tags(seqeval.f1_score, average="macro"),
        "accuracy": of_tags(seqeval.accuracy_score),
    }
    case("token-classification", 2, tagged(texts, 0.2), tagged(texts, 0.3), scores)
    numbers = RANDOM.normal(1000, 10, RECORDS)
    scores = {
        "rmse": lambda r: metrics.root_mean_squared_error(*rows(r).T),
        "mae": lambda r: metrics.mean_absolute_error(*rows(r).T),
        "r2": lambda r: metrics.r2_score(*rows(r).T),
        "pearson": lambda r: np.corrcoef(rows(r).T)[0, 1],
    }
    case("regression", 0, guessed(numbers, 5), guessed(numbers, 6), scores)
    lengths = RANDOM.integers(2, 60, RECORDS)
    scores = {
        "loss": lambda r: rows(r)[:, 0].sum() / rows(r)[:, 1].sum(),
        "perplexity": lambda r: np.exp(rows(r)[:, 0].sum() / rows(r)[:, 1].sum()),
        "accuracy": lambda r: rows(r)[:, 2].sum() / rows(r)[:, 1].sum(),
    }
    case("language-model", 0, continued(lengths, 1), continued(lengths, 1.1), scores)


if __name__ == "__main__":
    main()
