"""Writes the data that the guides leave to their reader. The record uses these files, so only add to them."""
import json
from collections.abc import Callable
from pathlib import Path

ILLNESSES = ["cough", "fever", "stroke"]
MOODS = ["bad", "good"]
NAMES = ["Ann", "Bob", "Eve"]

# The first line of each file, and its nth record.
FILES: dict[str, tuple[str, Callable[[int], str]]] = {
    "labelled.csv": ("text,label\n", lambda n: f"it is a {MOODS[n % 2]} day {n},{MOODS[n % 2]}"),
    "illnesses.csv": ("text,label\n", lambda n: f"she has a {ILLNESSES[n % 3]} {n},{ILLNESSES[n % 3]}"),
    "comments.csv": ("text,toxic,threat\n", lambda n: f"you are {MOODS[n % 2]} to {NAMES[n % 3]} {n},{1 - n % 2},{int(n % 3 == 0)}"),
    "reviews.csv": ("text,stars\n", lambda n: f"it is a {n % 5 + 1} on day {n},{n % 5 + 1}"),
    "pairs.csv": ("claim,evidence,label\n", lambda n: f"it is good {n},it was {MOODS[n % 2]} {n},{['refuted', 'supported'][n % 2]}"),
    "names.jsonl": ("", lambda n: json.dumps({"text": f"{NAMES[n % 3]} is in room {n}", "spans": [{"start": 0, "end": 3, "label": "PER"}]})),
    "notes.txt": ("", lambda n: f"The patient {NAMES[n % 3]} in room {n} has a {ILLNESSES[n % 3]}."),
}


def write(directory: Path) -> None:
    for name, (header, record) in FILES.items():
        for site, first in ("north", 0), ("south", 90):
            (directory / site).mkdir(exist_ok=True)
            (directory / site / name).write_text(header + "".join(record(first + n) + "\n" for n in range(48)))
