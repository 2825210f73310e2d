"""A classifier that reads an encoder's mean or first token directly, in place of the head of transformers."""

from types import SimpleNamespace
from typing import Any

import torch
from torch.nn import functional

from . import RefusedError

EPSILON = 1e-12


def pool_directly(model: Any, pooling: str) -> set[str]:
    """Replaces the model's forward pass. Returns the parameters of the head that it no longer uses."""
    body = {id(each) for name, each in model.base_model.named_parameters() if not name.startswith("pooler")}
    outside = [(name, each) for name, each in model.named_modules() if isinstance(each, torch.nn.Linear) and id(each.weight) not in body]
    output, last = outside[-1]
    if model.config.is_encoder_decoder or last.weight.shape != (model.config.num_labels, model.config.hidden_size):
        raise RefusedError(f"model.head.pooling is {pooling}, but {model.config.model_type} is no plain encoder: leave it out")

    def forward(**inputs: Any) -> SimpleNamespace:
        states = model.base_model(**inputs).last_hidden_state.float()
        pooled = states[:, 0]
        if pooling == "mean":  # once normalized, the sum is the mean
            sums = (states * inputs["attention_mask"][..., None]).sum(1)
            pooled = functional.layer_norm(sums, sums.shape[-1:], eps=EPSILON)
        return SimpleNamespace(logits=model.get_submodule(output)(pooled))

    model.forward = forward
    return {name for name, each in model.named_parameters() if id(each) not in body and not name.startswith(f"{output}.")}
