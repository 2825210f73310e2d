#!/usr/bin/env python3
"""Runs one LoRA step on a model with the shape of Qwen2.5-3B, and prints the peak resident memory.

The checkpoint has random bfloat16 weights, so nothing is downloaded. It is written into DIRECTORY unless it is
there, and takes 12 GB with its copy in the cache. The step takes some minutes. The exit code is 0 if the job has
completed within 12 GiB. For Linux and macOS.
"""

import argparse
import json
import math
import os
import random
import resource
import struct
import subprocess
import sys
import tempfile
import time
from pathlib import Path

LIMIT_BYTES = 12 << 30
VOCABULARY, WIDTH, INNER, LAYERS, HEADS, KEY_VALUE_HEADS = 151936, 2048, 11008, 36, 16, 2
# A token is a character here. In a shorter text, the step would draw a window of fewer than the default 256 tokens.
TEXT = "The ferry leaves at seven, and the bakery opens an hour before. " * 64
JOB = "{name: large, rounds: 1, model: {from: %s}, data: {held-out-share: 0.01}, local: {steps: 1, batch-size: 1}}\n"
BFLOAT16_ONE = b"\x80\x3f"
PIECE_VALUES = 1 << 20

Shapes = dict[str, list[int]]


def shards() -> list[Shapes]:
    """The tensors of each file."""
    shared = WIDTH // HEADS * KEY_VALUE_HEADS
    block = {
        "input_layernorm.weight": [WIDTH],
        "post_attention_layernorm.weight": [WIDTH],
        "self_attn.q_proj.weight": [WIDTH, WIDTH],
        "self_attn.q_proj.bias": [WIDTH],
        "self_attn.k_proj.weight": [shared, WIDTH],
        "self_attn.k_proj.bias": [shared],
        "self_attn.v_proj.weight": [shared, WIDTH],
        "self_attn.v_proj.bias": [shared],
        "self_attn.o_proj.weight": [WIDTH, WIDTH],
        "mlp.gate_proj.weight": [INNER, WIDTH],
        "mlp.up_proj.weight": [INNER, WIDTH],
        "mlp.down_proj.weight": [WIDTH, INNER],
    }
    ends = {"model.embed_tokens.weight": [VOCABULARY, WIDTH], "model.norm.weight": [WIDTH]}
    return [ends, {f"model.layers.{layer}.{name}": shape for layer in range(LAYERS) for name, shape in block.items()}]


def write_shard(path: Path, shapes: Shapes, generator: random.Random) -> None:
    """Weights are stretches of one random pool: a sign and a magnitude from 1/512 to 1/32. Norms are 1."""
    pool = bytearray(generator.randbytes(16 * PIECE_VALUES))
    pool[1::2] = pool[1::2].translate(bytes([0x3B, 0x3C, 0xBB, 0xBC] * 64))
    header, end = {}, 0
    for name, shape in shapes.items():
        header[name] = {"dtype": "BF16", "shape": shape, "data_offsets": [end, end + 2 * math.prod(shape)]}
        end += 2 * math.prod(shape)
    text = json.dumps(header).encode()
    with path.open("wb") as file:
        file.write(struct.pack("<Q", len(text)) + text)
        for name, shape in shapes.items():
            for done in range(0, math.prod(shape), PIECE_VALUES):
                count = min(PIECE_VALUES, math.prod(shape) - done)
                start = 2 * generator.randrange(len(pool) // 2 - count)
                file.write(BFLOAT16_ONE * count if name.endswith("norm.weight") else pool[start : start + 2 * count])


def write_checkpoint(directory: Path) -> None:
    directory.mkdir(parents=True, exist_ok=True)
    generator, places = random.Random(1), {}
    for number, shapes in enumerate(shards(), 1):
        name = f"model-{number}.safetensors"
        print(f"Writing {directory / name}", flush=True)
        write_shard(directory / name, shapes, generator)
        places.update(dict.fromkeys(shapes, name))
    words = [*map(chr, range(33, 127)), "\u0120", "\u010a"]  # the last two are space and newline
    byte_level = {"type": "ByteLevel", "add_prefix_space": False, "trim_offsets": True, "use_regex": True}
    flags = dict.fromkeys(["single_word", "lstrip", "rstrip", "normalized"], False)
    files: dict[str, object] = {
        "model.safetensors.index.json": {"weight_map": places},
        "tokenizer.json": {
            "version": "1.0",
            "added_tokens": [{"id": len(words), "content": "<|endoftext|>", "special": True, **flags}],
            "pre_tokenizer": byte_level,
            "decoder": byte_level,
            "model": {"type": "BPE", "vocab": {word: i for i, word in enumerate(words)}, "merges": []},
        },
        "tokenizer_config.json": {"eos_token": "<|endoftext|>"},
        # This comes last, because it marks a whole checkpoint.
        "config.json": {
            "model_type": "qwen2",
            "architectures": ["Qwen2ForCausalLM"],
            "vocab_size": VOCABULARY,
            "hidden_size": WIDTH,
            "intermediate_size": INNER,
            "num_hidden_layers": LAYERS,
            "num_attention_heads": HEADS,
            "num_key_value_heads": KEY_VALUE_HEADS,
            "max_position_embeddings": 32768,
            "rope_theta": 1e6,
            "tie_word_embeddings": True,
            "torch_dtype": "bfloat16",
            "eos_token_id": len(words),
        },
    }
    for name, content in files.items():
        (directory / name).write_text(json.dumps(content))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path, help="bin/tributary of a build")
    parser.add_argument("directory", type=Path, help="where checkpoint and cache are kept")
    arguments = parser.parse_args()
    program, directory = str(arguments.program.resolve()), arguments.directory.resolve()
    if not (directory / "model/config.json").exists():
        write_checkpoint(directory / "model")
    environment = {**os.environ, "TRIBUTARY_CACHE": str(directory / "cache")}
    with tempfile.TemporaryDirectory(dir=directory) as work:
        Path(work, "job.yaml").write_text(JOB % json.dumps(str(directory / "model")))
        Path(work, "sites").mkdir()
        Path(work, "sites/harbour.txt").write_text(TEXT)
        subprocess.run([program, "doctor", "--job", "job.yaml"], cwd=work, env=environment, check=False)
        start = time.monotonic()
        command = [program, "simulate", "--job", "job.yaml", "--data", "sites", "--out", "run"]
        completed = subprocess.run(command, cwd=work, env=environment, check=False).returncode == 0
    peak = resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss * (1 if sys.platform == "darwin" else 1024)
    print(f"Peak resident memory: {peak >> 20:,} MiB of at most {LIMIT_BYTES >> 20:,}, in {time.monotonic() - start:.0f} s")
    return 0 if completed and peak <= LIMIT_BYTES else 1


if __name__ == "__main__":
    sys.exit(main())
