"""What the functions of a simulation's server are given: docs/how-to/paper.md."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from . import _core, _peft

if TYPE_CHECKING:
    import numpy as np
    from numpy.typing import NDArray

    Vector = NDArray[np.float32]


class Site(str):
    """A site's name, with what is known of it when a round begins.

    `loss` is its validation loss at the newest evaluation, and `training_loss` that of its newest update, which it
    sent in `last_round`. Each is None until there is one. `state` is that of `Update`.
    """

    examples: int | None = None
    loss: float | None = None
    training_loss: float | None = None
    last_round: int | None = None
    state: dict[Any, Any]

    @property
    def name(self) -> str:
        return str(self)


@dataclass(frozen=True, eq=False)
class Update:
    """A site's new weights minus the round's, as the coordinator received them.

    `arrays` are views of `vector`. `loss` is the training loss, if the site sent one.
    """

    site: str
    round: int
    examples: int
    loss: float | None
    vector: Vector = field(repr=False)
    arrays: dict[str, Vector] = field(repr=False)
    _context: Context | None = field(default=None, repr=False)

    @property
    def peft(self) -> dict[str, Vector]:
        """As `arrays`, with LoRA's matrices under PEFT's names and in its shapes."""
        return _peft.views(self.arrays, self._context._matrices if self._context else [])

    @property
    def state(self) -> dict[Any, Any]:
        """What your functions keep for this site from round to round."""
        return self._context._state_of(self.site) if self._context else {}


@dataclass(frozen=True, eq=False)
class Context:
    """The round at hand. `weights` is its model, and `state` lasts from round to round."""

    round: int
    rounds: int
    state: dict[Any, Any] = field(repr=False)
    weights: Vector = field(repr=False)
    shapes: dict[str, tuple[int, ...]] = field(repr=False)
    _matrices: list[_peft.Matrix] = field(default_factory=list, repr=False)
    _sites: dict[str, dict[Any, Any]] = field(default_factory=dict, repr=False)

    def _state_of(self, site: str) -> dict[Any, Any]:
        return self._sites.setdefault(site, {})

    def peft(self, vector: Vector) -> dict[str, Vector]:
        """As `arrays`, with LoRA's matrices under PEFT's names and in its shapes."""
        return _peft.views(self.arrays(vector), self._matrices)

    def arrays(self, vector: Vector) -> dict[str, Vector]:
        """Views of a flat vector, by the tensors' names."""
        tensors = [{"name": name, "shape": shape} for name, shape in self.shapes.items()]
        return dict(_core._unflatten(vector, tensors))

    def vector(self, values: object) -> Vector:
        """Checks a flat vector, arrays by name or an `Update`, and gives it as a flat vector."""
        import numpy as np

        if isinstance(values, Update):
            values = values.arrays
        if isinstance(values, Mapping):
            vector = np.zeros_like(self.weights)
            views = self.peft(vector)
            if not any(name in values and name not in self.shapes for name in views):
                views = self.arrays(vector)
            if missing := [name for name in views if name not in values]:
                raise _core.Error(f"the dict lacks {missing[0]}: give an array for each tensor")
            if unknown := [name for name in values if name not in views]:
                raise _core.Error(f"the dict has {unknown[0]}, which is none of {list(views)!r:.200}")
            given = {name: _floats(name, values[name], view.shape).reshape(view.shape) for name, view in views.items()}
            _peft.write(given, views)
        else:
            vector = _floats("the vector", values, self.weights.shape)
        for name, array in self.arrays(vector).items():
            if not np.isfinite(array).all():
                raise _core.Error(f"{name} holds NaN or infinity: look for a division by zero, or too long a step")
        return vector


def _floats(name: str, values: Any, shape: tuple[int, ...]) -> Vector:
    import numpy as np

    if hasattr(values, "detach"):
        values = (values.float() if values.is_floating_point() else values).detach().cpu()
    try:
        array = np.asarray(values)
    except (ValueError, TypeError, RuntimeError):
        array = None
    if array is None or array.dtype.kind not in "fiu":
        raise _core.Error(f"{name} is {values!r:.80}: give real numbers, as a flat vector or as arrays by name")
    if (array.shape or (1,)) != shape:
        raise _core.Error(f"{name} has the shape {array.shape} but must have {shape}")
    with np.errstate(over="ignore"):
        return array.astype("<f4").ravel()
