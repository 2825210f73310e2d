"""Finds the commands and programs that a checkout's README, tutorials and how-to pages show."""
import re
import shlex
import textwrap
from collections.abc import Iterator
from pathlib import Path

FENCED = re.compile(r"^ *```.*?^ *```", re.MULTILINE | re.DOTALL)
# A prompt or a variable may stand before a command. A pipe, a redirection or a comment ends it.
COMMAND = re.compile(r"(?:^|[;|&(]) *(?:\w*\$ +|\w+=\S+ +)*(?:\./)?(tributary [^;|&<>#\n]*)", re.MULTILINE)
EXAMPLE = re.compile(r"\bexamples/([\w/.-]+\.(?:py|java|ipynb))\b")


def pages(checkout: Path) -> list[Path]:
    return [checkout / "README.md", *sorted(checkout.glob("docs/tutorials/*.md")), *sorted(checkout.glob("docs/how-to/*.md"))]


def commands(page: Path) -> Iterator[list[str]]:
    text = page.read_text().replace("\\\n", " ")
    prose = FENCED.sub("", text)
    code = FENCED.findall(text) + re.findall(r"^    .*", prose, re.MULTILINE)
    # Without an option, a sentence only names a command.
    code += re.findall(r"`(tributary [^`]*--[^`]*)`", prose)
    return map(shlex.split, COMMAND.findall("\n".join(code)))


def blocks(page: Path) -> Iterator[tuple[str, str]]:
    """Yields a file name, such as paper-2.py, and the text of each block of Python or Java."""
    for language, suffix in ("python", "py"), ("java", "java"):
        found = re.findall(rf"^ *```{language}\n(.*?)^ *```", page.read_text(), re.MULTILINE | re.DOTALL)
        for number, text in enumerate(found, 1):
            yield f"{page.stem}-{number}.{suffix}", textwrap.dedent(text)


def examples(page: Path) -> list[str]:
    """Returns the programs that the page names, by their paths below examples/."""
    return sorted(set(EXAMPLE.findall(page.read_text())))
