"""Which Flower runs here, and whether the adapter works with it."""

from __future__ import annotations

import importlib
import importlib.util
import re
import warnings

from tributary import _core

TESTED = (1, 42)
INSTALL = f"pip install 'flwr=={TESTED[0]}.{TESTED[1]}.*'"


def require_flower() -> None:
    if importlib.util.find_spec("flwr") is None:
        raise _core.Error(f"tributary.flower needs Flower: {INSTALL}")
    try:
        require_accepted(str(importlib.import_module("flwr").__version__))
    except (ImportError, AttributeError) as failure:
        raise _core.Error(f"Flower cannot be imported ({failure}): {INSTALL}") from None


def require_accepted(version: str) -> None:
    numbers = tuple(map(int, re.findall(r"\d+", version)[:2]))
    if not TESTED <= numbers < (TESTED[0] + 1,):
        raise _core.Error(f"tributary.flower does not work with Flower {version}: {INSTALL}")
    if numbers > TESTED:
        warnings.warn(f"Flower {version} is newer than tributary.flower knows. If it fails: {INSTALL}", stacklevel=3)
