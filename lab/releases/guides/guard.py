"""Records what the commands of a release's guides do, or holds another build to that record.

    guard.py record COMMIT DISTRIBUTION RECORD [SCRIPT]
    guard.py check COMMIT DISTRIBUTION RECORD
"""
import os
import shlex
import subprocess
import sys
import tempfile
from contextlib import closing
from pathlib import Path

import invented
import manual
import steps
import tiny_models
from facts import breaks
from program import Program

HERE = Path(__file__).resolve().parent
VISION = "cli/src/test/resources/vision/dinov2"


def left_out(script: list[steps.Step], release: Path) -> list[str]:
    """Names the commands of the release's own pages that no step has."""
    page, present = "", []
    for step in script:
        if step.verb == "page":
            page = step.text
        elif step.text.startswith("tributary ") and (step.verb != "parse" or " # " in step.text):
            present.append((page, shlex.split(step.text, comments=True)))
    # This page tells its reader to add the option.
    added = {"operating": ["--config", "coordinator.yaml"]}
    return [f"{page}: no step runs this, or says why it is only parsed: {shlex.join(words)}"
            for page, words in manual.commands(release)
            if (page, words) not in present and (page, words + added.get(page, [])) not in present]


def play(script: list[steps.Step], program: Program, recording: bool) -> bool:
    """Prints each break, and returns whether there was none."""
    performer = steps.Performer(program)
    page, held = "", True
    for step in script:
        page = step.text if step.verb == "page" else page
        seen = performer.perform(step)
        if recording:
            step.facts = seen
            # A step that fails by mistake would guard nothing.
            found = [f"exit code {seen['exit']}"] if (seen.get("exit", "0") != "0") != (step.verb == "fail") else []
        else:
            found = breaks(step.facts, seen)
        if found:
            held = False
            said = (program.out.read_text(errors="replace") + program.err.read_text()).splitlines()[-4:] if seen["exit"] != "0" else []
            print(f"BREAK {page}: {step}", *found, *("> " + line[:500] for line in said), sep="\n    ", flush=True)
    return held


def guard(commit: str, distribution: Path, script: list[steps.Step], recording: bool, scratch: Path) -> bool:
    release, inputs, work = scratch / "release", scratch / "inputs", scratch / "work"
    for directory in release, inputs, work, scratch / "user":
        directory.mkdir()
    archive = subprocess.check_output(["git", "archive", commit, "docs", "examples", VISION], cwd=HERE.parents[2])
    subprocess.run(["tar", "-x"], input=archive, cwd=release, check=True)
    missing = left_out(script, release)
    for line in missing:
        print(line, flush=True)
    tiny_models.write(inputs / "models", release / VISION)
    invented.write(inputs)
    os.chdir(work)
    with closing(Program(distribution, scratch)) as program:
        program.env |= {"DOCS": str(release / "docs"), "EXAMPLES": str(release / "examples"), "INPUTS": str(inputs),
                        "WORK": str(work), "OUT": str(program.out)}
        return play(script, program, recording) and not missing


def main(mode: str, commit: str, distribution: str, file: str, source: str = str(HERE / "script")) -> int:
    record, recording = Path(file).resolve(), mode == "record"
    if recording and record.exists():
        sys.exit(f"{file} exists, and a record is never renewed")
    script = steps.read(Path(source) if recording else record)
    with tempfile.TemporaryDirectory(prefix="tributary-guides-") as scratch:
        held = guard(commit, Path(distribution).resolve(), script, recording, Path(scratch))
    if held and recording:
        steps.write(record, script)
    return 0 if held else 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) in (5, 6) and sys.argv[1] in ("record", "check") else __doc__)
