"""A 4-bit base for QLoRA: NormalFloat with double quantization, by bitsandbytes.

The library's own layer is not used: outside training mode, which would turn dropout on, it repacks its weight on some
CPUs into a form that has no gradient.
"""

import importlib
from collections import Counter
from importlib import metadata
from typing import Any

import torch
from transformers.pytorch_utils import Conv1D

from . import RefusedError
from .frozen import Frozen, Store

MIN_VERSION = (0, 49)
INSTALL = "python -m pip install --upgrade bitsandbytes"


def library() -> Any:
    return importlib.import_module("bitsandbytes.functional")


def require(device: torch.device) -> None:
    """Only a kernel that has run proves that the library fits this PyTorch and this device."""
    importlib.invalidate_caches()  # it may have been installed since the last refusal
    try:
        version = metadata.version("bitsandbytes")
    except metadata.PackageNotFoundError:
        raise RefusedError(f"its Python lacks bitsandbytes, which model.tuning.quantization needs: run {INSTALL}") from None
    if tuple(int(number) for number in version.split(".")[:2]) < MIN_VERSION:
        raise RefusedError(f"its Python lacks bitsandbytes {MIN_VERSION[0]}.{MIN_VERSION[1]} (it has {version}): run {INSTALL}")
    try:
        quantize(torch.ones(64, 64, device=device), transposed=False).widened().sum().item()
    except Exception as error:
        raise RefusedError(f"its bitsandbytes {version} fails on {device} ({type(error).__name__}): run {INSTALL}") from error


def quantized_weights(model: Any) -> set[str]:
    """The layers that `load_in_4bit` of transformers takes, so that an exported adapter finds the same base there."""
    parameters = list(model.named_parameters(remove_duplicate=False))
    owners = Counter(id(parameter) for _, parameter in parameters)
    sensitive = getattr(model, "_keep_in_fp32_modules", None) or ()
    return {
        f"{name}.weight"
        for name, module in model.named_modules()
        if type(module) in (torch.nn.Linear, Conv1D)
        and module is not model.get_output_embeddings()
        and module.weight is not parameters[-1][1]
        and owners[id(module.weight)] == 1
        and not any(f".{each}." in f".{name}." for each in sensitive)
    }


def quantize(weight: torch.Tensor, *, transposed: bool) -> Frozen:
    """Blocks run along a layer's inputs. `transposed` says that the weight is (inputs, outputs), as in GPT-2."""
    functional = library()
    rows = (weight.T if transposed else weight).float().contiguous()
    packed, state = functional.quantize_4bit(rows, blocksize=64, compress_statistics=True, quant_type="nf4")
    shape = rows.shape

    def read(dtype: torch.dtype) -> torch.Tensor:
        state.dtype = dtype
        values: torch.Tensor = functional.dequantize_4bit(packed, state).view(shape)
        return values.T if transposed else values

    like = torch.empty(shape, device="meta")
    return Frozen(Store(read), like.T if transposed else like, weight.device)
