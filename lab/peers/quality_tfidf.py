"""TF-IDF with logistic regression on the pooled texts, which is what a user tries first."""

from __future__ import annotations

import importlib
import itertools
from collections.abc import Sequence
from typing import Any

from peft_model import torch
from peft_tasks import Scores, Texts
from quality_answers import Documents, SeveralLabels
from quality_pooled import held_out_and_training
from quality_suite import Study

FEATURES: list[dict[str, Any]] = [{}, {"analyzer": "char_wb", "ngram_range": (3, 4), "min_df": 2}]
RIDGES = (0.01, 0.1)
THRESHOLDS = (0.05, 0.1, 0.15, 0.2, 0.3, 0.5)


class Fitted:
    def __init__(self, task: Texts | Documents, records: Sequence[str], features: dict[str, Any], ridge: float) -> None:
        self.task = task
        self.words = importlib.import_module("sklearn.feature_extraction.text").TfidfVectorizer(sublinear_tf=True, **features)
        self.model = importlib.import_module("sklearn.linear_model").LogisticRegression(alpha=ridge, max_iter=1000)
        labels = list(map(task.labels, records))
        self.classes = sorted(set(itertools.chain.from_iterable(labels)))
        table = self.words.fit_transform(map(task.text, records))
        if isinstance(task, SeveralLabels):
            self.model = importlib.import_module("sklearn.multiclass").OneVsRestClassifier(self.model)
            self.model.fit(table, [[int(name in own) for name in self.classes] for own in labels])
        else:
            self.model.fit(table, [own[0] for own in labels])

    def scores(self, records: Sequence[str], threshold: float | None) -> Scores:
        task = self.task
        shares = self.model.predict_proba(self.words.transform(map(task.text, records)))
        if isinstance(task, Documents):
            chosen = [[row.argmax()] if threshold is None else (row > threshold).nonzero()[0] for row in shares]
            return task.scores_of_answers([[self.classes[at] for at in row] for row in chosen], records)
        of_all = torch.full((len(records), len(task.classes)), 1e-9)  # a class may have no training record
        of_all[:, list(map(task.classes.index, self.classes))] += torch.from_numpy(shares)
        targets = torch.tensor([task.classes.index(task.labels(each)[0]) for each in records])
        return task.scores_of(list(zip(of_all.log()[:, None], targets[:, None], strict=True)))


def scores(study: Study, seed: int) -> dict[str, Scores]:
    """A held-out tenth chooses words or characters, the ridge, and the threshold of several labels."""
    task = study.task
    assert isinstance(task, (Texts, Documents))
    held_out, training = held_out_and_training(study, seed)
    with importlib.import_module("threadpoolctl").threadpool_limits(torch.get_num_threads()):
        models = [Fitted(task, training, features, ridge) for features in FEATURES for ridge in RIDGES]
    thresholds: Sequence[float | None] = THRESHOLDS if isinstance(task, SeveralLabels) else [None]
    best, threshold = max(itertools.product(models, thresholds), key=lambda each: each[0].scores(held_out, each[1])["score"])
    return {name: best.scores(records, threshold) for name, records in study.scored.items()}
