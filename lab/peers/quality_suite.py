"""The tasks on which the defaults are measured. Their records are the same for every seed."""

import csv
import io
import json
import random
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path

from peft_tasks import Entities, ExactAnswers, Images, RankedTexts, Task, Texts
from quality_answers import Documents, SeveralLabels, Spans
from quality_chat import FreeText, ToolCalls

MINILM = "sentence-transformers/all-MiniLM-L6-v2"
SMOLLM = "HuggingFaceTB/SmolLM2-135M-Instruct"


@dataclass(frozen=True)
class Study:
    """No run sees the validation or the test records. The former are for a person who chooses defaults."""

    task: Task
    sites: dict[str, list[str]]
    validation: list[str]
    test: list[str]
    more: dict[str, list[str]] = field(default_factory=dict, kw_only=True)  # further records to score, by name

    @property
    def pooled(self) -> list[str]:
        return [record for records in self.sites.values() for record in records]

    @property
    def scored(self) -> dict[str, list[str]]:
        return {"validation": self.validation, "test": self.test} | self.more

    def of_class(self, site: str, label: str) -> list[str]:
        return [record for record in self.sites[site] if self.task.labels(record) == [label]]


def found(data: Path, pattern: str) -> list[Path]:
    files = sorted(data.glob(pattern))
    if not files:
        raise SystemExit(f"--data has no {pattern}: see docs/reference/fine-tuning-quality.md")
    return files


def shuffled(records: Sequence[str]) -> list[str]:
    return random.Random(0).sample(records, len(records))


def split_off(records: Sequence[str], every: int) -> tuple[list[str], list[str]]:
    """One in so many records, and the others."""
    return list(records[every - 1 :: every]), [record for at, record in enumerate(records, 1) if at % every]


def carved(task: Task, sites: dict[str, list[str]], validation: int, test: int) -> Study:
    """For data without a test set: each site gives up so many records."""
    return Study(
        task,
        {name: records[test + validation :] for name, records in sites.items()},
        [record for records in sites.values() for record in records[test : test + validation]],
        [record for records in sites.values() for record in records[:test]],
    )


def banking77(data: Path) -> Study:
    files = found(data, "banking77/sites/*.csv")
    task = Texts(MINILM, files)
    return Study(task, {file.stem: task.read(file) for file in files}, *split_off(task.read(data / "banking77/test.csv"), 4))


def ten_sites(data: Path) -> Study:
    """Some of these texts have line breaks, and a record must be one line."""

    def read(file: Path) -> list[str]:
        lines = io.StringIO()
        with file.open(encoding="utf-8", newline="") as rows:
            csv.writer(lines).writerows((" ".join(text.split()), label.rstrip("?")) for text, label in csv.reader(rows))
        return lines.getvalue().splitlines()[1:]

    return replace(banking77(data), sites={file.stem: read(file) for file in found(data, "banking77/ten-sites/*.csv")})


def fewer_rows(one_in: int, data: Path) -> Study:
    """Each of the ten sites keeps a random share of its rows."""
    whole = ten_sites(data)
    return replace(whole, sites={name: shuffled(records)[::one_in] for name, records in whole.sites.items()})


def reviews(data: Path, kind: type[Texts] = Texts) -> Study:
    files = found(data, "sentiment/*.csv")
    task = kind(MINILM, files)
    return carved(task, {file.stem: shuffled(task.read(file)) for file in files}, validation=150, test=200)


def entities(data: Path) -> Study:
    files = found(data, "ner-ewt/*.train.conll")
    task = Entities(MINILM, files)
    unseen = [record for file in found(data, "ner-ewt/*.test.conll") for record in task.read(file)]
    return Study(task, {file.name.split(".")[0]: task.read(file) for file in files}, *split_off(unseen, 2))


def medquad(data: Path) -> Study:
    task, sites = FreeText(SMOLLM, []), {}
    for name in ("ghr", "niddk", "ninds"):
        records = task.read(*found(data, f"medquad/{name}.jsonl"))
        sites[name] = [json.dumps(json.loads(record) | {"site": name}) for record in shuffled([each for each in records if len(each) <= 450])[:65]]
    return carved(task, sites, validation=10, test=15)


def conversations(kind: type[Task], folder: str, data: Path) -> Study:
    """The scored records name their site, and each site has equally many."""
    task = kind(SMOLLM, [])
    sites = {file.stem: task.read(file) for file in found(data, f"{folder}/sites/*.jsonl")}
    return Study(task, sites, *(task.read(*found(data, f"{folder}/{part}.jsonl")) for part in ("validation", "test")))


def tools(data: Path) -> Study:
    study = conversations(ToolCalls, "tools", data)
    return replace(study, more={"no-call": study.task.read(*found(data, "tools/no-call.jsonl"))})


def pacs(data: Path) -> Study:
    folders, test = found(data, "pacs/sites/*"), data / "pacs/test"
    task = Images("facebook/dinov2-small", [*folders, test])
    validation, sites = [], {}
    for folder in folders:
        kept, sites[folder.name] = split_off(task.read(folder), 8)
        validation += kept
    return Study(task, sites, validation, task.read(test))


def rare_class(data: Path) -> Study:
    """The scored records stay balanced: AUC does not depend on the classes' shares, and is then less noisy."""
    whole = reviews(data, RankedTexts)
    sites = {site: shuffled(whole.of_class(site, "positive")[:294] + whole.of_class(site, "negative")[:6]) for site in whole.sites}
    return replace(whole, sites=sites)


def one_class_site(data: Path) -> Study:
    whole = reviews(data)
    first, *others = whole.sites
    return replace(whole, sites={first: whole.of_class(first, "negative")[:250]} | {site: whole.sites[site][:150] for site in others})


def hundred_to_one(data: Path) -> Study:
    """Only the classes that some site still has are scored."""
    whole = banking77(data)
    task, largest = whole.task, max(whole.sites.values(), key=len)
    sites = {site: shuffled(records)[: 1000 if records is largest else 10] for site, records in whole.sites.items()}
    task.classes = sorted({task.labels(record)[0] for records in sites.values() for record in records})
    return Study(task, sites, *([each for each in part if task.labels(each)[0] in task.classes] for part in whole.scored.values()))


def answered(kind: type[Documents], name: str, data: Path) -> Study:
    """The draft chooses the model."""
    task = kind("", [])
    sites = {file.stem: task.read(file) for file in found(data, f"{name}/sites/*.jsonl")}
    return Study(task, sites, *split_off(shuffled(task.read(data / name / "test.jsonl")), 4))


SUITE: dict[str, Callable[[Path], Study]] = {
    "banking77": banking77,
    "ten-sites": ten_sites,
    "ten-sites-half": partial(fewer_rows, 2),
    "ten-sites-quarter": partial(fewer_rows, 4),
    "reviews": reviews,
    "entities": entities,
    "medquad": medquad,
    "commands": partial(conversations, ExactAnswers, "commands"),
    "six-sites": partial(conversations, ExactAnswers, "commands/six-sites"),
    "tools": tools,
    "health": partial(conversations, FreeText, "health"),
    "pacs": pacs,
    "rare-class": rare_class,
    "one-class-site": one_class_site,
    "100-to-1": hundred_to_one,
    "films": partial(answered, Documents, "films"),
    "emotions": partial(answered, SeveralLabels, "emotions"),
    "diagnoses": partial(answered, Documents, "diagnoses"),
    "clinical-entities": partial(answered, Spans, "clinical-entities"),
}
