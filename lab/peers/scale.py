"""Simulates jobs on tiny random models at sizes N and 10 N, and prints their time and peak memory.

The models cost next to nothing, so the figures are those of reading, tokenizing, solving and rounds.
"""

import argparse
import importlib
import json
import random
import shutil
import subprocess
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from peft_model import torch, transformers

Json = dict[str, Any]

WORDS = [f"w{number}" for number in range(12_000)]
FILLERS = WORDS[10_000:]
TINY = {"hidden_size": 32, "intermediate_size": 32, "num_hidden_layers": 1, "num_attention_heads": 2}


def write_models(folder: Path) -> None:
    torch.manual_seed(0)
    words = ["[PAD]", "[UNK]", "[CLS]", "[SEP]", "[MASK]", *WORDS]
    transformers.BertModel(transformers.BertConfig(vocab_size=len(words), **TINY)).save_pretrained(folder / "encoder")
    (folder / "encoder/vocab.txt").write_text("\n".join(words) + "\n")

    bpe = importlib.import_module("tokenizers").ByteLevelBPETokenizer()
    bpe.train_from_iterator([" ".join(FILLERS)], vocab_size=512, special_tokens=["<end>"], show_progress=False)
    transformers.LlamaForCausalLM(transformers.LlamaConfig(vocab_size=512, eos_token_id=0, **TINY)).save_pretrained(folder / "decoder")
    bpe.save(str(folder / "decoder/tokenizer.json"))
    (folder / "decoder/tokenizer_config.json").write_text(json.dumps({"eos_token": "<end>"}))

    transformers.ViTModel(transformers.ViTConfig(image_size=32, **TINY)).save_pretrained(folder / "vision")
    processor = {"image_processor_type": "ViTImageProcessor", "size": 32, "image_mean": [0.5] * 3, "image_std": [0.5] * 3}
    (folder / "vision/preprocessor_config.json").write_text(json.dumps(processor))


def filler(words: int) -> str:
    return " ".join(random.choices(FILLERS, k=words))


def unequal(count: int) -> list[int]:
    return [count, 200, 200]


def write_lines(folder: Path, ending: str, sizes: list[int], line: Callable[[], str]) -> None:
    for site, size in enumerate(sizes):
        with open(folder / f"site{site}.{ending}", "w") as file:
            file.writelines(line() + "\n" for _ in range(size))


def labelled(folder: Path, sizes: list[int], classes: int) -> Json:
    def line() -> str:
        label = WORDS[random.randrange(classes)]
        return json.dumps({"text": f"{label} {filler(9)} {label} {label}", "label": label})

    write_lines(folder, "jsonl", sizes, line)
    return {"model": {"from": "encoder", "head": {"pooling": "mean"}, "tuning": {"kind": "head-only"}}, "data": {"classes": WORDS[:classes]}}


# A whole pass would time the model's steps, and hide the rest.
LANGUAGE = {"model": {"from": "decoder"}, "local": {"steps": 100}, "data": {"held-out-share": 0.01}}


def conversations(folder: Path, count: int) -> Json:
    write_lines(folder, "jsonl", unequal(count), lambda: json.dumps({"prompt": filler(20), "completion": filler(20)}))
    return LANGUAGE


def running_text(folder: Path, megabytes: int) -> Json:
    write_lines(folder, "txt", unequal(megabytes * 1000), lambda: filler(143))
    return LANGUAGE


def images(folder: Path, count: int) -> Json:
    pillow = importlib.import_module("PIL.Image")
    for site, size in enumerate(unequal(count)):
        for image in range(size):
            file = folder / f"site{site}" / WORDS[image % 2] / f"{image}.png"
            file.parent.mkdir(parents=True, exist_ok=True)
            pillow.frombytes("L", (32, 32), random.randbytes(512) + bytes([255 * (image % 2)]) * 512).save(file)
    return {"model": {"from": "vision", "tuning": {"kind": "head-only"}}, "data": {"classes": WORDS[:2]}}


@dataclass
class Axis:
    size: int
    write: Callable[[Path, int], Json]
    """Writes the sites' data at a size, and returns the job's keys."""


AXES = {
    "texts": Axis(100_000, lambda folder, count: labelled(folder, unequal(count), 20)),
    "megabytes": Axis(10, running_text),
    "conversations": Axis(20_000, conversations),
    "images": Axis(5_000, images),
    "classes": Axis(1_000, lambda folder, count: labelled(folder, unequal(10_000), count)),
    "sites": Axis(20, lambda folder, count: labelled(folder, [200] * count, 20)),
}


def measure(program: Path, work: Path, axis: Axis, size: int) -> tuple[float, float]:
    """Returns seconds and megabytes."""
    random.seed(0)
    (work / "sites").mkdir()
    (work / "job.yaml").write_text(json.dumps({"name": "scale", "rounds": 1} | axis.write(work / "sites", size)))
    began = time.monotonic()
    done = subprocess.run([program, "simulate", "--job", "job.yaml", "--data", "sites", "--output", "json"], cwd=work, capture_output=True, text=True, check=False)
    seconds = time.monotonic() - began
    if done.returncode:
        raise SystemExit(done.stderr + done.stdout)
    shutil.rmtree(work / "sites")
    return seconds, json.loads(done.stdout.splitlines()[-1])["peakResidentBytes"] / 1e6


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path, help="the launcher tributary")
    parser.add_argument("--axes", nargs="+", choices=AXES, default=list(AXES))
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as work:
        write_models(Path(work))
        print("| what grows | N | seconds at N | at 10 N | MB at N | at 10 N |\n| --- | --- | --- | --- | --- | --- |")
        for name in options.axes:
            axis = AXES[name]
            small, large = (measure(options.program.absolute(), Path(work), axis, factor * axis.size) for factor in (1, 10))
            print(f"| {name} | {axis.size:,} | {small[0]:.0f} | {large[0]:.0f} | {small[1]:.0f} | {large[1]:.0f} |", flush=True)


if __name__ == "__main__":
    main()
