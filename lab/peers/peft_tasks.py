"""Sites' files as examples for transformers, and the score of each task. Nothing here asks Tributary."""

import csv
import importlib
import json
from abc import ABC, abstractmethod
from collections.abc import Sequence
from pathlib import Path

from peft_model import IGNORED, Example, Head, Model, by_length, torch, transformers


class Task(ABC):
    """A record is the text of one example as it stands in its file."""

    head: Head
    score_name: str
    header = ""
    separator = "\n"

    def __init__(self, model: str, files: Sequence[Path]) -> None:
        self.tokenizer = transformers.AutoTokenizer.from_pretrained(model)
        self.classes = sorted({label for file in files for each in self.read(file) for label in self.labels(each)})

    def read(self, file: Path) -> list[str]:
        return file.read_text("utf-8").removeprefix(self.header).strip("\n").split(self.separator)

    def write(self, file: Path, records: Sequence[str]) -> None:
        file.write_text(self.header + self.separator.join(records) + "\n", "utf-8")

    @abstractmethod
    def labels(self, record: str) -> list[str]: ...

    @abstractmethod
    def example(self, record: str) -> Example: ...

    @abstractmethod
    def score(self, model: Model, examples: Sequence[Example]) -> float: ...

    def true_and_predicted(self, model: Model, examples: Sequence[Example]) -> tuple[list[list[str]], list[list[str]]]:
        true, predicted = [], []
        with torch.no_grad():
            for batch in by_length(examples, 16):
                for logits, targets in zip(*model.answers(batch), strict=True):
                    true.append([self.classes[at] for at in targets[targets >= 0]])
                    predicted.append([self.classes[at] for at in logits.argmax(-1)[targets >= 0]])
        return true, predicted


class Chat(Task):
    """JSON Lines with `messages`, of which the last is the one answer."""

    head, score_name = Head.CAUSAL_LM, "validation loss"

    def labels(self, record: str) -> list[str]:
        return []

    def example(self, record: str) -> Example:
        *before, answer = json.loads(record)["messages"]
        prompt = self.tokenizer.apply_chat_template(before, add_generation_prompt=True, return_dict=False)
        reply = self.tokenizer.encode(answer["content"], add_special_tokens=False) + [self.tokenizer.eos_token_id]
        return {"inputs": prompt + reply[:-1], "targets": [IGNORED] * (len(prompt) - 1) + reply}

    def score(self, model: Model, examples: Sequence[Example]) -> float:
        return model.validation_loss(examples)


class Texts(Task):
    """CSV with the columns text and label, a record to a line."""

    head, score_name, header = Head.SEQ_CLS, "accuracy", "text,label\n"

    def labels(self, record: str) -> list[str]:
        return next(csv.reader([record]))[1:]

    def example(self, record: str) -> Example:
        text, label = next(csv.reader([record]))
        return {"inputs": self.tokenizer.encode(text, truncation=True), "targets": [self.classes.index(label)]}

    def score(self, model: Model, examples: Sequence[Example]) -> float:
        return sum(map(list.__eq__, *self.true_and_predicted(model, examples))) / len(examples)


class Entities(Task):
    """CoNLL: a word, a tab and its tag. A word's first token answers."""

    head, score_name, separator = Head.TOKEN_CLS, "entity F1", "\n\n"

    def labels(self, record: str) -> list[str]:
        return [line.split("\t")[1] for line in record.split("\n")]

    def example(self, record: str) -> Example:
        words = [line.split("\t")[0] for line in record.split("\n")]
        encoded = self.tokenizer(words, is_split_into_words=True, truncation=True)
        tags = dict(enumerate(map(self.classes.index, self.labels(record))))
        return {"inputs": encoded.input_ids, "targets": [tags.pop(word, IGNORED) for word in encoded.word_ids()]}

    def score(self, model: Model, examples: Sequence[Example]) -> float:
        return float(importlib.import_module("seqeval.metrics").f1_score(*self.true_and_predicted(model, examples)))


def task_of(model: str, files: Sequence[Path]) -> Task:
    kinds: dict[str, type[Chat | Texts | Entities]] = {".jsonl": Chat, ".csv": Texts, ".conll": Entities}
    return kinds[files[0].suffix](model, files)
