"""Compares the breaks that were found with those that the file `breaks` lists."""
import re
from pathlib import Path


class Accepted:
    def __init__(self, file: Path) -> None:
        self.upgrade_steps: dict[str, str] = {}  # by the pattern of a break
        self.matched: set[str] = set()
        upgrade_step = ""
        for line in file.read_text().splitlines():
            if line.startswith(" "):
                self.upgrade_steps[line.strip()] = upgrade_step
            elif line and not line.startswith("#"):
                upgrade_step = line

    def covers(self, found: str) -> bool:
        patterns = {pattern for pattern in self.upgrade_steps
                    if re.fullmatch(".*".join(map(re.escape, pattern.split("*"))), found)}
        self.matched |= patterns
        return bool(patterns)

    def stale(self) -> list[str]:
        return [f"listed, but nothing breaks so: {pattern}" for pattern in self.upgrade_steps if pattern not in self.matched]

    def unexplained(self, changelog: Path) -> list[str]:
        newest = changelog.read_text().split("\n## ")[1]
        return [f"the changelog's newest section lacks the upgrade step '{step}' for: {pattern}"
                for pattern, step in self.upgrade_steps.items() if not step or step not in newest]
