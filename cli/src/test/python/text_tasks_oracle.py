"""The oracle of TextTasksOracleIT, which runs the commands that this prints.

Each site has one text twice, so exactly that text is its validation set.
"""

import csv
import json
import random
import sys
from pathlib import Path
from typing import Any

import numpy as np
import torch
import transformers
from peft import PeftModel
from seqeval import metrics as seqeval
from sklearn import metrics

HERE = Path(sys.argv[1])
CONTEXT = 40
SITES = 10
WORDS = {
    "Ann": "B-PER",
    "Lees": "I-PER",
    "in": "O",
    "Röme": "B-LOC",
    "in-ann": "I-LOC",
    "😀": "O",
}
VOCABULARY = [
    "[PAD]",
    "[UNK]",
    "[CLS]",
    "[SEP]",
    "[MASK]",
    "ann",
    "lee",
    "##s",
    "in",
    "rome",
    "-",
]
RANDOM = random.Random(1)
Row = dict[str, Any]


def tributary(command: str) -> str:
    return str(json.loads(input(command + "\n")))


def close(ours: Any, theirs: Any, within: float = 1e-4) -> None:
    np.testing.assert_allclose(ours, theirs, rtol=within, atol=within)


def write_base() -> Any:
    torch.manual_seed(1)
    config = transformers.BertConfig(
        vocab_size=len(VOCABULARY),
        hidden_size=16,
        num_hidden_layers=1,
        num_attention_heads=2,
        intermediate_size=24,
        max_position_embeddings=CONTEXT,
        initializer_range=0.3,
    )
    transformers.BertModel(config).save_pretrained(HERE / "base")
    (HERE / "base/vocab.txt").write_text("\n".join(VOCABULARY) + "\n")
    (HERE / "base/tokenizer_config.json").write_text('{"do_lower_case": true}')
    return transformers.AutoTokenizer.from_pretrained(HERE / "base")


def federate(name: str, keys: str, rows: list[Row]) -> tuple[Row, float, list[str]]:
    """Trains and exports; returns scores, loss, and the lines of predict."""
    (HERE / name).mkdir()
    lines = [json.dumps(row) + "\n" for row in rows]
    for site, line in enumerate(lines):
        (HERE / name / f"site{site}.jsonl").write_text(2 * line)
    (HERE / "all.jsonl").write_text("".join(lines))
    (HERE / "job.yaml").write_text(
        "name: a\nrounds: 1\nmodel: {from: base}\naggregation: {max-share: none}\n"
        "local: {steps: 4, batch-size: 1, learning-rate: 0.02}\n" + keys
    )
    said = tributary(
        f"simulate --job ~job.yaml --data ~{name} --out ~{name}.run --output json"
    )
    result = json.loads(said.splitlines()[-1])
    for kind in ("safetensors", "peft"):
        tributary(
            f"model export --model ~{name}.run --format {kind} --out ~{name}.{kind}"
        )
    tributary(f"predict --model ~{name}.run --data ~all.jsonl --out ~{name}.out")
    answers = (HERE / f"{name}.out").read_text(encoding="utf-8").splitlines()
    return result["scores"], result["finalLoss"], answers


def exported(name: str, kind: Any, inputs: Any, labels: Any) -> Any:
    """What the merged export answers; the adapter must answer the same."""
    merged = kind.from_pretrained(HERE / f"{name}.safetensors")
    base = kind.from_pretrained(HERE / "base", num_labels=merged.config.num_labels)
    output = merged(**inputs, labels=torch.tensor(labels))
    close(
        PeftModel.from_pretrained(base, HERE / f"{name}.peft")(**inputs).logits,
        output.logits,
    )
    return output


def best_valid(names: list[str], logits: Any) -> list[str]:
    """The likeliest tags in which I- follows only its own type."""
    paths = [(0.0, ["O"])]
    for row in logits.tolist():
        longer = [
            [(total + value, [*tags, name]) for total, tags in paths if name[0] != "I" or tags[-1][2:] == name[2:]]
            for name, value in zip(names, row, strict=True)
        ]
        paths = [max(each) for each in longer if each]
    return max(paths)[1][1:]


