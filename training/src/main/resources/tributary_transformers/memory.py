"""Makes a computation fit: by smaller chunks of logits, by smaller micro-batches, and then by gradient checkpointing."""

import gc
import sys
from collections.abc import Callable
from contextlib import AbstractContextManager, nullcontext, suppress
from functools import partial
from pathlib import Path
from typing import Any, TypeVar

import psutil
import torch
from torch.utils.checkpoint import checkpoint

from . import is_out_of_memory
from .chunks import HeadChunks
from .forward import Forward, blocks
from .frozen import Frozen

Result = TypeVar("Result")
# The limit and the use of a container, in cgroups of version 2 and 1.
CGROUPS = (
    (Path("/sys/fs/cgroup"), "memory.max", "anon"),
    (Path("/sys/fs/cgroup/memory"), "memory.limit_in_bytes", "total_rss"),
)


def available_bytes() -> int:
    available = int(psutil.virtual_memory().available)
    for directory, limit, used in CGROUPS:
        with suppress(OSError, ValueError, KeyError):  # there is no such limit
            statistics = dict(line.split() for line in (directory / "memory.stat").read_text().splitlines())
            available = min(available, int((directory / limit).read_text()) - int(statistics[used]))
    return available


def recomputed(block: Callable[..., Any], *args: Any, **kwargs: Any) -> Any:
    if not torch.is_grad_enabled():
        return block(*args, **kwargs)
    return checkpoint(partial(block, **kwargs), *args, use_reentrant=False)


class Memory:
    """What it has learned about the memory holds until the model is unloaded."""

    def __init__(self, forward: Forward) -> None:
        self.forward, self.checkpointing = forward, False
        self.host_bytes = available_bytes() if forward.model.device.type == "cpu" else None
        self.chunks = HeadChunks(forward, self.host_bytes)
        self.parameters = {
            each.untyped_storage().data_ptr() for each in forward.model.parameters() if not isinstance(each, Frozen)
        }

    def fitted(self, compute: Callable[[], Result], *, differentiates: bool) -> Result:
        """Starts `compute` anew until it fits, so that nothing of a failed attempt is in the result."""
        while True:
            try:
                return compute()
            except (MemoryError, RuntimeError) as error:
                if not is_out_of_memory(error) or not self.shrink(differentiates):
                    raise
            release()  # only now has the error let go of the attempt's tensors

    def shrink(self, differentiates: bool) -> bool:
        if self.chunks.shrink():
            print("the memory is full: logits are computed in small chunks", file=sys.stderr, flush=True)
        elif self.forward.halve():
            print("the memory is full: micro-batches are halved", file=sys.stderr, flush=True)
        elif differentiates and not self.checkpointing:
            print("the memory is full: gradient checkpointing is on", file=sys.stderr, flush=True)
            self.start_checkpointing()
        else:
            return False
        return True

    def start_checkpointing(self) -> None:
        """The switch of transformers works only in training mode, which has dropout, and some models lack it."""
        self.checkpointing = True
        for block in blocks(self.forward.model):
            block.forward = partial(recomputed, block.forward)

    def bounded(self) -> AbstractContextManager[Any]:
        """Raises MemoryError when a forward pass on the CPU keeps too much for its backward pass.

        Linux does not refuse an allocation. It kills a process when the memory runs out, and maybe another one.
        Half of the memory is left for the backward pass, unless nothing else can be tried.
        """
        if self.host_bytes is None:
            return nullcontext()
        left = self.host_bytes if self.checkpointing and self.forward.last_examples == 1 else self.host_bytes // 2
        counted = set(self.parameters)

        def count(tensor: torch.Tensor) -> torch.Tensor:
            nonlocal left
            if isinstance(tensor, Frozen):
                return tensor
            storage = tensor.untyped_storage()
            if storage.data_ptr() not in counted:
                counted.add(storage.data_ptr())
                left -= storage.nbytes()
            if left < 0:
                raise MemoryError
            return tensor.detach()

        return torch.autograd.graph.saved_tensors_hooks(count, lambda tensor: tensor)


def release() -> None:
    gc.collect()
    torch.cuda.empty_cache()
