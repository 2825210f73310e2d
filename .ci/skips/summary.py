"""Sums up the outcomes that OutcomeLog wrote, and fails if a test was skipped without permission.

    summary.py ALLOWED DIRECTORY...

Each directory holds the outcomes of one run of Maven.
"""

from __future__ import annotations

import sys
from collections import Counter
from pathlib import Path
from typing import NamedTuple

SLOWEST_SHOWN = 30
MAX_REASON_SHOWN = 2000


class Outcome(NamedTuple):
    status: str
    test: str
    millis: int
    reason: str

    @property
    def test_class(self) -> str:
        return self.test.partition("#")[0]


def read_outcomes(directory: Path) -> list[Outcome]:
    outcomes = []
    for file in sorted(directory.glob("*.tsv")):
        for line in file.read_bytes().splitlines():
            status, test, millis, reason = line.decode(errors="replace").split("\t")
            outcomes.append(Outcome(status, test, int(millis), reason))
    return outcomes


def read_allowed(file: Path) -> list[tuple[str, str]]:
    """Returns each line's test, and the words that its reason must contain."""
    allowed = []
    for line in file.read_text(encoding="utf-8").splitlines():
        if line.strip() and not line.startswith("#"):
            test, _, reason = line.partition(" ")
            if not reason.strip():
                sys.exit(f"{file}: {test} has no reason: add the words that the test gives")
            allowed.append((test, reason.strip()))
    return allowed


def is_allowed(skip: Outcome, allowed: list[tuple[str, str]]) -> bool:
    return any(test in (skip.test, skip.test_class) and reason in skip.reason for test, reason in allowed)


def shortened(reason: str) -> str:
    """Keeps both ends, because Python names the cause after its traceback."""
    half = MAX_REASON_SHOWN // 2
    return reason if len(reason) <= MAX_REASON_SHOWN else f"{reason[:half]} ... {reason[-half:]}"


def print_slowest(millis: Counter[str]) -> None:
    print("The test classes with the most processor time:")
    for name, total in millis.most_common(SLOWEST_SHOWN):
        print(f"{total // 1000:6} s  {name}")


def main(allowed_file: Path, directories: list[Path]) -> int:
    allowed = read_allowed(allowed_file)
    outcomes: list[Outcome] = []
    millis: Counter[str] = Counter()
    problems = []
    for directory in directories:
        of_run = read_outcomes(directory)
        if not of_run:
            problems.append(f"no test has recorded its outcome in {directory}")
        for outcome in of_run:
            if outcome.status == "timed":
                millis[f"{outcome.test} ({directory.name})"] += outcome.millis
            else:
                outcomes.append(outcome)
    print_slowest(millis)
    for outcome in outcomes:
        described = f"{outcome.test}: {shortened(outcome.reason)}"
        if outcome.status == "failed":
            problems.append(f"failed: {described}")
        elif outcome.status == "skipped" and is_allowed(outcome, allowed):
            print(f"skipped, as allowed: {described}")
        elif outcome.status == "skipped":
            problems.append(f"skipped, but not in {allowed_file}: {described}")
    for problem in problems:
        print(f"ERROR {problem}")
    counts = Counter(outcome.status for outcome in outcomes)
    print(f"Tests run: {len(outcomes)}, Failures: {counts['failed']}, Errors: 0, Skipped: {counts['skipped']}")
    return 1 if problems else 0


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    sys.exit(main(Path(sys.argv[1]), [Path(name) for name in sys.argv[2:]]))