def check_entities(tokenizer: Any) -> None:
    names = ["O", "B-PER", "I-PER", "B-LOC", "I-LOC"]
    texts = [RANDOM.choices(list(WORDS), k=12) for _ in range(SITES)]
    gold = [[WORDS[word] for word in text] for text in texts]
    rows = [
        {"tokens": text, "tags": tags} for text, tags in zip(texts, gold, strict=True)
    ]
    scores, _, answers = federate("ner", "data: {entities: [PER, LOC]}", rows)
    inputs = tokenizer(
        texts, is_split_into_words=True, padding=True, return_tensors="pt"
    )
    kind = transformers.AutoModelForTokenClassification
    logits = exported("ner", kind, inputs, inputs.token_type_ids.tolist()).logits
    found = [
        best_valid(names, logits[i, list(map(inputs.word_ids(i).index, range(12)))])
        for i in range(SITES)
    ]
    assert [json.loads(line)["predicted_tags"] for line in answers] == found
    assert 0 < scores["f1"] < 1
    close(scores["f1"], seqeval.f1_score(gold, found), 1e-12)
    close(scores["precision"], seqeval.precision_score(gold, found), 1e-12)
    close(scores["recall"], seqeval.recall_score(gold, found), 1e-12)
    close(scores["macroF1"], seqeval.f1_score(gold, found, average="macro"), 1e-12)


def text(tokens: int) -> str:
    return " ".join(RANDOM.choices(["Ann", "in", "Rome", "Lee"], k=tokens))


def check_numbers_of_pairs(tokenizer: Any) -> None:
    lengths = [
        (3, 4),
        (50, 5),
        (5, 50),
        (30, 30),
        (31, 30),
        (30, 31),
        (19, 19),
        (19, 18),
        (60, 45),
    ]
    first, second = [text(a) for a, _ in lengths], [text(b) for _, b in lengths]
    gold = [RANDOM.uniform(10, 50) for _ in lengths]
    rows = [
        {"text": a, "text_pair": b, "score": y}
        for a, b, y in zip(first, second, gold, strict=True)
    ]
    scores, _, answers = federate(
        "sts", "data: {pairs: true, label: {range: [10, 50]}}", rows
    )
    inputs = tokenizer(
        first,
        second,
        truncation=True,
        max_length=CONTEXT,
        padding=True,
        return_tensors="pt",
    )
    output = exported(
        "sts", transformers.AutoModelForSequenceClassification, inputs, gold
    )
    found = output.logits[:, 0].numpy()
    close([float(row["prediction"]) for row in csv.DictReader(answers)], found)
    close(scores["rmse"], output.loss.sqrt())
    close(scores["r2"], metrics.r2_score(gold, found))
    close(scores["pearson"], np.corrcoef(gold, found)[0, 1])


def check_label_sets(tokenizer: Any) -> None:
    texts = [text(3 + site) for site in range(SITES)]
    sets = [RANDOM.sample("abc", site % 4) for site in range(SITES)]
    rows = [{"text": a, "labels": b} for a, b in zip(texts, sets, strict=True)]
    scores, loss, answers = federate(
        "sets", "objective: multi-label\ndata: {classes: [a, b, c]}", rows
    )
    gold = [[float(name in labels) for name in "abc"] for labels in sets]
    inputs = tokenizer(texts, padding=True, return_tensors="pt")
    output = exported(
        "sets", transformers.AutoModelForSequenceClassification, inputs, gold
    )
    ours = [
        [float(row[f"probability of {c}"]) for c in "abc"]
        for row in csv.DictReader(answers)
    ]
    close(ours, output.logits.sigmoid())
    close(loss, output.loss)
    shares = output.logits.sigmoid().numpy()
    found = shares > scores["threshold"]
    assert [row["prediction"] for row in csv.DictReader(answers)] == ["|".join(np.array(list("abc"))[row]) for row in found]
    highest = max(metrics.f1_score(gold, shares > tenths / 10, average="micro") for tenths in range(1, 10))
    assert scores["f1"] >= highest - np.sqrt(highest * (1 - highest) / np.sum(gold)) / 2
    assert 0 < scores["f1"] < 1
    close(scores["f1"], metrics.f1_score(gold, found, average="micro"), 1e-12)
    close(scores["macroF1"], metrics.f1_score(gold, found, average="macro"), 1e-12)
    close(scores["accuracy"], metrics.accuracy_score(gold, found), 1e-12)


if __name__ == "__main__":
    torch.set_num_threads(1)
    torch.set_grad_enabled(False)
    words = write_base()
    check_entities(words)
    check_numbers_of_pairs(words)
    check_label_sets(words)
