"""Records what the commands and programs of the newest release's guides do, or holds another build to that record.

    guard.py record
    guard.py check DISTRIBUTION RECORD BREAKS CHANGELOG

Run it with a Python that has the libraries of the guides. The one that .ci/install makes for PEFT has them.
"""
import os
import shlex
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from concurrent.futures import ProcessPoolExecutor
from contextlib import closing, contextmanager
from functools import partial
from pathlib import Path

import invented
import manual
import steps
import tiny_models
from accepted import Accepted
from facts import Facts, breaks
from program import Program

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
VISION = "cli/src/test/resources/vision/dinov2"


def left_out(script: list[steps.Step], release: Path) -> Iterator[str]:
    """Names the commands, blocks and example programs of the release's own pages that no step has."""
    commands = [(step.page, shlex.split(step.text, comments=True)) for step in script
                if step.text.startswith("tributary ") and (step.verb != "parse" or " # " in step.text)]
    shell = "\n".join(step.text for step in script if step.verb == "sh")
    for page in manual.pages(release):
        # This page tells its reader to add the option.
        added = ["--config", "coordinator.yaml"] if page.stem == "operating" else []
        for words in manual.commands(page):
            if (page.stem, words) not in commands and (page.stem, words + added) not in commands:
                yield f"{page.stem}: no step runs this, or says why it is only parsed: {shlex.join(words)}"
        files = [f'"$BLOCKS"/{name}' for name, _ in manual.blocks(page)] + [f'"$EXAMPLES"/{name}' for name in manual.examples(page)]
        yield from (f"{page.stem}: no step runs {file}" for file in files if file not in shell)


@contextmanager
def checkout(commit: str) -> Iterator[Path]:
    """Yields the release's pages and examples as git has them, with each block of code as a file in blocks/."""
    with tempfile.TemporaryDirectory(prefix="tributary-release-") as name:
        release = Path(name)
        archive = subprocess.check_output(["git", "archive", commit, "README.md", "docs", "examples", VISION], cwd=ROOT)
        subprocess.run(["tar", "-x"], input=archive, cwd=release, check=True)
        (release / "blocks").mkdir()
        for page in manual.pages(release):
            for file, text in manual.blocks(page):
                (release / "blocks" / file).write_text(text)
        yield release


def play_lane(release: Path, distribution: Path, lane: list[steps.Step]) -> list[tuple[Facts, str]]:
    with tempfile.TemporaryDirectory(prefix="tributary-guides-") as name:
        scratch = Path(name)
        inputs, work = scratch / "inputs", scratch / "work"
        for directory in inputs, work, scratch / "user":
            directory.mkdir()
        tiny_models.write(inputs / "models", release / VISION)
        invented.write(inputs)
        os.chdir(work)
        with closing(Program(distribution, scratch)) as program:
            program.env |= {"RELEASE": str(release), "EXAMPLES": str(release / "examples"), "BLOCKS": str(release / "blocks"),
                            "INPUTS": str(inputs), "WORK": str(work), "OUT": str(program.out)}
            performer = steps.Performer(program)
            return [(performer.perform(step), program.last_lines()) for step in lane]


def play(release: Path, distribution: Path, script: list[steps.Step]) -> list[tuple[Facts, str]]:
    """Returns what each step did, and the last lines that it printed."""
    lanes = steps.lanes(script)
    with ProcessPoolExecutor(len(lanes)) as pool:
        return [result for lane in pool.map(partial(play_lane, release, distribution), lanes) for result in lane]


def record() -> list[str]:
    commit = (ROOT / "packaging/bom/releases").read_text().split()[-1]
    file = HERE / f"{commit}.commands"
    if file.exists():
        sys.exit(f"{file} exists, and a record is never renewed")
    built = subprocess.check_output([HERE.parent / "build", commit], text=True).strip()
    script = steps.read(HERE / "script")
    with checkout(commit) as release:
        if problems := list(left_out(script, release)):
            return problems
        results = play(release, Path(built, "cli/target/tributary").resolve(), script)
    for step, (seen, said) in zip(script, results, strict=True):
        step.facts = seen
        # A step that fails by mistake would guard nothing.
        if (seen.get("exit", "0") != "0") != (step.verb == "fail"):
            problems.append(f"{step.page}: {step}: exit code {seen['exit']}{said}")
    if not problems:
        for older in HERE.glob("*.commands"):
            older.unlink()
        steps.write(file, script)
    return problems


def check(distribution: Path, file: Path, listed: Path, changelog: Path) -> list[str]:
    script, accepted = steps.read(file), Accepted(listed)
    with checkout(file.stem) as release:
        problems = list(left_out(script, release))
        results = play(release, distribution, script)
    for step, (seen, said) in zip(script, results, strict=True):
        for what in breaks(step.facts, seen):
            if not accepted.covers(found := f"{step.page}: {step}: {what}"):
                problems.append(found + (said if seen["exit"] != "0" else ""))
    return problems + accepted.stale() + accepted.unexplained(changelog)


def main(arguments: list[str]) -> int:
    if arguments == ["record"]:
        problems = record()
    elif len(arguments) == 5 and arguments[0] == "check":
        problems = check(*(Path(argument).resolve() for argument in arguments[1:]))
    else:
        sys.exit(__doc__)
    for problem in problems:
        print(problem)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
