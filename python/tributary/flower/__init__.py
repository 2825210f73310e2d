"""Runs Flower apps unchanged. See docs/how-to/from-flower.md.

    app = tributary.flower.trainer("path/to/app")
    run = tributary.simulate({}, 10, trainer=app)

Flower's client code runs at the sites. Its strategy is only read: the coordinator aggregates.
"""

import importlib.util

from tributary import _core

if importlib.util.find_spec("flwr") is None:
    raise _core.Error("tributary.flower needs Flower: pip install flwr")

from ._errors import Unsupported
from ._trainer import Trainer, model, trainer

__all__ = ["Trainer", "Unsupported", "model", "trainer"]
