"""What a script can rely on after a command: its exit code, JSON keys, files and columns."""
import json
import re
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from urllib.parse import quote

# A subject, such as "columns answers.csv", and what was seen of it.
Facts = dict[str, str]
# Locks, weights under their digest, and what only the program reads back. ReleasesTest opens stored files.
INTERNAL = re.compile(r"\.|[0-9a-f]{64}|simulation\.json|model\.json")


def observe(words: list[str], code: int, printed: str) -> Facts:
    facts = {"exit": str(code)}
    if words[-2:] == ["--output", "json"]:
        add_json(facts, "stdout", printed.splitlines())
    elif words[1] == "predict" and "--out" not in words:
        add_file(facts, "stdout", ".jsonl" if printed.startswith("{") else ".csv", printed)
    elif "--out" in words:
        out = Path(words[words.index("--out") + 1])
        # A report has its tables beside it.
        found = out.iterdir() if out.is_dir() else out.parent.glob(out.stem + "*") if out.suffix == ".html" else [out]
        files = sorted(file for file in found if file.is_file() and not INTERNAL.match(file.name))
        facts["files"] = " ".join(file.name for file in files)
        for file in files:
            if not file.name.startswith("tokenizer"):  # its keys are the model's words
                add_file(facts, file.name, file.suffix, file.read_text(errors="replace"))
    return {subject: seen for subject, seen in facts.items() if seen}


def add_file(facts: Facts, name: str, suffix: str, text: str) -> None:
    if suffix == ".csv":
        facts["columns " + name] = text.partition("\n")[0]
    elif suffix in (".json", ".jsonl"):
        add_json(facts, name, [text] if suffix == ".json" else text.splitlines())


def add_json(facts: Facts, name: str, documents: list[str]) -> None:
    """Reads from the end, because progress may be printed before the JSON, but nothing after it."""
    with suppress(json.JSONDecodeError):
        for document in reversed(documents):
            add_keys(facts, "keys " + name, json.loads(document))


def add_keys(facts: Facts, subject: str, value: object) -> None:
    if isinstance(value, list):
        for item in value:
            add_keys(facts, subject + "[]", item)
    elif isinstance(value, dict):
        facts[subject] = " ".join(sorted({*facts.get(subject, "").split(), *map(quote, value)}))
        for key, item in value.items():
            add_keys(facts, f"{subject}/{quote(key)}", item)


def breaks(recorded: Facts, today: Facts) -> Iterator[str]:
    """Keys and files may be added anywhere, but columns only at the end."""
    for subject, then in recorded.items():
        now = today.get(subject, "")
        if subject == "exit":
            if now != then:
                yield f"exit code {now}, but it was {then}"
                return
        elif subject.startswith("columns"):
            before, after = re.split("[,;]", then), re.split("[,;]", now)
            yield from (f"{subject}: lost {column}" for column in before if column not in after)
            kept = [column for column in before if column in after]
            if after[:len(kept)] != kept:
                yield f"{subject}: '{now}', but they were '{then}'"
        elif subject.endswith(("Interval", "/pace[]")) and not now:
            pass  # an interval is null for some scores, and the clock decides whether a round has a pace
        else:
            yield from (f"{subject}: lost {name}" for name in sorted(set(then.split()) - set(now.split()) - {"pace"}))
