"""The logits of next tokens, with transformers' cache of keys and values where that works."""

import copy
from collections import Counter
from typing import Any

import torch

from .forward import Forward, agrees

Text = tuple[tuple[int, ...], tuple[int, ...]]  # the encoder's tokens, and the decoder's


class Decoder:
    def __init__(self, forward: Forward, cached: bool) -> None:
        self.forward, self.cached = forward, False
        self.past: dict[Text, tuple[Any, Any]] = {}
        if cached:
            tokens = tuple(forward.invented(8)["tokens"])
            steps = [[(tokens, tokens[:-1])], [(tokens, tokens)]]
            expected = self.next(steps[1])
            self.cached = True
            self.cached = agrees(lambda: [self.next(step) for step in steps][-1], expected)
            self.past = {}

    @torch.no_grad()
    def next(self, texts: list[Text]) -> torch.Tensor:
        """One row for each text. A text that is one token longer than one of the last call goes on from that."""
        before, self.past = self.past, {}
        heirs = Counter((source, tokens[:-1]) for source, tokens in set(texts))
        rows = {}
        for text in dict.fromkeys(texts):
            parent = (text[0], text[1][:-1])
            cache, encoded = before.get(parent, (None, None))
            heirs[parent] -= 1
            rows[text] = self.step(text, copy.deepcopy(cache) if heirs[parent] else cache, encoded)
        return torch.cat([rows[text] for text in texts])

    def step(self, text: Text, cache: Any, encoded: Any) -> torch.Tensor:
        source, tokens = text
        inputs = self.forward.inputs([{"source": list(source), "tokens": list(tokens), "types": [0] * len(tokens)}])
        written = "decoder_input_ids" if self.forward.reads_source else "input_ids"
        if self.cached:
            inputs["use_cache"] = True
        if cache is not None:
            inputs.update({"past_key_values": cache, written: inputs[written][:, -1:]})
        if encoded is not None:
            inputs["encoder_outputs"] = (encoded,)
        last = torch.zeros_like(inputs[written], dtype=torch.bool)
        last[0, -1] = True
        logits, output = self.forward.run(inputs, last)
        if self.cached:
            self.past[text] = output.past_key_values, output.get("encoder_last_hidden_state")
        return logits
