"""The peers of `bench predict`. For each line that it reads, it classifies all texts in sorted batches.

usage: predict_turns.py transformers|onnxruntime MODEL TEXTS THREADS export|plain DIRECTORY

A plain model is the base, with the mean of its tokens and a new head. It lacks the block that pools in our export.
"""

import importlib
import json
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from peft_model import torch, transformers, versions

BATCH = 32


def in_onnxruntime(model: Any, tokenizer: Any, file: Path, threads: int) -> Callable[[dict[str, Any]], Any]:
    """Exports as docs/reference/export.md does."""
    sample = dict(tokenizer(["a text", "a somewhat longer text"], padding=True, return_tensors="pt"))
    shapes = {name: {0: "texts", 1: "tokens"} for name in sample}
    torch.onnx.export(model, (), file, kwargs=sample, output_names=["logits"], dynamo=True, dynamic_shapes=shapes)
    runtime = importlib.import_module("onnxruntime")
    options = runtime.SessionOptions()
    options.intra_op_num_threads = threads
    session = runtime.InferenceSession(file, options)
    return lambda inputs: torch.from_numpy(session.run(["logits"], {name: ids.numpy() for name, ids in inputs.items()})[0])


def plain_classifier(base: str) -> Any:
    """transformers' tagger has the one linear layer, and a hook gives it the mean of the tokens."""
    model = transformers.AutoModelForTokenClassification.from_pretrained(base)
    masks: list[Any] = []
    model.register_forward_pre_hook(lambda _module, _given, named: masks.append(named["attention_mask"]), with_kwargs=True)
    model.dropout.register_forward_hook(lambda _module, _given, states: (states * masks.pop()[..., None]).mean(1))
    return model


def main(peer: str, source: str, texts: list[str], threads: int, plain: bool, directory: Path) -> None:
    torch.set_num_threads(threads)
    tokenizer = transformers.AutoTokenizer.from_pretrained(source)
    model = (plain_classifier if plain else transformers.AutoModelForSequenceClassification.from_pretrained)(source).eval()
    if peer == "onnxruntime":
        logits, name = in_onnxruntime(model, tokenizer, directory / "model.onnx", threads), versions(peer)
    else:
        logits, name = lambda inputs: model(**inputs).logits, versions("torch", peer)
    for _ in sys.stdin:
        began = time.perf_counter()
        encoded = tokenizer(texts, truncation=True)
        order = sorted(range(len(texts)), key=lambda at: len(encoded["input_ids"][at]))
        with torch.inference_mode():
            probabilities = torch.empty(len(texts), model.config.num_labels)
            for first in range(0, len(order), BATCH):
                chosen = order[first : first + BATCH]
                batch = tokenizer.pad({key: [rows[at] for at in chosen] for key, rows in encoded.items()}, return_tensors="pt")
                probabilities[chosen] = logits(dict(batch)).softmax(-1)
        seconds = time.perf_counter() - began
        print(json.dumps({"name": name, "seconds": seconds, "probabilities": probabilities.tolist()}), flush=True)


if __name__ == "__main__":
    library, named, file, cores, kind, own = sys.argv[1:]
    main(library, named, json.loads(Path(file).read_text("utf-8")), int(cores), kind == "plain", Path(own))
