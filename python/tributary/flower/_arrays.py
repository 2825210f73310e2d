"""Flower's arrays, of any name, shape and type of number, as a job's float32 tensors and back."""

from __future__ import annotations

import math
import re
from collections.abc import Mapping
from typing import Any, NamedTuple

import numpy as np
from flwr.app import Array, ArrayRecord
from flwr.common import Parameters, parameters_to_ndarrays
from numpy.typing import NDArray

from tributary import _core

from ._errors import Unsupported

Arrays = dict[str, NDArray[Any]]

_TENSOR_NAME = re.compile(r"\w[\w./:-]{0,127}", re.ASCII)
_MOST_EXACT_INTEGER = 2**24  # in float32
_MAX_TENSORS, _MAX_DIMENSIONS = 4096, 8  # see ExternalConfig in Java


def read(source: Any) -> Arrays:
    """Copies an ArrayRecord, Parameters, a torch Module, a state dict or a list of arrays."""
    if isinstance(source, Parameters):
        source = parameters_to_ndarrays(source)
    elif hasattr(source, "state_dict"):
        source = source.state_dict()
    if isinstance(source, (list, tuple)):
        source = dict(enumerate(source))
    if not isinstance(source, Mapping):
        raise _core.Error(
            f"the parameters are a {type(source).__name__}: give an ArrayRecord, a state dict or a list of arrays"
        )
    return {str(key): _numbers(key, value) for key, value in source.items()}


def _numbers(key: str, value: Any) -> NDArray[Any]:
    try:
        value = value.detach().cpu() if hasattr(value, "detach") else value
        array = np.array(value.numpy() if hasattr(value, "numpy") else value)
    except (TypeError, ValueError) as failure:
        raise Unsupported(f"array {key} is no NumPy array: other serializations are not supported") from failure
    if array.dtype.kind not in "fiub":
        raise Unsupported(f"array {key} has the dtype {array.dtype}: only real numbers can be averaged")
    return array


def record(arrays: Arrays) -> ArrayRecord:
    return ArrayRecord({key: Array(array) for key, array in arrays.items()})


class Slot(NamedTuple):
    """One of the app's arrays, and the job's tensor that carries it."""

    key: str
    tensor: str
    dtype: str
    shape: list[int]


def slots_of(arrays: Arrays) -> list[Slot]:
    if not any(array.size for array in arrays.values()):
        raise Unsupported("the initial parameters are empty: give initial_parameters=")
    if (count := sum(array.size > 0 for array in arrays.values())) > _MAX_TENSORS:
        raise Unsupported(f"the model has {count} arrays, but a job takes at most {_MAX_TENSORS}")
    if deep := [key for key, array in arrays.items() if array.size and array.ndim > _MAX_DIMENSIONS]:
        raise Unsupported(f"array {deep[0]} has more than the {_MAX_DIMENSIONS} dimensions that a job takes")
    named = all(map(_TENSOR_NAME.fullmatch, arrays))
    return [
        Slot(key, key if named else str(index), array.dtype.name, list(array.shape))
        for index, (key, array) in enumerate(arrays.items())
    ]


def buffers(slots: list[Slot]) -> set[str]:
    """The tensors that no server optimizer may step, beyond those that their names give away."""
    counts = {slot.tensor for slot in slots if np.dtype(slot.dtype).kind != "f"}
    # In a list of arrays, PyTorch's batch norm shows as two vectors before its count of batches.
    return counts | {
        slot.tensor
        for mean, variance, count in zip(slots, slots[1:], slots[2:])
        if count.tensor in counts and count.tensor.isdigit() and not count.shape
        if len(mean.shape) == 1 and mean.shape == variance.shape
        for slot in (mean, variance)
    }


def to_tensors(slots: list[Slot], arrays: Arrays) -> Arrays:
    """Checks that the arrays are the model's and fit float32. Empty ones are left out."""
    if odd := sorted(arrays.keys() ^ {slot.key for slot in slots}):
        raise Unsupported(f"the app must return the arrays that it gets, but adds or lacks: {', '.join(odd[:5])}")
    for slot in slots:
        array = arrays[slot.key]
        shape = list(array.shape)
        if shape != slot.shape and not array.size == math.prod(slot.shape) == 1:
            raise Unsupported(f"array {slot.key} has the shape {shape} but had {slot.shape}: shapes cannot change")
        largest = np.abs(array.astype(float)).max(initial=0)
        if not largest <= np.finfo(np.float32).max:
            raise Unsupported(f"array {slot.key} holds NaN or infinity as float32, and cannot be averaged")
        if array.dtype.kind != "f" and largest > _MOST_EXACT_INTEGER:
            raise Unsupported(f"array {slot.key} holds integers beyond {_MOST_EXACT_INTEGER}, which float32 rounds")
    return {slot.tensor: arrays[slot.key].reshape(slot.shape or [1]) for slot in slots if math.prod(slot.shape)}


def from_tensors(slots: list[Slot], tensors: Arrays) -> Arrays:
    """The app's own types. A mean of integers that is not whole is float64, as in Flower."""
    arrays = {}
    for slot in slots:
        values = (tensors[slot.tensor] if math.prod(slot.shape) else np.zeros(0)).reshape(slot.shape)
        typed = values.astype(slot.dtype)
        arrays[slot.key] = typed if typed.dtype.kind == "f" or (typed == values).all() else values.astype(float)
    return arrays
