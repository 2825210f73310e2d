"""Computes a beginning that examples share, such as a system message, once for all that are scored with the same weights."""

from collections.abc import Iterator
from os.path import commonprefix
from typing import Any

import torch

from . import Json
from .forward import NO_TARGET, Forward, agrees

MIN_SAVED_TOKENS = 64  # fewer save less than a further pass costs


def before_targets(example: Json) -> list[int]:
    first = next((at for at, target in enumerate(example["targets"]) if target != NO_TARGET), 0)
    return list(example["tokens"][:first])


class Beginnings:
    """A beginning has a pass of its own, so a score does not depend on what was scored before."""

    def __init__(self, forward: Forward) -> None:
        self.forward = forward
        self.tokens: list[int] = []
        self.cache: Any = None
        self.works = forward.head == "causal-lm" and not forward.reads_source and self.agrees_with_model()

    @torch.no_grad()
    def agrees_with_model(self) -> bool:
        examples = [self.forward.invented(length) for length in ((12, 9) if self.forward.pads else (12,))]
        for each in examples:
            each["targets"][:5] = [NO_TARGET] * 5
        return agrees(lambda: self.forward.logits(self.shortened(examples, 5)), self.forward.logits(examples))

    def forget(self) -> None:
        self.tokens, self.cache = [], None

    def groups(self, examples: list[Json]) -> Iterator[tuple[list[int], list[Json]]]:
        """The indices of examples that begin alike, and those examples without their beginning."""
        prompts = [before_targets(each) for each in examples]
        left = list(range(len(examples)))
        alone = []
        may_gain = self.works and sum(len(each["tokens"]) for each in examples) > self.forward.max_tokens
        while left:
            common = {index: len(commonprefix([prompts[left[0]], prompts[index]])) for index in left[1:] if may_gain}
            saved, length = max(((size * sum(other >= size for other in common.values()), size) for size in common.values()), default=(0, 0))
            if saved < MIN_SAVED_TOKENS:
                alone.append(left.pop(0))
                continue
            group = [left[0], *(index for index in common if common[index] >= length)]
            yield group, self.shortened([examples[index] for index in group], length)
            left = [index for index in left if index not in group]
        yield alone, [examples[index] for index in alone]

    def shortened(self, examples: list[Json], length: int) -> list[Json]:
        tokens = examples[0]["tokens"][:length]
        if tokens != self.tokens:
            self.forget()
            inputs = {**self.forward.inputs([{"tokens": tokens, "types": [0] * length}]), "use_cache": True}
            last = torch.arange(length, device=self.forward.model.device)[None] == length - 1
            self.cache, self.tokens = self.forward.run(inputs, last)[1].past_key_values, tokens
        past = {"cache": self.cache, "cached": length}
        return [{**each, **past, **{key: each[key][length:] for key in ("tokens", "types", "targets")}} for each in examples]
