"""The peer of `bench predict` for prompts. For each line that it reads, it answers the next turn's prompts greedily.

usage: answer_turns.py EXPORT TURNS THREADS MAX_TOKENS
"""

from __future__ import annotations

import importlib
import json
import sys
import time
from collections.abc import Callable
from pathlib import Path

BATCH = 50

# A peer's name, and what gives the answers to some prompts.
Peer = tuple[str, Callable[[list[str]], list[str]]]


def in_transformers(export: str, threads: int, max_tokens: int) -> Peer:
    torch, transformers, shared = map(importlib.import_module, ("torch", "transformers", "peft_model"))
    torch.set_num_threads(threads)
    tokenizer = transformers.AutoTokenizer.from_pretrained(export, padding_side="left")
    tokenizer.pad_token = tokenizer.pad_token or tokenizer.eos_token
    model = transformers.AutoModelForCausalLM.from_pretrained(export, dtype=torch.float32).eval()

    def answer(prompts: list[str]) -> list[str]:
        order = sorted(range(len(prompts)), key=lambda at: len(prompts[at]))
        answers: dict[int, str] = {}
        for first in range(0, len(order), BATCH):
            chosen = order[first : first + BATCH]
            talks = [[{"role": "user", "content": prompts[at]}] for at in chosen]
            batch = tokenizer.apply_chat_template(talks, add_generation_prompt=True, padding=True, return_tensors="pt")
            with torch.inference_mode():
                written = model.generate(**batch, do_sample=False, max_new_tokens=max_tokens)[:, batch["input_ids"].shape[1] :]
            answers.update(zip(chosen, tokenizer.batch_decode(written, skip_special_tokens=True), strict=True))
        return [answers[at] for at in range(len(prompts))]

    return shared.versions("torch", "transformers"), answer


if __name__ == "__main__":
    model_path, file, cores, limit = sys.argv[1:]
    name, answer_all = in_transformers(model_path, int(cores), int(limit))
    for turn in json.loads(Path(file).read_text("utf-8")):
        input()
        began = time.perf_counter()
        given = answer_all(turn)
        print(json.dumps({"name": name, "seconds": time.perf_counter() - began, "answers": given}), flush=True)
