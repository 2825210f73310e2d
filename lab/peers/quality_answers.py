"""Tasks that are scored on what `tributary predict` answers, because windows or a threshold lie between a model and its answers."""

import csv
import json
import math
from collections.abc import Sequence
from pathlib import Path

from peft_model import Example, Head, Model
from peft_tasks import Scores, Task


class Documents(Task):
    """JSON Lines with `text` and `label`. A class that no site has counts as an error."""

    head, score_name, suffix = Head.SEQ_CLS, "accuracy", ".jsonl"

    def labels(self, record: str) -> list[str]:
        return [json.loads(record)["label"]]

    def text(self, record: str) -> str:
        return str(json.loads(record)["text"])

    def example(self, record: str) -> Example:
        raise TypeError("no peer trains a transformer on this task")

    def scores(self, model: Model, records: Sequence[str]) -> Scores:
        raise TypeError("this task is scored on answers")

    def read_answers(self, file: Path) -> list[list[str]]:
        with file.open(encoding="utf-8", newline="") as rows:
            return [list(filter(None, row["prediction"].split("|"))) for row in csv.DictReader(rows)]

    def scores_of_answers(self, answers: Sequence[Sequence[str]], records: Sequence[str]) -> Scores:
        """Micro-F1, which is the accuracy where each text has one class."""
        pairs = [(set(given), set(self.labels(record))) for given, record in zip(answers, records, strict=True)]
        return {"score": 2 * sum(len(given & true) for given, true in pairs) / sum(len(given) + len(true) for given, true in pairs), "loss": math.nan}


class SeveralLabels(Documents):
    score_name = "F1"

    def labels(self, record: str) -> list[str]:
        return list(json.loads(record)["labels"])


class Spans(Documents):
    """An entity is right if its type and both its ends are."""

    head, score_name = Head.TOKEN_CLS, "entity F1"

    def labels(self, record: str, key: str = "spans") -> list[str]:
        return [f"{each['start']} {each['end']} {each['label']}" for each in json.loads(record)[key]]

    def read_answers(self, file: Path) -> list[list[str]]:
        return [self.labels(line, "prediction") for line in self.read(file)]
