"""Chooses the slow tests of a part of .ci/run. docs/design/testing.md explains the turns.

    turns.py choose TESTS PART DIRECTORY FAILED    writes the tests of each stage to DIRECTORY/PART-STAGE.chosen
    turns.py remember OUTCOMES FAILED              keeps the failed tests in the file FAILED until they have passed
    turns.py balance TESTS OUTCOMES                writes .ci/turns.tsv anew, by the times in OUTCOMES

Run it in the root of the checkout. TestList writes the file TESTS.
"""

from __future__ import annotations

import subprocess
import sys
import zlib
from collections import defaultdict
from pathlib import Path
from typing import NamedTuple

from inventory import Test, read_tests
from summary import Outcome, read_outcomes

# With fewer, a turn comes too near CI's limit on a machine without AVX-512.
TURNS = 12
# A submission has about 25 commits, so a turn that is older than this was forgotten.
MAX_COMMITS = 80
# Of processor time. It keeps a change to many test classes within CI's limit.
CHANGED_SECONDS = 200
# A costlier class is split by its methods, or the turns could not be even.
WHOLE_CLASS_SECONDS = 100
# These classes share one build of the CUDA distribution.
REHEARSAL = "Rehearsal"

TURN = Path(".ci/turn")
CORE = Path(".ci/every-change")
TABLE = Path(".ci/turns.tsv")


class Row(NamedTuple):
    turn: int
    seconds: float


def lines_of(file: Path) -> list[str]:
    lines = file.read_text(encoding="utf-8").splitlines() if file.exists() else []
    return [line for line in lines if line.strip() and not line.startswith("#")]


def git(*words: str) -> list[str]:
    return subprocess.check_output(["git", *words], text=True).splitlines()


def taking_turns(tests: list[Test]) -> list[Test]:
    return [test for test in tests if test.is_rehearsal or ("slow" in test.tags and "measures" not in test.tags)]


def named(tests: list[Test], names: list[str]) -> list[Test]:
    return [test for test in tests if not set(names).isdisjoint(test.names)]


def read_table() -> dict[str, Row]:
    return {name: Row(int(turn), float(seconds)) for turn, seconds, name in map(str.split, lines_of(TABLE))}


def row_name(test: Test, table: dict[str, Row]) -> str:
    return REHEARSAL if test.is_rehearsal else test.name if test.name in table else test.outer_class


def turn_of(test: Test, table: dict[str, Row]) -> int:
    """Depends on no other test, so mending one never moves another."""
    name = row_name(test, table)
    return table[name].turn if name in table else 1 + zlib.crc32(name.encode()) % TURNS


def core(tests: list[Test]) -> list[Test]:
    for name in lines_of(CORE):
        if not named(tests, [name]):
            sys.exit(f"ERROR {CORE} names {name}, but there is no such slow test: write its new name there")
    return named(tests, lines_of(CORE))


def changed(tests: list[Test], since: str, table: dict[str, Row]) -> list[Test]:
    """Takes classes in the order of their first change, so a later commit pushes none out."""
    files = [*git("log", "--reverse", "--format=", "--name-only", f"{since}..HEAD"),
             *git("ls-files", "--modified", "--others", "--exclude-standard")]
    taken: list[Test] = []
    left = float(CHANGED_SECONDS)
    for name in dict.fromkeys(Path(file).stem for file in files if file.endswith(".java")):
        own = named(tests, [name])
        seconds = sum(table[row].seconds for row in {row_name(test, table) for test in own} if row in table)
        if seconds <= left:
            left -= seconds
            taken += own
    return taken


def chosen_for(part: str, tests: list[Test], failed: list[str]) -> list[Test]:
    table = read_table()
    if part != "change":
        return [test for test in tests if part == f"turn-{turn_of(test, table)}" and not named([test], lines_of(CORE))]
    turn, since = lines_of(TURN)[0].split()
    commits = len(git("rev-list", f"{since}..HEAD"))
    if commits > MAX_COMMITS:
        sys.exit(f"ERROR turn {turn} of the slow tests has lasted {commits} commits, but may last {MAX_COMMITS}:"
                 " run .ci/next-turn with the last commit that has passed CI, and commit the result")
    due = core(tests) + chosen_for(f"turn-{turn}", tests, []) + named(tests, failed)
    return due + changed([test for test in tests if test not in due], since, table)


