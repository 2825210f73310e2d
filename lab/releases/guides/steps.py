"""Reads and performs the steps of a script or a record. The head of the file `script` explains them."""
import glob
import json
import shlex
import time
from dataclasses import dataclass, field
from itertools import pairwise
from pathlib import Path

from facts import Facts, observe
from program import PATIENCE, Program

FUNCTIONS = Path(__file__).resolve().with_name("functions.bash")


@dataclass
class Step:
    verb: str
    text: str
    page: str
    facts: Facts = field(default_factory=dict)

    def __str__(self) -> str:
        return f"{self.verb} {self.text}".strip()


def read(file: Path) -> list[Step]:
    steps: list[Step] = []
    page = ""
    for line in file.read_text().splitlines():
        if line.startswith(" "):
            subject, _, seen = line.lstrip().partition(": ")
            steps[-1].facts[subject] = seen
        elif line and not line.startswith("#"):
            verb, _, text = line.partition(" ")
            page = text if verb == "page" else page
            steps += [Step("run", text, page), Step("run", text + " --output json", page)] if verb == "both" else [Step(verb, text, page)]
    return steps


def lanes(steps: list[Step]) -> list[list[Step]]:
    starts = [at for at, step in enumerate(steps) if at == 0 or step.verb == "lane"]
    return [steps[start:end] for start, end in pairwise([*starts, len(steps)])]


def write(file: Path, steps: list[Step]) -> None:
    lines = ["# The release answered these steps so. Never edit or renew this record. The file `script` explains the steps."]
    for step in steps:
        lines += [str(step), *(f"    {subject}: {seen}" for subject, seen in step.facts.items())]
    file.write_text("\n".join(lines) + "\n")


class Performer:
    def __init__(self, program: Program) -> None:
        self.program = program
        self.placeholders: dict[str, str] = {}
        self.printed = program.out.with_name("printed")

    def perform(self, step: Step) -> Facts:
        if step.verb in ("run", "fail", "launch"):
            words = self.words(step.text)
            code = self.program.launch(words) if step.verb == "launch" else self.program.run(words)
            return observe(words, code, self.program.out.read_text(errors="replace"))
        if step.verb == "noisy":
            return {"exit": str(self.program.run(self.words(step.text)))}
        if step.verb == "parse":
            return {"exit": str(self.program.parse(shlex.split(step.text, comments=True)))}
        if step.verb == "until":
            pattern, _, command = step.text.partition(" ")
            deadline = time.monotonic() + PATIENCE
            while self.program.run(self.words(command)) or pattern not in self.program.out.read_text():
                if time.monotonic() > deadline:
                    return {"exit": "none"}
                time.sleep(0.3)
            return {"exit": "0"}
        if step.verb == "sh":
            return self.shell(step.text)
        if step.verb == "let":
            word, _, value = step.text.partition(" ")
            facts = self.shell(f'value={value}; echo "$value"')
            self.placeholders[word] = self.printed.read_text().strip()
            return facts
        if step.verb == "keep":
            if step.facts:
                Path(step.text).write_text(json.loads(step.facts["text"]))
            return {"text": json.dumps(Path(step.text).read_text())}
        if step.verb == "wait":
            return {"exit": str(self.program.wait())}
        if step.verb == "clear":
            while self.program.background:
                self.program.stop()
            self.placeholders.clear()
            return self.shell('rm -rf "${WORK:?}"/*; cp -r "$INPUTS"/models/* .')
        if step.verb == "start":
            self.program.start(self.words(step.text))
        elif step.verb == "stop":
            self.program.stop()
        elif step.verb not in ("lane", "page"):
            raise SystemExit(f"there is no such step: {step}")
        return {}

    def shell(self, line: str) -> Facts:
        return {"exit": str(self.program.process(["bash", "-ec", f'. "$0"; {line}', str(FUNCTIONS)], self.printed))}

    def words(self, command: str) -> list[str]:
        words = [self.placeholders.get(word, word) for word in shlex.split(command, comments=True)]
        return [match for word in words for match in (sorted(glob.glob(word)) if "*" in word else []) or [word]]
