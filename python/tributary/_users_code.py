"""Tells the user's own modules from those of libraries."""

from __future__ import annotations

import contextlib
import functools
import inspect
import re
import sys
import sysconfig
import types
from pathlib import Path

_STANDARD_LIBRARY = Path(sysconfig.get_path("stdlib"))
_MAX_OWN_MODULES = 100


def is_users(module: object) -> bool:
    """Whether it is a module in Python, and of no library."""
    variables = getattr(module, "__dict__", {})
    file = variables.get("__file__")
    return isinstance(file, str) and _is_users_file(str(variables.get("__name__")), file)


@functools.cache  # a run asks many times, about thousands of modules
def _is_users_file(name: str, file: str) -> bool:
    package = name.partition(".")[0]
    if not file.endswith(".py") or package == "tributary":
        return False
    path = Path(file)
    if {"site-packages", "dist-packages"} & set(path.parts) or path.is_relative_to(_STANDARD_LIBRARY):
        return False
    depth = name.count(".") + (path.name == "__init__.py")
    return not _is_library(package, path.parents[min(depth, len(path.parents) - 1)])


@functools.cache
def _is_library(package: str, root: Path) -> bool:
    """Whether pip has put it there, or it is as large as a library's checkout. To compare one would take minutes."""
    for record in root.glob("*.dist-info/RECORD"):
        with contextlib.suppress(OSError):
            if re.search(rf"(?m)^{re.escape(package)}(/|\.py,)", record.read_text(errors="replace")):
                return True
    return sum(name.startswith(f"{package}.") for name in list(sys.modules)) > _MAX_OWN_MODULES


def names_in(code: types.CodeType) -> set[str]:
    """The globals, attributes and modules that a piece of code names."""
    return set(code.co_names).union(*(names_in(inner) for inner in code.co_consts if inspect.iscode(inner)))
