"""Finds the commands that a checkout's tutorials and how-to guides print."""
import re
import shlex
from collections.abc import Iterator
from pathlib import Path

FENCED = re.compile(r"^ *```.*?^ *```", re.MULTILINE | re.DOTALL)
# A prompt or a variable may stand before a command. A pipe, a redirection or a comment ends it.
COMMAND = re.compile(r"(?:^|[;|&(]) *(?:\w*\$ +|\w+=\S+ +)*(?:\./)?(tributary [^;|&<>#\n]*)", re.MULTILINE)


def commands(checkout: Path) -> Iterator[tuple[str, list[str]]]:
    """Yields each command's page and words."""
    for part in "tutorials", "how-to":
        for page in sorted((checkout / "docs" / part).glob("*.md")):
            text = page.read_text().replace("\\\n", " ")
            prose = FENCED.sub("", text)
            code = FENCED.findall(text) + re.findall(r"^    .*", prose, re.MULTILINE)
            # Without an option, a sentence only names a command.
            code += re.findall(r"`(tributary [^`]*--[^`]*)`", prose)
            for command in COMMAND.findall("\n".join(code)):
                yield page.stem, shlex.split(command)
