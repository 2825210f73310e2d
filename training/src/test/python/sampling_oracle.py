"""Gives transformers' logits, log probabilities and distributions at each token of some texts."""

from __future__ import annotations

import json
import sys
from pathlib import Path
from typing import Any

import torch
import transformers


def steps(model: Any, case: dict[str, Any]) -> list[dict[str, list[float]]]:
    prompt, answer, settings = case["prompt"], case["answer"], case["settings"]
    repetition = transformers.RepetitionPenaltyLogitsProcessor(
        float(settings["repetitionPenalty"])
    )
    warpers: list[Any] = [
        transformers.TemperatureLogitsWarper(settings["temperature"]),
        transformers.TopKLogitsWarper(settings["topK"]),
        transformers.TopPLogitsWarper(settings["topP"]),
        transformers.MinPLogitsWarper(settings["minP"]),
    ]
    found = []
    for at in range(len(answer)):
        ids: Any = torch.tensor([prompt + answer[:at]])
        logits = model(ids).logits[:, -1]
        scores = repetition(ids, logits.clone())
        # OpenAI's penalties, which transformers lacks, count the answer's tokens alone.
        counts = torch.bincount(ids[0, len(prompt) :], minlength=scores.shape[1])
        scores -= (
            counts * settings["frequencyPenalty"]
            + (counts > 0) * settings["presencePenalty"]
        )
        for warper in warpers:
            scores = warper(ids, scores)
        found.append(
            {
                "logits": logits[0].tolist(),
                "logProbabilities": logits[0].log_softmax(0).tolist(),
                "distribution": scores[0].softmax(0).tolist(),
            }
        )
    return found


def main() -> None:
    directory = Path(sys.argv[1])
    model = transformers.AutoModelForCausalLM.from_pretrained(directory / "llama")
    cases = json.loads((directory / "cases.json").read_text())
    with torch.no_grad():
        (directory / "steps.json").write_text(
            json.dumps([steps(model, case) for case in cases])
        )


if __name__ == "__main__":
    main()
