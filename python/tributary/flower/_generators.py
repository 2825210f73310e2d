"""The global generators of `random`, NumPy and PyTorch, on one side of a simulated app.

Flower never seeds them. So every process that imports an app which seeds one draws the same numbers, and apps rely on
that to split their data alike. Such a generator is the app's own, and goes on from call to call. The others are seeded
before each call, which makes an app that seeds nothing reproducible with any number of workers.

A real site uses none of this: its seeds are secret, whatever the app's are.
"""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from typing import Any
from unittest import mock

import numpy.random  # noqa: F401 - NumPy loads it lazily, but it must be there to be watched

from tributary import _core

_FUNCTIONS = {  # of each module: to seed, to read the state, and to set it
    "random": ("seed", "getstate", "setstate"),
    "numpy.random": ("seed", "get_state", "set_state"),
    "torch": ("manual_seed", "get_rng_state", "set_rng_state"),
    "torch.random": ("manual_seed", "get_rng_state", "set_rng_state"),
}

_watching: list[set[str]] = []


@dataclass(frozen=True)
class _Noted:
    """Stands in for a seeding function. A state cannot tell whether it was seeded or only drawn from."""

    module: str
    function: Callable[..., Any]

    def __call__(self, *positional: Any, **named: Any) -> Any:
        if _watching:
            _watching[-1].add(self.module)
        return self.function(*positional, **named)


def _states(modules: Iterable[str]) -> dict[str, Any]:
    return {name: getattr(sys.modules[name], _FUNCTIONS[name][1])() for name in modules if name in sys.modules}


def _restore(states: dict[str, Any]) -> None:
    for name, state in states.items():
        getattr(sys.modules[name], _FUNCTIONS[name][2])(state)


class Generators:
    """Without `respects_app`, the app's seeds are replaced, as they were up to release d3dfaffe."""

    def __init__(self, respects_app: bool = True) -> None:
        self.respects_app = respects_app
        self.seeded: set[str] = set()  # by the app
        self._own: dict[str, Any] = {}

    def keep_all(self) -> None:
        """Lets every generator go on from its present state."""
        self.seeded.update(_FUNCTIONS)
        self._keep()

    def _keep(self) -> None:
        self._own = _states(self.seeded) if self.respects_app else {}

    def seed(self, seed: int | None) -> None:
        """Gives the app's own generators their states, and the others this seed, if there is one."""
        if seed is not None:
            _core._seed(seed)
        _restore(self._own)

    @contextlib.contextmanager
    def watching(self) -> Iterator[None]:
        """A generator that the code within seeds is the app's own from now on."""
        with contextlib.ExitStack() as undo:
            for name, (seed, _, _) in _FUNCTIONS.items():
                if module := sys.modules.get(name):
                    undo.enter_context(mock.patch.object(module, seed, _Noted(name, getattr(module, seed))))
            _watching.append(self.seeded)
            undo.callback(_watching.pop)
            undo.callback(self._keep)
            had_torch = "torch" in sys.modules
            yield
            if not had_torch and (torch := sys.modules.get("torch")) and torch.initial_seed() < 2**32:
                self.seeded.add("torch")  # it came too late to be watched, but its own first seed is larger

    @contextlib.contextmanager
    def call(self, seed: int | None) -> Iterator[None]:
        """The app's other side may share this process, so it gets its states back."""
        outer = _states(_FUNCTIONS)
        self.seed(seed)
        try:
            with self.watching():
                yield
        finally:
            _restore({name: outer[name] for name in self._own.keys() & outer.keys()})
