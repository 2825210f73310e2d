"""PEFT on dialogues that begin alike. Their tools are over half of the tokens, so a batch computes them once."""

import copy
import os
from collections.abc import Sequence
from typing import Any

from peft_model import Example, Model, torch


class DialogueModel(Model):
    """The loss and the gradient are those of a padded batch."""

    def loss(self, batch: Sequence[Example], reduction: str = "mean") -> Any:
        total = self.summed(batch, 0, None)
        return total if reduction == "sum" else total / sum(target >= 0 for each in batch for target in each["targets"])

    def summed(self, examples: Sequence[Example], start: int, cache: Any) -> Any:
        """The loss from this position on. The cache has the tokens before it, which all these examples share."""
        branches: dict[int, list[Example]] = {}
        for each in examples:
            if start < len(each["inputs"]):
                branches.setdefault(each["inputs"][start], []).append(each)
        total = 0
        for branch in branches.values():
            shared = list(os.path.commonprefix([each["inputs"][start:] for each in branch]))
            asked = [(at, target) for each in branch for at, target in enumerate(each["targets"][start : start + len(shared)]) if target >= 0]
            places, targets = torch.tensor(asked, dtype=torch.long).reshape(-1, 2).T
            own = copy.copy(cache)
            if cache is not None:  # a pass replaces each layer's tensors, and the next branch needs the old ones
                own.layers = list(map(copy.copy, cache.layers))
            with torch.autocast("cpu", torch.bfloat16, enabled=self.bfloat16):
                answer = self.network(input_ids=torch.tensor([shared]), cache=own, use_cache=True, logits_to_keep=places)
            here = torch.nn.functional.cross_entropy(answer.logits[0].float(), targets, reduction="sum")
            total = total + here + self.summed(branch, start + len(shared), answer.cache)
        return total
