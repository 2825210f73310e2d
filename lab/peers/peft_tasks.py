"""Sites' files as examples for transformers, and the score of each task. Nothing here asks Tributary."""

import csv
import importlib
import json
import shutil
from abc import ABC, abstractmethod
from collections.abc import Sequence
from functools import cached_property
from pathlib import Path
from typing import Any, NotRequired, TypedDict

from peft_model import (
    IGNORED,
    Example,
    Head,
    ImageModel,
    Model,
    by_length,
    torch,
    transformers,
)

# The logits and the targets of one example, a row for each target.
Answer = tuple[Any, Any]


class Scores(TypedDict):
    score: float
    loss: float
    sites: NotRequired[dict[str, float]]


class Task(ABC):
    """A record is the text of one example as it stands in its file."""

    head: Head
    score_name: str
    suffix: str
    header = ""
    separator = "\n"

    def __init__(self, model: str, files: Sequence[Path]) -> None:
        self.base = model
        self.classes = sorted({label for file in files for each in self.read(file) for label in self.labels(each)})

    @cached_property
    def tokenizer(self) -> Any:
        return transformers.AutoTokenizer.from_pretrained(self.base)

    def model(self, name: str, classes: int = 0, *, lora: bool, seed: int = 0) -> Model:
        return Model(name, self.head, classes, lora=lora, seed=seed)

    def read(self, file: Path) -> list[str]:
        return file.read_text("utf-8").removeprefix(self.header).strip("\n").split(self.separator)

    def write(self, file: Path, records: Sequence[str]) -> None:
        file.write_text(self.header + self.separator.join(records) + "\n", "utf-8")

    @abstractmethod
    def labels(self, record: str) -> list[str]: ...

    @abstractmethod
    def example(self, record: str) -> Example: ...

    @abstractmethod
    def scores(self, model: Model, records: Sequence[str]) -> Scores: ...


class Labelled(Task):
    @abstractmethod
    def score(self, answers: Sequence[Answer]) -> float: ...

    def scores_of(self, answers: Sequence[Answer]) -> Scores:
        logits, targets = map(torch.cat, zip(*answers, strict=True))
        return {"score": self.score(answers), "loss": float(torch.nn.functional.cross_entropy(logits, targets))}

    def scores(self, model: Model, records: Sequence[str]) -> Scores:
        # An exported model names its classes, in its job's order. A peer's new head has ours.
        named = {name: at for at, name in model.network.config.id2label.items()}
        order = range(len(self.classes)) if "LABEL_0" in named else [named[each] for each in self.classes]
        answers = []
        with torch.no_grad():
            for batch in by_length(list(map(self.example, records)), 16):
                for logits, targets in zip(*model.answers(batch), strict=True):
                    answers.append((logits[targets >= 0][:, list(order)], targets[targets >= 0]))
        return self.scores_of(answers)


class Classification(Labelled):
    """A record has one class."""

    head, score_name = Head.SEQ_CLS, "accuracy"

    def score(self, answers: Sequence[Answer]) -> float:
        return sum(int(logits.argmax()) == int(target) for logits, target in answers) / len(answers)


class Chat(Task):
    """JSON Lines with `messages`, of which the last is the one answer."""

    head, score_name, suffix = Head.CAUSAL_LM, "loss", ".jsonl"

    def labels(self, record: str) -> list[str]:
        return []

    def messages(self, record: str) -> list[dict[str, str]]:
        return list(json.loads(record)["messages"])

    def example(self, record: str) -> Example:
        return self.last_answer(record)

    def last_answer(self, record: str) -> Example:
        *before, answer = self.messages(record)
        prompt = self.tokenizer.apply_chat_template(before, add_generation_prompt=True, return_dict=False)
        # The plain format's prompt ends with "Assistant:", and the space is part of the answer's first token.
        asked = self.tokenizer.apply_chat_template(before, add_generation_prompt=True, tokenize=False)
        space = " " * self.tokenizer.apply_chat_template([*before, answer], tokenize=False).startswith(f"{asked} {answer['content']}")
        reply = self.tokenizer.encode(space + answer["content"], add_special_tokens=False) + [self.tokenizer.eos_token_id]
        return {"inputs": prompt + reply[:-1], "targets": [IGNORED] * (len(prompt) - 1) + reply}

    def scores(self, model: Model, records: Sequence[str]) -> Scores:
        loss = model.validation_loss(list(map(self.example, records)))
        return {"score": loss, "loss": loss}


