"""Which passes of the PyTorch engine are shared, which its answers to Java do not show. Each check gets a checkpoint."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import torch
from memory_checks import assert_same, full_gpu, load

PROMPTS = [[8 + (at * (3 + text)) % 200 for at in range(length)] for text, length in enumerate((20, 14, 17, 12))]


def passes(loaded: Any) -> list[tuple[int, ...]]:
    """From now on, the texts and tokens of each pass."""
    shapes: list[tuple[int, ...]] = []
    written = "decoder_input_ids" if loaded.forward.reads_source else "input_ids"
    loaded.forward.model.register_forward_pre_hook(lambda _, __, given: shapes.append(tuple(given[written].shape)), with_kwargs=True)
    return shapes


@torch.no_grad()
def answer(loaded: Any, steps: int = 9) -> None:
    """Texts grow, and one ends. Every step must give the logits of each text by itself, without a cache."""
    reads = loaded.forward.reads_source
    texts = [{"source": each if reads else [], "tokens": [1] if reads else each} for each in PROMPTS]
    for step in range(steps):
        found = loaded.answer("next", {"texts": texts, "cached": True})[1]
        for text, row in zip(texts, found, strict=True):
            tokens = torch.tensor([text["tokens"]])
            inputs = {"input_ids": torch.tensor([text["source"]]), "decoder_input_ids": tokens} if reads else {"input_ids": tokens}
            torch.testing.assert_close(row, loaded.forward.model.forward(**inputs).logits[0, -1].float(), rtol=1e-4, atol=1e-5)
        texts = [{**text, "tokens": [*text["tokens"], 30 + step]} for text in texts[step == 4 :]]


def unequal_prompts_share_every_step_and_keep_their_logits(directory: Path) -> None:
    loaded = load(directory)
    loaded.answer("room", {"cached": True})
    shapes = passes(loaded)
    answer(loaded)
    assert shapes == [(4, 1 if loaded.forward.reads_source else 20), *[(4, 1)] * 4, *[(3, 1)] * 4], shapes


def a_full_device_answers_in_smaller_batches(directory: Path) -> None:
    loaded = load(directory)
    loaded.answer("room", {"cached": True})
    shapes = passes(loaded)
    loaded.forward.model.register_forward_hook(lambda *_: full_gpu() if shapes[-1][0] > 2 else None)
    answer(loaded)
    assert shapes[:3] == [(4, 20), (2, 20), (2, 14)], shapes


def a_shared_beginning_is_scored_once_for_the_same_weights(directory: Path) -> None:
    loaded = load(directory)
    texts = [[*PROMPTS[0], *PROMPTS[1], *own] for own in PROMPTS] + [PROMPTS[2]]
    examples = [{"tokens": each, "types": [0] * len(each), "source": [], "targets": [-1] * (len(each) - 6) + each[:6]} for each in texts]
    expected = loaded.answer("score", {"examples": examples})
    loaded.forward.max_tokens = 100
    shapes = passes(loaded)
    first, second = (loaded.answer("score", {"examples": examples}) for _ in range(2))
    assert_same(first, expected)
    assert first[0] == second[0]
    assert shapes.count((1, 35)) == 1 and max(length for _, length in shapes[1:]) < 20, shapes
