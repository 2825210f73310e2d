"""The logits of next tokens, in batches and with transformers' cache of keys and values where those work."""

import copy
import inspect
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import torch

from .forward import Forward, agrees
from .memory import available_bytes

Text = tuple[tuple[int, ...], tuple[int, ...]]  # the encoder's tokens, and the decoder's
# While a prompt is read, a token's activations are at most about so many vectors of the model's width.
ACTIVATIONS = 64


@dataclass
class Batch:
    """Texts that began together. Padding comes first, so they grow at the same place."""

    texts: list[Text]
    mask: torch.Tensor
    cache: Any = None
    encoded: Any = None
    source_mask: Any = None

    def keep(self, rows: list[int]) -> None:
        """A row may be kept several times, as a beam that splits is."""
        if rows != list(range(len(self.mask))):
            index = torch.tensor(rows, device=self.mask.device)
            self.cache.reorder_cache(index)
            self.mask = self.mask[index]
            if self.encoded is not None:
                self.encoded, self.source_mask = self.encoded[index], self.source_mask[index]


class Decoder:
    def __init__(self, forward: Forward, cached: bool) -> None:
        self.forward, self.cached, self.together = forward, False, False
        self.takes_positions = "position_ids" in inspect.signature(forward.model.forward).parameters
        self.batches: list[Batch] = []
        self.positions, self.largest = self.affordable_positions(), 0
        long = tuple(forward.invented(12)["tokens"])
        short = long[4:]
        # Two texts of unlike lengths begin, change places while one splits, and then one goes on.
        steps: list[list[Text]] = [
            [(long, long[:-3]), (short, short[:-3])],
            [(short, short[:-2]), (long, long[:-2]), (long, (*long[:-3], long[0]))],
            [(short, short[:-1])],
        ]

        def trial() -> torch.Tensor:
            self.batches = []
            return torch.cat([self.next(step) for step in steps])

        expected = trial()
        for self.cached, self.together in ((cached, True), (cached, False), (False, True), (False, False)):
            if (forward.pads or not self.together) and agrees(trial, expected):
                break
        self.batches = []

    def affordable_positions(self) -> int:
        """The tokens of all texts that half of the device's free memory holds."""
        device, config = self.forward.model.device, self.forward.text
        free = torch.cuda.mem_get_info(device)[0] if device.type == "cuda" else available_bytes()
        width = self.forward.model.get_input_embeddings().weight.shape[1]
        heads = getattr(config, "num_attention_heads", None)
        shared = getattr(config, "num_key_value_heads", None)
        keys = shared * (getattr(config, "head_dim", None) or width // heads) if isinstance(shared, int) and heads else width
        values = 2 * keys * getattr(config, "num_hidden_layers", ACTIVATIONS) + ACTIVATIONS * width
        return max(1, int(free // 2 // (4 * values)))

    def halve(self) -> bool:
        """Allows half of the last call's largest batch from now on. False if each had only one text."""
        self.positions = self.largest // 2 or self.positions
        return self.largest > 0

    @torch.no_grad()
    def next(self, texts: list[Text]) -> torch.Tensor:
        """One row for each text. A text that is one token longer than one of the last call goes on from that."""
        left = dict.fromkeys(texts)
        before, self.batches = self.batches, []  # an error leaves no half-grown cache
        batches = [heir for batch in before for heir in self.continued(batch, left)]
        del before
        batches += self.begun(list(left))
        self.largest = max((batch.mask.numel() for batch in batches if len(batch.texts) > 1), default=0)
        rows = {text: row for batch in batches for text, row in zip(batch.texts, self.step(batch), strict=True)}
        self.batches = batches if self.cached else []
        return torch.stack([rows[text] for text in texts])

    def continued(self, batch: Batch, left: dict[Text, None]) -> Iterator[Batch]:
        """Takes the texts that go on from a batch out of `left`."""
        rows = {text: row for row, text in enumerate(batch.texts)}
        heirs = {text: rows[parent] for text in left if (parent := (text[0], text[1][:-1])) in rows}
        texts = sorted(heirs, key=heirs.__getitem__)
        groups = [texts] if self.together and texts else [[text] for text in texts]
        for group in groups:
            heir = batch if group is groups[-1] else copy.deepcopy(batch)
            if self.together:
                heir.keep([heirs[text] for text in group])
            heir.texts, heir.mask = group, torch.nn.functional.pad(heir.mask, (0, 1), value=1)
            yield heir
        for text in texts:
            del left[text]

    def begun(self, texts: list[Text]) -> Iterator[Batch]:
        """Batches of similar lengths. An encoder's decoder has no mask, so its texts must be equally long."""
        left = sorted(texts, key=lambda text: -len(text[1]))
        while left:
            longest = len(left[0][1])
            shortest = longest if self.forward.reads_source else longest // 2
            most = self.positions // (longest + max(len(source) for source, _ in left)) if self.together else 1
            taken = [text for text in left[: max(1, most)] if len(text[1]) >= shortest]
            yield Batch(taken, self.forward.padded([[1] * len(tokens) for _, tokens in taken], 0).flip(1))
            left = left[len(taken) :]

    def step(self, batch: Batch) -> torch.Tensor:
        length = batch.mask.shape[1]
        new = length if batch.cache is None else 1
        rows = [((tokens[0],) * (length - len(tokens)) + tokens)[-new:] for _, tokens in batch.texts]
        inputs = self.forward.inputs(
            [{"source": list(text[0]), "tokens": list(row), "types": [0] * new} for text, row in zip(batch.texts, rows, strict=True)]
        )
        if not self.forward.reads_source:
            inputs["attention_mask"] = batch.mask
            if self.takes_positions and any(len(tokens) < length for _, tokens in batch.texts):
                inputs["position_ids"] = (batch.mask.cumsum(1) - 1).clamp(min=0)[:, -new:]
        elif batch.cache is not None:
            inputs["decoder_input_ids"] = self.forward.padded([list(row) for row in rows], 0)
            inputs["encoder_outputs"], inputs["attention_mask"] = (batch.encoded,), batch.source_mask
        if self.cached:
            inputs["use_cache"] = True
        if batch.cache is not None:
            inputs["past_key_values"] = batch.cache
        last = torch.zeros_like(batch.mask[:, -new:], dtype=torch.bool)
        last[:, -1] = True
        logits, output = self.forward.run(inputs, last)
        if self.cached:
            batch.cache, batch.encoded = output.past_key_values, output.get("encoder_last_hidden_state")
            batch.source_mask = inputs["attention_mask"]
        return logits
