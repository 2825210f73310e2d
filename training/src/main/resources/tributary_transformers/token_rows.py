"""Trains a few tokens' rows of a frozen embedding and head, as PEFT's `trainable_token_indices` does.

PEFT copies the whole matrix in each forward pass. These hooks add the change beside it, so it keeps its stored type.
"""

from typing import Any

import torch

from . import RefusedError

EMBEDDING, HEAD = "token.lora.rows", "head.lora.rows"


class TokenRows:
    def __init__(self, model: Any, ids: list[int], *, tied: bool) -> None:
        embedding, head = model.get_input_embeddings(), model.get_output_embeddings()
        plain = isinstance(embedding, torch.nn.Embedding) and isinstance(head, torch.nn.Linear)
        if not plain or embedding.embedding_dim != head.in_features:
            raise RefusedError("this architecture has no plain embedding and head: set model.tuning.tokens: []")
        self.model, self.ids = model, torch.tensor(ids, device=embedding.weight.device)
        self.layers = {EMBEDDING: embedding} if tied else {EMBEDDING: embedding, HEAD: head}
        self.changes = {name: torch.zeros(len(ids), head.in_features, device=self.ids.device) for name in self.layers}
        embedding.register_forward_hook(self.embed)
        head.register_forward_hook(self.add_logits)

    def embed(self, layer: Any, given: tuple[torch.Tensor, ...], embedded: torch.Tensor) -> torch.Tensor:
        change = (given[0][..., None] == self.ids).float() @ self.changes[EMBEDDING]
        return embedded + change * getattr(layer, "embed_scale", 1)  # Gemma scales within the layer

    def add_logits(self, _: Any, given: tuple[torch.Tensor, ...], logits: torch.Tensor) -> torch.Tensor:
        change = self.changes.get(HEAD, self.changes[EMBEDDING])
        return logits.index_add(-1, self.ids, (given[0] @ change.T).to(logits.dtype))

    def merge(self) -> dict[str, torch.Tensor]:
        """Adds the changes to float32 weights, for an export. Returns the new rows by the names of their layers."""
        paths = {layer: path for path, layer in self.model.named_modules()}
        for name, layer in self.layers.items():
            layer.weight.data = layer.weight.data.index_add(0, self.ids, self.changes[name].detach())
        return {paths[layer]: layer.weight.data[self.ids] for layer in self.layers.values()}
