"""A language model's logits, a few rows at a time. All rows of one long text can take more memory than the model."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from typing import Any

import torch

from . import Json
from .forward import MOST_LOGITS, Forward, agrees, blocks

# The backward pass holds up to four float32 tensors of a chunk's size. Java's estimate of the memory counts a small chunk.
BYTES_PER_LOGIT, SMALL_CHUNK_LOGITS = 16, 1 << 23


class HeadChunks:
    """Splits a model before its last linear layer.

    Many architectures scale, cap or shift that layer's output, in code that no module holds. So a chunk goes through the whole
    model: its blocks repeat what they once returned for an invented text, and the last layer reads the chunk instead.
    """

    def __init__(self, forward: Forward, host_bytes: int | None) -> None:
        self.forward = forward
        self.fitting_logits = MOST_LOGITS if host_bytes is None else host_bytes // 2 // BYTES_PER_LOGIT
        self.last_logits = 0
        self.block_outputs: dict[torch.nn.Module, Any] = {}
        self.works = forward.slices and self.agrees_with_model()

    @torch.no_grad()
    def agrees_with_model(self) -> bool:
        other = [self.forward.invented(7)]
        return agrees(lambda: self.logits(self.hidden(other)), self.forward.logits(other))

    def rows(self, targets: int) -> int:
        """How many of a micro-batch's targets get their logits at once. There are only two sizes, because each rounds differently."""
        if not self.works:
            return targets
        self.last_logits = min(targets * self.forward.vocabulary, MOST_LOGITS)
        if self.last_logits > self.fitting_logits:
            self.last_logits = min(self.last_logits, SMALL_CHUNK_LOGITS)
        return max(1, self.last_logits // self.forward.vocabulary)

    def shrink(self) -> bool:
        """Allows only small chunks from now on. False if the last one was small already."""
        was_large = self.last_logits > SMALL_CHUNK_LOGITS
        self.fitting_logits = self.last_logits = 0
        return was_large

    def hidden(self, examples: list[Json]) -> torch.Tensor:
        """What the last layer reads for each target."""
        read: list[torch.Tensor] = []

        def keep(rows: torch.Tensor) -> torch.Tensor:
            read.append(rows)
            return rows[:1].detach()

        self.forward.logits(examples, keep)
        return read[0]

    def logits(self, hidden: torch.Tensor) -> torch.Tensor:
        with ExitStack() as stack:
            for block in dict.fromkeys(blocks(self.forward.model)):
                stack.enter_context(self.repeating(block))
            return self.forward.logits([self.forward.invented(12)], lambda _: hidden)

    @contextmanager
    def repeating(self, block: torch.nn.Module) -> Iterator[None]:
        compute = block.forward
        block.forward = partial(self.first_output, block, compute)
        try:
            yield
        finally:
            block.forward = compute

    def first_output(self, block: torch.nn.Module, compute: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Any:
        if block not in self.block_outputs:
            self.block_outputs[block] = compute(*args, **kwargs)
        return self.block_outputs[block]

    def of(self, examples: list[Json]) -> Iterator[tuple[torch.Tensor, torch.Tensor]]:
        """Each chunk's logits and targets, for a caller that needs no gradient."""
        targets = self.forward.targets(examples)
        rows = self.rows(len(targets))
        if rows >= len(targets):
            yield self.forward.logits(examples), targets
            return
        for hidden, wanted in zip(torch.split(self.hidden(examples), rows), torch.split(targets, rows), strict=True):
            yield self.logits(hidden), wanted