def stage_of(test: Test) -> str:
    if test.is_rehearsal:
        return "cuda-rehearsal"
    return ("heavy-" if "heavy" in test.tags else "") + ("processes" if test.starts_processes else "units")


def choose(tests: list[Test], part: str, directory: Path, failed: Path) -> None:
    stages: dict[str, set[str]] = defaultdict(set)
    for test in chosen_for(part, taking_turns(tests), lines_of(failed)):
        stages[stage_of(test)].add(test.name)
    for stage, names in stages.items():
        (directory / f"{part}-{stage}.chosen").write_text("".join(f"{name}\n" for name in sorted(names)), encoding="utf-8")
    print(f"The part {part} runs {sum(map(len, stages.values()))} of {len(taking_turns(tests))} slow tests.")


def outcomes_in(directory: Path) -> list[list[Outcome]]:
    return [read_outcomes(stage) for stage in sorted(directory.iterdir()) if stage.is_dir()]


def remember(directory: Path, failed: Path) -> None:
    outcomes = [outcome for stage in outcomes_in(directory) for outcome in stage]
    passed = {name for outcome in outcomes if outcome.status == "passed" for name in (outcome.test, outcome.test_class)}
    names = (set(lines_of(failed)) - passed) | {outcome.test for outcome in outcomes if outcome.status == "failed"}
    failed.parent.mkdir(parents=True, exist_ok=True)
    failed.write_text("".join(f"{name}\n" for name in sorted(names)), encoding="utf-8")


def measured_seconds(directory: Path) -> dict[str, float]:
    """Returns each method's least time in a stage, with a share of what its class does beside its methods."""
    seconds: dict[str, float] = {}
    for stage in outcomes_in(directory):
        methods: dict[str, dict[str, int]] = defaultdict(lambda: defaultdict(int))
        classes: dict[str, int] = defaultdict(int)
        for outcome in stage:
            if outcome.status == "timed":
                classes[outcome.test] += outcome.millis
            else:
                methods[outcome.test_class][outcome.test] += outcome.millis
        for name, own in methods.items():
            share = max(0, classes[name] - sum(own.values())) / len(own)
            for method, millis in own.items():
                seconds[method] = min(seconds.get(method, float("inf")), (millis + share) / 1000)
    return seconds


def balance(tests: list[Test], directory: Path) -> None:
    seconds = measured_seconds(directory)
    fixed = core(taking_turns(tests))
    classes: dict[str, set[str]] = defaultdict(set)
    for test in taking_turns(tests):
        if test not in fixed:
            if test.name not in seconds:
                sys.exit(f"ERROR {directory} has no time for {test.name}: run all turns first, by .ci/run --all")
            classes[row_name(test, {})].add(test.name)
    costs: dict[str, float] = {}
    for name, methods in classes.items():
        whole = sum(seconds[method] for method in methods)
        split = whole > WHOLE_CLASS_SECONDS and name != REHEARSAL
        costs |= {method: seconds[method] for method in methods} if split else {name: whole}
    loads = dict.fromkeys(range(1, TURNS + 1), 0.0)
    rows = {}
    for name in sorted(costs, key=lambda name: (-costs[name], name)):
        turn = min(loads, key=loads.__getitem__)
        loads[turn] += costs[name]
        rows[name] = f"{turn}\t{costs[name]:.1f}\t{name}\n"
    head = "# Each slow test's turn, and its seconds of processor time. `.ci/skips/turns.py balance` writes this file.\n"
    TABLE.write_text(head + "".join(rows[name] for name in sorted(rows)), encoding="utf-8")
    print("The turns' seconds of processor time:", *(f"{load:.0f}" for load in loads.values()))


def main(command: str = "", *words: str) -> None:
    if command == "choose" and len(words) == 4:
        choose(read_tests(Path(words[0])), words[1], Path(words[2]), Path(words[3]))
    elif command == "remember" and len(words) == 2:
        remember(Path(words[0]), Path(words[1]))
    elif command == "balance" and len(words) == 2:
        balance(read_tests(Path(words[0])), Path(words[1]))
    else:
        sys.exit(__doc__)


if __name__ == "__main__":
    main(*sys.argv[1:])
