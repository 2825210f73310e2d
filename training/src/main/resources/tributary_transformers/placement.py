"""Decides how each parameter of a loaded model is held, and brings it to the device, one at a time."""

import ctypes
import sys
from collections.abc import Callable, Collection
from typing import Any

import torch
from transformers.pytorch_utils import Conv1D

from . import RefusedError, nf4
from .frozen import Frozen

MIN_LARGE_VALUES = 1 << 20


def stored(parameter: torch.Tensor) -> torch.Tensor:
    return parameter.stored() if isinstance(parameter, Frozen) else parameter.detach()


def replace_parameters(model: Any, make: Callable[[str, Any, torch.Tensor], torch.Tensor]) -> None:
    """`make` gets a parameter's name, module and value. Tied parameters stay tied."""
    owners: dict[int, list[str]] = {}
    for name, parameter in model.named_parameters(remove_duplicate=False):
        owners.setdefault(id(parameter), []).append(name)
    for names in owners.values():
        module = model.get_submodule(names[0].rpartition(".")[0])
        made = torch.nn.Parameter(make(names[0], module, model.get_parameter(names[0])), requires_grad=False)
        for name in names:
            layer, _, attribute = name.rpartition(".")
            setattr(model.get_submodule(layer), attribute, made)


def return_freed_memory() -> None:
    """glibc keeps the holes that temporary tensors leave between lasting ones: as much again as a 4-bit base."""
    if sys.platform == "linux" and hasattr(library := ctypes.CDLL(None), "malloc_trim"):
        library.malloc_trim(0)


def stays_narrow(module: Any, parameter: torch.Tensor) -> bool:
    """Small tensors of other layers are not worth it, and some go to kernels that read their memory directly."""
    usual = isinstance(module, (torch.nn.Linear, torch.nn.Embedding, Conv1D))
    return parameter.dim() > 1 and (usual or parameter.numel() >= MIN_LARGE_VALUES)


def place(model: Any, device: torch.device, in_float32: Collection[str], *, mixed: bool, quantized: bool) -> None:
    """The parameters that are not named in `in_float32` keep their stored type, or are quantized."""
    plain = {id(model.get_parameter(name)) for name in in_float32}
    rounded = nf4.quantized_weights(model) if quantized else set()
    if quantized and not rounded:
        raise RefusedError("the model has no plain linear layer to quantize: remove model.tuning.quantization")
    plain_names = {name for name, parameter in model.named_parameters() if id(parameter) in plain}

    def placed(name: str, module: Any, parameter: torch.Tensor) -> torch.Tensor:
        values = stored(parameter).to(device)
        if not values.is_floating_point():
            return values
        if name in plain_names or not stays_narrow(module, parameter):
            return values.float().contiguous()
        if name in rounded:
            return_freed_memory()
            return nf4.quantize(values, transposed=isinstance(module, Conv1D))
        # Autocast would keep a second copy of a plain float32 weight for the backward pass.
        return Frozen.holding(values) if mixed or values.dtype != torch.float32 else values

    replace_parameters(model, placed)
    for module in model.modules():
        for name, buffer in list(module.named_buffers(recurse=False)):
            setattr(module, name, (buffer.widened() if isinstance(buffer, Frozen) else buffer).to(device))
