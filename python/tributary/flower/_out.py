"""`out=` of a run whose strategy is the app's own."""

from __future__ import annotations

import csv
import io
import json
import sys
from pathlib import Path
from typing import Any

import numpy as np

from tributary import _core
from tributary._files import write_whole

from ._settings import Config, to_json

_IDENTITY = "strategy.json"
_FORMAT = 1
_ATTEMPT = "first-attempt"


def is_claimed(out: Path) -> bool:
    return (out / _IDENTITY).exists() or (out / _ATTEMPT).exists()


def set_aside(out: Path) -> None:
    """Keeps what the coordinator has written, but not where its report would pass for that of the whole run."""
    entries = list(out.iterdir())
    (out / _ATTEMPT).mkdir()
    for entry in entries:
        entry.rename(out / _ATTEMPT / entry.name)


def claim(out: Path, study: Config) -> None:
    """Takes a new directory, or one that a call with the same settings has begun."""
    file, wanted = out / _IDENTITY, json.loads(to_json({"format": _FORMAT, **study}))
    try:
        if file.exists():
            found = json.loads(file.read_bytes())
            if other := [key for key in wanted if found.get(key) != wanted[key]]:
                raise _core.Error(f"{out} holds another simulation, which differs in {other[0]}: name another out=")
            print(f"An app's own strategy cannot resume, so the run in {out} starts again.", file=sys.stderr)
        elif out.exists() and any(entry.name != _ATTEMPT for entry in out.iterdir()):
            raise _core.Error(f"{out} holds something else: name an empty or new directory as out=")
        else:
            write_whole(file, json.dumps(wanted).encode())
    except (OSError, ValueError) as failure:
        raise _core.Error(f"out={out} cannot be used: {failure}") from None


def write(out: Path, run: Any) -> None:
    for name, rows in (("rounds.csv", run.rounds), ("sites.csv", run.by_site)):
        text = io.StringIO()
        writer = csv.DictWriter(text, list({key: None for row in rows for key in row}))
        writer.writeheader()
        writer.writerows(rows)
        write_whole(out / name, text.getvalue().encode())
    if run.digest:
        arrays = io.BytesIO()
        np.savez(arrays, **{key: array.numpy() for key, array in run.model.items()})
        write_whole(out / "model.npz", arrays.getvalue())
