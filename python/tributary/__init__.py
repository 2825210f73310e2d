"""Tributary from Python: simulate a federation, steer a real one, or train at a site.

`_core` is the file that users may also copy alone, as tributary.py. Its public names
are names of this package too.
"""

from . import _core
from ._core import *
from ._core import __all__ as __all__
from ._mlflow import log_to_mlflow as log_to_mlflow
from ._sweep import Sweep as Sweep
from ._sweep import sweep as sweep
from .updates import Context as Context
from .updates import Site as Site
from .updates import Update as Update

__doc__ = _core.__doc__

# Tracebacks and pickles say tributary.Run, so the package and the one file read each other's.
for _name in __all__:
    if getattr(globals()[_name], "__module__", None) == _core.__name__:
        globals()[_name].__module__ = __name__
