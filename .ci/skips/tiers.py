"""Fails if a test belongs to no part of .ci/run, or if one of the named parts has left out a test of its own.

    tiers.py TESTS [OUTCOMES PART...]

TestList writes the file TESTS. OUTCOMES has a directory PART-STAGE for each run of Maven, and the choices of turns.py.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Iterator
from pathlib import Path

from inventory import Test, read_tests
from summary import read_outcomes

TAGS = {"slow", "heavy", "measures", "sized", "gpu"}


def is_due(test: Test, part: str, chosen: set[str]) -> bool:
    if test.name in chosen:
        return True
    if part == "change":
        return "slow" not in test.tags and not test.is_rehearsal
    if "sized" in test.tags or test.engine == "jqwik":
        return part == ("kills" if test.starts_processes else "repeats")
    return part == "measures" and "measures" in test.tags


def misplacements(test: Test) -> Iterator[str]:
    for tag in sorted(test.tags - TAGS):
        yield f"its tag {tag} must be one of {', '.join(sorted(TAGS))}"
    for tag in sorted(test.ignored_tags):
        yield f"{test.engine} ignores the tag {tag}, so use {test.engine}'s own annotation"
    if test.tags & {"heavy", "measures"} and "slow" not in test.tags:
        yield "it also needs the tag slow"
    if not test.outer_class.endswith(("Test", "IT", "Rehearsal")):
        yield "its class's name must end in Test, IT or Rehearsal"
    if test.starts_processes and "maven-failsafe-plugin" not in (test.module / "pom.xml").read_text(encoding="utf-8"):
        yield "its module runs no class whose name ends in IT, so add Failsafe to pom.xml"


def unnamed_python_tests(module: Path) -> Iterator[str]:
    """A Java test runs Python's tests by the name of their module or their class."""
    java = "".join(file.read_text(encoding="utf-8") for file in module.glob("src/test/java/**/*.java"))
    for file in sorted(module.glob("src/test/python/test_*.py")):
        for block in re.split("(?m)^class ", file.read_text(encoding="utf-8"))[1:]:
            name = f"{file.stem}.{re.split('[(:]', block)[0]}"
            if "    def test" in block and f'"{file.stem}"' not in java and f'"{name}"' not in java:
                yield name


def left_out(tests: list[Test], outcomes: Path, part: str) -> Iterator[str]:
    stages = outcomes.glob(f"{part}-*/")
    chosen = {name for file in outcomes.glob(f"{part}-*.chosen") for name in file.read_text(encoding="utf-8").split()}
    seen = {outcome.test for stage in stages for outcome in read_outcomes(stage) if outcome.status != "timed"}
    for test in tests:
        # A class has an outcome of its own only if it has failed or was skipped as a whole.
        if is_due(test, part, chosen) and seen.isdisjoint(test.names):
            yield test.name


def main(arguments: list[str]) -> int:
    tests = read_tests(Path(arguments[0]))
    problems = [f"{test.name} belongs to no tier: {why}" for test in tests for why in misplacements(test)]
    for module in sorted({test.module for test in tests}):
        problems += [f"{name} belongs to no tier: no Java test names it" for name in unnamed_python_tests(module)]
    for part in arguments[2:]:
        problems += [f"{name} did not run in the part {part}" for name in left_out(tests, Path(arguments[1]), part)]
    if not tests:
        problems.append(f"{arguments[0]} lists no test")
    for problem in problems:
        print(f"ERROR {problem}")
    return 1 if problems else 0


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    sys.exit(main(sys.argv[1:]))
