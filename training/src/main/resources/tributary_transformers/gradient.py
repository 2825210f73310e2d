"""The loss and gradient of a batch, in float32 or in mixed precision."""

from contextlib import AbstractContextManager
from typing import Any

import torch
from torch.nn import functional

from . import Json
from .memory import Memory
from .tuned import Tuned

# In float16, a micro-batch's mean loss is multiplied by this much for each target, up to a bound.
SCALE_PER_TARGET, MAX_SCALE, BACKOFF = 1024.0, 32768.0, 1 / 64


def mixed_type(device: torch.device) -> torch.dtype:
    """The 16-bit type in which a device multiplies."""
    return torch.bfloat16 if device.type == "cpu" or torch.cuda.get_device_capability(device) >= (8, 0) else torch.float16


def loss_and_gradient(tuned: Tuned, memory: Memory, batch: Json, dtype: torch.dtype) -> tuple[torch.Tensor, torch.Tensor]:
    """A batch that overflows in float16 is computed again with a lower scale, and then in float32.

    Unlike PyTorch's GradScaler, this skips no step and remembers no scale. So a resumed task repeats its gradients, and
    under DP-SGD one record's overflow cannot change another record's gradient.
    """
    if dtype != torch.float16:
        return Attempt(tuned, memory, batch, dtype).run()
    for backoff in (1, BACKOFF):
        loss, gradient = Attempt(tuned, memory, batch, dtype, backoff).run()
        if loss.isfinite() and gradient.isfinite().all():
            return loss, gradient
        del gradient
        if not loss.isfinite():  # the forward pass has overflowed, and no scale changes that
            break
    return Attempt(tuned, memory, batch, torch.float32).run()


class Attempt:
    """One pass over a batch, in one type and with one scale."""

    def __init__(self, tuned: Tuned, memory: Memory, batch: Json, dtype: torch.dtype, backoff: float = 1) -> None:
        self.tuned, self.memory, self.batch, self.dtype, self.backoff = tuned, memory, batch, dtype, backoff
        self.forward, self.chunks = memory.forward, memory.chunks
        self.gradient = torch.zeros(tuned.count, device=tuned.device)
        self.loss = self.gradient.new_zeros((), dtype=torch.float64)

    def run(self) -> tuple[torch.Tensor, torch.Tensor]:
        for indices in self.forward.micro_batches(self.batch["examples"]):
            examples = [self.batch["examples"][index] for index in indices]
            targets = self.forward.targets(examples)
            rows = self.chunks.rows(len(targets))
            if rows < len(targets):
                self.add_in_chunks(examples, targets, rows)
            else:
                self.add_whole(examples, self.scale(len(targets)))
            if self.dtype == torch.float16 and not self.loss.isfinite():
                break
        return self.loss, self.gradient

    def scale(self, targets: int) -> float:
        """Keeps small gradients above float16's smallest numbers, however many micro-batches share the mean."""
        if self.dtype != torch.float16:
            return 1
        return float(self.backoff * min(SCALE_PER_TARGET, MAX_SCALE / targets) * self.batch["targets"])

    def autocast(self) -> AbstractContextManager[Any]:
        return torch.enable_grad() if self.dtype == torch.float32 else torch.autocast(self.tuned.device.type, self.dtype)

    def summed_loss(self, logits: torch.Tensor, examples: list[Json]) -> torch.Tensor:
        if self.batch.get("logitGradients"):  # the windows of a document, whose loss Java computes
            return (logits * logits.new_tensor([[float(value) for value in each["values"]] for each in examples])).sum()
        return self.forward.loss(logits, examples, self.batch.get("classWeights", ()))

    def add_whole(self, examples: list[Json], scale: float) -> None:
        with self.memory.bounded():
            with self.autocast():
                logits = self.forward.logits(examples)
            loss = self.summed_loss(logits, examples) / self.batch["targets"]
        del logits  # the backward pass does not need them, and they are the largest tensor
        self.tuned.add_gradient(loss * scale, scale, self.gradient)
        self.loss += loss.detach()

    def add_in_chunks(self, examples: list[Json], targets: torch.Tensor, rows: int) -> None:
        """Each chunk goes backward through the head alone. Then the blocks get all chunks' gradients at once."""
        scale = self.scale(len(targets))
        with self.memory.bounded(), self.autocast():
            hidden = self.chunks.hidden(examples)
        grad_hidden = torch.empty_like(hidden)
        for first in range(0, len(targets), rows):
            part = slice(first, first + rows)
            chunk = hidden.detach()[part].requires_grad_()
            with self.autocast():
                logits = self.chunks.logits(chunk)
            loss = functional.cross_entropy(logits, targets[part], reduction="sum") / self.batch["targets"]
            del logits
            (grad_hidden[part],) = self.tuned.add_gradient(loss * scale, scale, self.gradient, chunk)
            self.loss += loss.detach()
        if hidden.requires_grad:
            self.tuned.add_gradient((hidden * grad_hidden).sum(), scale, self.gradient)
