"""Frozen weights that stay in their stored type, while the model computes with them as float32.

Loading the model as bfloat16 would also round its activations and constants, and casting a weight before each layer
would leave the copy in memory for the backward pass. A `Frozen` is widened inside each operation, below autograd.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, Self

import torch
from torch.utils._pytree import tree_leaves, tree_map_only

aten = torch.ops.aten
# These only rearrange values. transformers calls them to fuse and split the tensors of a checkpoint.
REARRANGING = frozenset(
    getattr(aten, name)
    for name in ("cat", "stack", "split", "split_with_sizes", "select", "slice", "transpose", "permute", "view", "clone")
)
MAX_WIDENED_VALUES = {"cpu": 1 << 22, "cuda": 1 << 26}


@dataclass
class Store:
    """`read` gives the values in any floating-point type. Its argument is the type in which they will be used."""

    read: Callable[[torch.dtype], torch.Tensor]


class Frozen(torch.Tensor):
    store: Store

    @staticmethod
    def __new__(cls, store: Store, like: torch.Tensor, device: torch.device) -> Self:
        """`like` has the shape, the strides and the type that the model sees, and may be on the meta device."""
        made: Self = cls._make_wrapper_subclass(cls, like.shape, like.stride(), dtype=like.dtype, device=device)
        made.store = store
        return made

    @staticmethod
    def holding(values: torch.Tensor, dtype: torch.dtype = torch.float32) -> Frozen:
        like = torch.empty_strided(values.shape, values.stride(), dtype=dtype, device="meta")
        return Frozen(Store(lambda _: values), like, values.device)

    def stored(self) -> torch.Tensor:
        return self.store.read(self.dtype)

    def widened(self) -> torch.Tensor:
        return self.stored().to(self.dtype)

    def like(self) -> torch.Tensor:
        return torch.empty_strided(self.shape, self.stride(), dtype=self.dtype, device="meta")

    __torch_function__: Any = torch._C._disabled_torch_function_impl

    @classmethod
    def __torch_dispatch__(cls, operation: Any, _types: Any, args: Any = (), kwargs: Any = None) -> Any:  # type: ignore[override]  # PyTorch's stub lacks the classmethod
        kwargs, kind, first = kwargs or {}, operation.overloadpacket, args[0]
        if kind in (aten.mm, aten.addmm) and isinstance(args[-1], Frozen) and not kwargs:
            return matmul(*tree_map_only(Frozen, Frozen.widened, args[-2::-1]), weight=args[-1])
        if isinstance(first, Frozen):
            if kind in (aten.detach, aten.alias):
                return Frozen(first.store, first, first.device)
            if kind is aten.t:
                return Frozen(Store(lambda dtype: first.store.read(dtype).t()), first.like().t(), first.device)
            if kind is aten._to_copy and is_autocast(first, kwargs):
                return Frozen(first.store, first.like().to(kwargs["dtype"]), first.device)
            if kind is aten.embedding:
                return operation(first.stored(), *args[1:], **kwargs).to(first.dtype)
            if operation._schema.is_mutable:  # RWKV rescales its weights in place
                changed = first.widened()
                first.store.read = lambda _: changed
                operation(changed, *tree_map_only(Frozen, Frozen.widened, args[1:]), **kwargs)
                return first
        tensors = [each for each in tree_leaves(args) if isinstance(each, torch.Tensor)]
        if kind in REARRANGING and all(isinstance(each, Frozen) for each in tensors):
            result = operation(*tree_map_only(Frozen, Frozen.stored, args), **kwargs)
            return tree_map_only(torch.Tensor, lambda each: Frozen.holding(each, tensors[0].dtype), result)
        args, kwargs = tree_map_only(Frozen, Frozen.widened, (args, kwargs))
        return operation(*args, **kwargs)


def is_autocast(weight: Frozen, conversion: dict[str, Any]) -> bool:
    return bool(conversion.get("dtype") in (torch.bfloat16, torch.float16) and conversion.get("device", weight.device) == weight.device)


def matmul(rows: torch.Tensor, bias: torch.Tensor | None = None, *, weight: Frozen) -> torch.Tensor:
    """(n, k) times (k, m). A large weight, such as the head's, is widened a part at a time."""
    stored = weight.stored()
    limit = MAX_WIDENED_VALUES[rows.device.type]
    if stored.dtype == rows.dtype or stored.numel() <= limit:
        return rows @ stored.to(rows.dtype) if bias is None else torch.addmm(bias, rows, stored.to(rows.dtype))
    inner, outer = stored.shape
    if stored.stride(0) == 1:  # each part is whole columns, which lie together
        result = rows.new_empty((len(rows), outer))
        for first in range(0, outer, step := max(1, limit // inner)):
            result[:, first : first + step] = rows @ stored[:, first : first + step].to(rows.dtype)
    else:
        result = rows.new_zeros((len(rows), outer), dtype=torch.float32)
        for first in range(0, inner, step := max(1, limit // outer)):
            result += rows[:, first : first + step] @ stored[first : first + step].to(rows.dtype)
    return (result if bias is None else result.add_(bias)).to(rows.dtype)
