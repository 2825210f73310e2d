"""Gets between `backward()` and the step of PyTorch's optimizers, in a loop that knows nothing of it."""

from __future__ import annotations

import contextlib
import functools
import types
from collections.abc import Callable, Iterator
from typing import Any


@contextlib.contextmanager
def before_steps(torch: Any, correct: Callable[[Any], None], penalty: Callable[[Any], float]) -> Iterator[None]:
    """Optimizers that are made meanwhile call `correct(optimizer)` whenever their gradients are complete.

    The loss of a closure grows by `penalty(optimizer)`, since a line search compares losses.
    Each optimizer gets a `step` of its own, which is taken away again.
    """
    base, made, stepping = torch.optim.Optimizer, [], False
    construct = base.__init__

    def step(optimizer: Any, closure: Any = None, *args: Any, **kwargs: Any) -> Any:
        nonlocal stepping

        def corrected() -> Any:
            loss = closure()
            correct(optimizer)
            return None if loss is None else loss + penalty(optimizer)

        inner, stepping = stepping, True  # one optimizer may wrap another, as Lookahead does
        try:
            if closure is not None:
                args = (corrected if callable(closure) and not inner else closure, *args)
            if not inner and not callable(closure):
                correct(optimizer)
            return type(optimizer).step(optimizer, *args, **kwargs)
        finally:
            stepping = inner

    @functools.wraps(construct)
    def construct_watched(optimizer: Any, *args: Any, **kwargs: Any) -> None:
        construct(optimizer, *args, **kwargs)
        optimizer.step = types.MethodType(step, optimizer)
        made.append(optimizer)

    base.__init__ = construct_watched
    try:
        yield
    finally:
        base.__init__ = construct
        for optimizer in made:
            vars(optimizer).pop("step", None)
