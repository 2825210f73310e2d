"""Reads the list of all tests that TestList writes."""

from __future__ import annotations

import re
from pathlib import Path
from typing import NamedTuple


class Test(NamedTuple):
    module: Path
    name: str
    engine: str
    tags: set[str]
    ignored_tags: set[str]

    @property
    def outer_class(self) -> str:
        return re.split("[$#]", self.name)[0]

    @property
    def names(self) -> tuple[str, str, str]:
        """What a list may call it, from the narrowest name to the widest."""
        return self.name, self.name.partition("#")[0], self.outer_class

    @property
    def starts_processes(self) -> bool:
        return self.outer_class.endswith("IT")

    @property
    def is_rehearsal(self) -> bool:
        return self.outer_class.endswith("Rehearsal")


def read_tests(file: Path) -> list[Test]:
    tests = []
    for line in file.read_text(encoding="utf-8").splitlines():
        module, name, engine, written = line.split("\t")
        own = {tag for tag in written.split() if tag.startswith(f"{engine}:")}
        tests.append(Test(Path(module), name, engine, {tag.partition(":")[2] for tag in own}, set(written.split()) - own))
    return tests