class ExactAnswers(Chat):
    """JSON Lines with `prompt` and `completion`. Greedy decoding gives an answer exactly if each of its tokens is the likeliest."""

    score_name = "right answers"

    def messages(self, record: str) -> list[dict[str, str]]:
        row = json.loads(record)
        return [{"role": "user", "content": row["prompt"]}, {"role": "assistant", "content": row["completion"]}]

    def scores(self, model: Model, records: Sequence[str]) -> Scores:
        examples: dict[str, list[Example]] = {}
        for record in records:
            examples.setdefault(json.loads(record).get("site", ""), []).append(self.last_answer(record))
        right, loss, tokens = dict.fromkeys(examples, 0), 0.0, 0
        with torch.no_grad():
            for site, own in examples.items():
                for logits, targets in map(model.answers, by_length(own, 4)):
                    asked = targets >= 0
                    right[site] += int(((logits.argmax(-1) == targets) | ~asked).all(1).sum())
                    loss += float(torch.nn.functional.cross_entropy(logits[asked], targets[asked], reduction="sum"))
                    tokens += int(asked.sum())
        shares = {site: right[site] / len(own) for site, own in examples.items()}
        return {"score": sum(right.values()) / len(records), "loss": loss / tokens, "sites": shares}


class Texts(Classification):
    """CSV with the columns text and label, a record to a line."""

    suffix, header = ".csv", "text,label\n"

    def labels(self, record: str) -> list[str]:
        return next(csv.reader([record]))[1:]

    def text(self, record: str) -> str:
        return next(csv.reader([record]))[0]

    def example(self, record: str) -> Example:
        text, label = next(csv.reader([record]))
        return {"inputs": self.tokenizer.encode(text, truncation=True), "targets": [self.classes.index(label)]}


class RankedTexts(Texts):
    """Two classes, of which one is too rare for accuracy to tell models apart."""

    score_name = "AUC"

    def score(self, answers: Sequence[Answer]) -> float:
        logits, targets = map(torch.cat, zip(*answers, strict=True))
        return float(importlib.import_module("sklearn.metrics").roc_auc_score(targets, logits[:, 1] - logits[:, 0]))


class Images(Classification):
    """A folder for each class. A record is the path of an image."""

    suffix = ""

    def __init__(self, model: str, files: Sequence[Path]) -> None:
        super().__init__(model, files)
        self.images = [image for folder in files for image in self.read(folder)]

    def model(self, name: str, classes: int = 0, *, lora: bool, seed: int = 0) -> Model:
        return ImageModel(name, self.images, classes, lora=lora, seed=seed)

    def read(self, file: Path) -> list[str]:
        return sorted(map(str, file.glob("*/*")))

    def write(self, file: Path, records: Sequence[str]) -> None:
        for at, image in enumerate(map(Path, records)):
            (file / image.parent.name).mkdir(parents=True, exist_ok=True)
            shutil.copyfile(image, file / image.parent.name / f"{at}{image.suffix}")

    def labels(self, record: str) -> list[str]:
        return [Path(record).parent.name]

    def example(self, record: str) -> Example:
        return {"inputs": [self.images.index(record)], "targets": list(map(self.classes.index, self.labels(record)))}


class Entities(Labelled):
    """CoNLL: a word, a tab and its tag. A word's first token answers."""

    head, score_name, suffix, separator = Head.TOKEN_CLS, "entity F1", ".conll", "\n\n"

    def labels(self, record: str) -> list[str]:
        return [line.split("\t")[1] for line in record.split("\n")]

    def example(self, record: str) -> Example:
        words = [line.split("\t")[0] for line in record.split("\n")]
        encoded = self.tokenizer(words, is_split_into_words=True, truncation=True)
        tags = dict(enumerate(map(self.classes.index, self.labels(record))))
        return {"inputs": encoded.input_ids, "targets": [tags.pop(word, IGNORED) for word in encoded.word_ids()]}

    def score(self, answers: Sequence[Answer]) -> float:
        true = [[self.classes[at] for at in targets] for _, targets in answers]
        predicted = [[self.classes[at] for at in logits.argmax(-1)] for logits, _ in answers]
        return float(importlib.import_module("seqeval.metrics").f1_score(true, predicted))
