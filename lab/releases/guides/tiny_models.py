"""Writes tiny random models under the hub names that the guides use. The record pins their digests, so their bytes must stay."""
import json
import math
import random
import shutil
import string
import struct
from pathlib import Path

WIDTH = 16
SPECIAL = ["[PAD]", "[UNK]", "[CLS]", "[SEP]", "[MASK]"]
LETTERS = string.ascii_lowercase + string.digits
SIZES = {"hidden_size": WIDTH, "intermediate_size": WIDTH, "num_hidden_layers": 1, "num_attention_heads": 2,
         "max_position_embeddings": 256}
SQUARE = [WIDTH, WIDTH]


def write(models: Path, vision: Path) -> None:
    shutil.copytree(vision, models / "facebook/dinov2-small")
    encoder(models / "sentence-transformers/all-MiniLM-L6-v2", [])
    encoder(models / "dslim/bert-base-NER", ["O", "B-PER", "I-PER"])
    decoder(models / "HuggingFaceTB/SmolLM2-135M-Instruct")


def encoder(directory: Path, tags: list[str]) -> None:
    words = [*SPECIAL, *string.punctuation, *LETTERS, *("##" + letter for letter in LETTERS)]
    shapes = {f"bert.embeddings.{name}_embeddings.weight": [rows, WIDTH]
              for name, rows in [("word", len(words)), ("position", 256), ("token_type", 2)]}
    layer = ["attention.self.query", "attention.self.key", "attention.self.value", "attention.output.dense",
             "attention.output.LayerNorm", "intermediate.dense", "output.dense", "output.LayerNorm"]
    for name in ["embeddings.LayerNorm", *("encoder.layer.0." + part for part in layer)]:
        shapes |= {f"bert.{name}.weight": [WIDTH] if "Norm" in name else SQUARE, f"bert.{name}.bias": [WIDTH]}
    config: dict[str, object] = {**SIZES, "model_type": "bert", "architectures": ["BertModel"], "vocab_size": len(words)}
    if tags:
        shapes |= {"classifier.weight": [len(tags), WIDTH], "classifier.bias": [len(tags)]}
        config |= {"architectures": ["BertForTokenClassification"], "id2label": dict(enumerate(tags))}
    else:
        shapes |= {"bert.pooler.dense.weight": SQUARE, "bert.pooler.dense.bias": [WIDTH]}
        save(directory / "1_Pooling/config.json", {"pooling_mode_mean_tokens": True})
    save(directory / "config.json", config)
    save(directory / "tokenizer.json", {
        "version": "1.0",
        "added_tokens": added(SPECIAL), "normalizer": {"type": "Lowercase"}, "pre_tokenizer": {"type": "BertPreTokenizer"},
        "post_processor": {"type": "BertProcessing", "cls": ["[CLS]", 2], "sep": ["[SEP]", 3]},
        "model": {"type": "WordPiece", "unk_token": "[UNK]", "continuing_subword_prefix": "##",
                  "max_input_chars_per_word": 100, "vocab": {word: i for i, word in enumerate(words)}}})
    weights(directory, shapes)


def decoder(directory: Path) -> None:
    special = ["<|endoftext|>", "<|im_start|>", "<|im_end|>"]
    words = [*special, *map(chr, [*range(33, 127), *range(161, 173), *range(174, 324)]), "th"]  # a letter for each byte
    shapes = {"model.embed_tokens.weight": [len(words), WIDTH], "model.norm.weight": [WIDTH]}
    shapes |= {f"model.layers.0.{name}_layernorm.weight": [WIDTH] for name in ("input", "post_attention")}
    shapes |= {f"model.layers.0.self_attn.{name}_proj.weight": SQUARE for name in "qkvo"}
    shapes |= {f"model.layers.0.mlp.{name}_proj.weight": SQUARE for name in ("gate", "up", "down")}
    save(directory / "config.json", {**SIZES, "model_type": "llama", "architectures": ["LlamaForCausalLM"], "vocab_size": len(words),
                                     "tie_word_embeddings": True, "bos_token_id": 1, "eos_token_id": 2})
    bytewise = {"type": "ByteLevel", "add_prefix_space": False, "trim_offsets": True, "use_regex": True}
    save(directory / "tokenizer.json", {
        "version": "1.0",
        "added_tokens": added(special), "pre_tokenizer": bytewise, "decoder": bytewise,
        "model": {"type": "BPE", "vocab": {word: i for i, word in enumerate(words)}, "merges": ["t h"]}})
    save(directory / "tokenizer_config.json", {"eos_token": "<|im_end|>", "chat_template": (
        "{% for m in messages %}<|im_start|>{{ m.role }}:{{ m.content }}<|im_end|>{% endfor %}"
        "{{ '<|im_start|>assistant:' if add_generation_prompt }}")})
    weights(directory, shapes)


def added(tokens: list[str]) -> list[object]:
    return [{"id": i, "content": token, "special": True, "single_word": False, "lstrip": False, "rstrip": False, "normalized": False}
            for i, token in enumerate(tokens)]


def save(file: Path, value: object) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(json.dumps(value))


def weights(directory: Path, shapes: dict[str, list[int]]) -> None:
    draw, header, data = random.Random(1), {}, b""
    for name, shape in shapes.items():
        mean = int(name.lower().endswith("norm.weight"))
        tensor = b"".join(struct.pack("<f", mean + (draw.random() - 0.5) / 2) for _ in range(math.prod(shape)))
        header[name] = {"dtype": "F32", "shape": shape, "data_offsets": [len(data), len(data) + len(tensor)]}
        data += tensor
    text = json.dumps(header).encode()
    text += b" " * (-len(text) % 8)
    (directory / "model.safetensors").write_bytes(struct.pack("<Q", len(text)) + text + data)
