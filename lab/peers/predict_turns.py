"""The peers of `bench predict`. For each line that it reads, it classifies all texts in sorted batches.

usage: predict_turns.py transformers|onnxruntime EXPORT TEXTS THREADS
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
    """Exports as docs/how-to/predicting.md does."""
    sample = dict(tokenizer(["a text", "a somewhat longer text"], padding=True, return_tensors="pt"))
    shapes = {name: {0: "texts", 1: "tokens"} for name in sample}
    torch.onnx.export(model, (), file, kwargs=sample, output_names=["logits"], dynamo=True, dynamic_shapes=shapes)
    runtime = importlib.import_module("onnxruntime")
    options = runtime.SessionOptions()
    options.intra_op_num_threads = threads
    session = runtime.InferenceSession(file, options)
    return lambda inputs: torch.from_numpy(session.run(["logits"], {name: ids.numpy() for name, ids in inputs.items()})[0])


def main(peer: str, export: Path, texts: list[str], threads: int) -> None:
    torch.set_num_threads(threads)
    tokenizer = transformers.AutoTokenizer.from_pretrained(export)
    model = transformers.AutoModelForSequenceClassification.from_pretrained(export).eval()
    if peer == "onnxruntime":
        logits, name = in_onnxruntime(model, tokenizer, export / "model.onnx", threads), versions(peer)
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
    main(sys.argv[1], Path(sys.argv[2]), json.loads(Path(sys.argv[3]).read_text("utf-8")), int(sys.argv[4]))
