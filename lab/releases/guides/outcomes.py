"""What a user can rely on after a job: that it completed, who contributed, and which scores it has."""
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple


class Outcome(NamedTuple):
    state: str
    contributors: list[str]
    scores: list[str]


def observe(state: str, rounds: Path) -> Outcome:
    records = [json.loads(line) for line in rounds.read_text().splitlines()] if rounds.exists() else []
    contributors = {site["site"] for record in records for site in record["sites"] if site["state"] == "folded"}
    last: dict[str, Any] = next((record["heldOut"] for record in reversed(records) if "heldOut" in record), {})
    scores = [f"{part.get('site', 'all')}/{name}" for part in [last, *last.get("sites", [])] for name in names(part)]
    return Outcome(state, sorted(contributors), sorted(scores))


def names(validation: dict[str, Any]) -> Iterator[str]:
    scores = {**validation, **(validation.get("scores") or {})}
    return (name for name in ("loss", "accuracy", "auc", "rightAnswers") if scores.get(name) is not None)


def losses(then: Outcome, now: Outcome) -> Iterator[str]:
    """Sites and scores may be added."""
    if now.state != then.state:
        yield f"the job is {now.state}, but it was {then.state}"
        return
    for what, before, today in ("sites", then.contributors, now.contributors), ("scores", then.scores, now.scores):
        if lost := sorted(set(before) - set(today)):
            yield f"it lost the {what} {' '.join(lost)}"
