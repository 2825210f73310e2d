"""Records what a release makes of default jobs at unequal sites, or holds another build to such records.

    federations.py record DISTRIBUTION RECORD
    federations.py check DISTRIBUTION KIND RECORD...      KIND is language-model, classifier or table

A record has a line of JSON for each federation. Recording adds the lines that it lacks, and changes none.
"""
import json
import os
import sys
import tempfile
from contextlib import closing
from pathlib import Path
from typing import Any

import tiny_models
from outcomes import Outcome, losses
from program import Program
from sites import Fate, Federation, Inputs, Site

VISION = Path(__file__).resolve().parents[3] / "cli/src/test/resources/vision/dinov2"
WRITER = "name: job\nmodel: {from: HuggingFaceTB/SmolLM2-135M-Instruct}\n"
CLASSIFIER = "name: job\nmodel: {from: sentence-transformers/all-MiniLM-L6-v2}\ndata: {classes: [bad, good]}\n"
PRIVATE = "privacy: {protect: record, epsilon: 3, delta: 1.0e-5}\n"


def questions(count: int) -> str:
    return "".join(json.dumps({"prompt": f"Bed {count + n}?", "completion": f"ward {count}"}) + "\n" for n in range(count))


def reviews(count: int) -> str:
    return "text,label\n" + "".join(f"it is a {mood} day {count + n},{mood}\n" for n in range(count) for mood in [["bad", "good"][n % 2]])


def patients(count: int, cases: int, own_ward: str = "eye") -> str:
    return "age,ward,outcome\n" + "".join(
        f"{30 + (n * 37 + count) % 41 + 9 * (n < cases)},{['main', own_ward][n // 3 % 2]},{['well', 'died'][n < cases]}\n"
        for n in range(count))


LARGE = [Site("north", patients(600, 90)), Site("south", patients(500, 70))]

# The records rest on these, so only add to them. A job of None is drafted from the first site's file.
FEDERATIONS = [
    Federation("language-model: a late site limits its rounds", WRITER, ".jsonl", [
        Site("north", questions(160)), Site("south", questions(60)), Site("small", questions(20)),
        Site("lost", questions(50), Fate.LOST), Site("late", questions(40), Fate.LATE, "max-rounds: 10")]),
    Federation("language-model: a late site has pinned the job", WRITER, ".jsonl", [
        Site("north", questions(120)), Site("small", questions(20)), Site("late", questions(40), Fate.LATE, "jobs: [PIN]")]),
    Federation("language-model: a private job's sites limit their rounds", WRITER + PRIVATE, ".jsonl", [
        Site("north", questions(160), policy="max-rounds: 10"), Site("south", questions(60), policy="max-rounds: 10")]),
    Federation("classifier: a late site has pinned the job", CLASSIFIER, ".csv", [
        Site("north", reviews(200)), Site("south", reviews(80)), Site("small", reviews(24)),
        Site("lost", reviews(50), Fate.LOST), Site("late", reviews(60), Fate.LATE, "jobs: [PIN]")]),
    Federation("table: a late site has pinned the job, which lacks another's ward", None, ".csv", [
        *LARGE, Site("east", patients(300, 50, "heart")),
        Site("lost", patients(250, 40), Fate.LOST), Site("late", patients(200, 40), Fate.LATE, "jobs: [PIN]")]),
    Federation("table: the site with few cases is lost", None, ".csv", [*LARGE, Site("small", patients(200, 4), Fate.LOST)]),
    Federation("table: three sites have few cases", None, ".csv", [
        *LARGE, Site("east", patients(300, 50)), Site("west", patients(250, 40)),
        *(Site(f"small{n}", patients(100 + n, n)) for n in (2, 4, 6))]),
    Federation("table: a simulation has a site with few cases", None, ".csv", [*LARGE, Site("small", patients(200, 4))], simulated=True),
]


def read(record: Path) -> list[dict[str, Any]]:
    return [json.loads(line) for line in record.read_text().splitlines()] if record.exists() else []


def record(program: Program, file: Path) -> bool:
    known = {line["federation"] for line in read(file)}
    for federation in FEDERATIONS:
        if federation.name not in known:
            inputs = federation.inputs(program)
            outcome = federation.play(program, inputs)
            with file.open("a") as out:
                print(json.dumps({"federation": federation.name, **outcome._asdict(), **inputs._asdict()}), file=out)
    return True


def check(program: Program, kind: str, records: list[Path]) -> bool:
    """Prints each break, and returns whether there was none."""
    held = True
    federations = [federation for federation in FEDERATIONS if federation.name.startswith(kind + ":")]
    if not federations:
        sys.exit(__doc__)
    for federation in federations:
        played: dict[Inputs, Outcome] = {}
        for file in records:
            lines = [line for line in read(file) if line["federation"] == federation.name]
            if len(lines) != 1:
                sys.exit(f"{file} needs one line for '{federation.name}': run federations.py record with that release")
            inputs = Inputs(lines[0]["job"], lines[0]["pin"])
            then = Outcome(lines[0]["state"], lines[0]["contributors"], lines[0]["scores"])
            if then.state == "completed":
                played[inputs] = played.get(inputs) or federation.play(program, inputs)
                for loss in losses(then, played[inputs]):
                    held = False
                    print(f"BREAK since {file.stem}, {federation.name}: {loss}", flush=True)
    return held


def main(mode: str, distribution: str, *words: str) -> int:
    files = [Path(word).resolve() for word in (words if mode == "record" else words[1:])]
    built = Path(distribution).resolve()
    with tempfile.TemporaryDirectory(prefix="tributary-federations-") as name:
        scratch = Path(name)
        (scratch / "user").mkdir()
        tiny_models.write(scratch / "work", VISION)
        os.chdir(scratch / "work")
        with closing(Program(built, scratch)) as program:
            return 0 if (record(program, files[0]) if mode == "record" else check(program, words[0], files)) else 1


if __name__ == "__main__":
    arguments = sys.argv[1:]
    valid = len(arguments) == 3 if arguments[:1] == ["record"] else arguments[:1] == ["check"] and len(arguments) > 3
    sys.exit(main(*arguments) if valid else __doc__)
