"""Writes what transformers makes of conversations, and small random chat models.

The templates are the published ones, which the package trl collects.
"""

from __future__ import annotations

import json
import sys
from datetime import date
from importlib.metadata import distribution
from pathlib import Path
from typing import Any
from unittest.mock import patch

import torch
from huggingface_hub import hf_hub_download
from jinja2 import TemplateError
from tokenizers import Regex, Tokenizer, decoders, models, normalizers, processors
from tokenizers import pre_tokenizers as split
from tokenizers.trainers import BpeTrainer
from transformers import AutoConfig, AutoModelForCausalLM, PreTrainedTokenizerFast

TEMPLATES = Path(str(distribution("trl").locate_file("trl/chat_templates")))
ROLES = {"s": "system", "u": "user", "a": "assistant"}
SHAPES = ["u", "su", "ua", "sua", "uau", "suauaua", "uuaa", "aua", "uasuau"]
CONTENTS = [
    ["What is 12345 + 7?", "It's the nurse's turn.", "Grüße, 名前 🙂 and more"],
    ["  two  spaces  1", "\n\nlines\n", "\u00a0\x85 odd\u2003\x1c", "\t{{ 1 }}\\n "],
    ["Why?", "<think>\nBecause.\n</think>\n\nSo.", "a </think> b", "<think>open"],
    ["", "<tool_response>x</tool_response>", " ", "/no_think please"],
]
CONVERSATIONS = [
    [
        {"role": ROLES[role], "content": contents[(i + shift) % len(contents)]}
        for i, role in enumerate(shape)
    ]
    for contents in CONTENTS
    for shift in (0, 1)
    for shape in SHAPES
]
WORDS = (
    r"(?i:'s|'t|'re|'ve|'m|'ll|'d)|[^\r\n\p{L}\p{N}]?\p{L}+|DIGITS|"
    r" ?[^\s\p{L}\p{N}]+[\r\n]*|\s*[\r\n]+|\s+(?!\S)|\s+"
)
LEAD = r"[^\r\n\p{L}\p{N}]?"
UPPER, LOWER = r"[\p{Lu}\p{Lt}\p{Lm}\p{Lo}\p{M}]", r"[\p{Ll}\p{Lm}\p{Lo}\p{M}]"
TEKKEN = (
    f"{LEAD}{UPPER}*{LOWER}+|{LEAD}{UPPER}+{LOWER}*|"
    r"\p{N}| ?[^\s\p{L}\p{N}]+[\r\n/]*|\s*[\r\n]+|\s+(?!\S)|\s+"
)
CHAT_ML = ["<|im_start|>", "<|im_end|>"]
HEADERS = [
    "<|begin_of_text|>",
    "<|eot_id|>",
    "<|start_header_id|>",
    "<|end_header_id|>",
]
DEEPSEEK = [
    f"<\uff5c{name}\uff5c>"
    for name in ("begin▁of▁sentence", "end▁of▁sentence", "User", "Assistant")
]
REASONING = ["qwen3_thinking_2507", "deepseek_r1_distill", "smollm3"]
BANDS = {
    "rope_type": "llama3",
    "rope_theta": 500.0,
    "factor": 8.0,
    "low_freq_factor": 1.0,
    "high_freq_factor": 4.0,
    "original_max_position_embeddings": 64,
}
TURNS = ["<bos>", "<eos>", "<start_of_turn>", "<end_of_turn>"]
ROLE_MARKS = ["<|start_of_role|>", "<|end_of_text|>", "<|end_of_role|>"]
GEMMA3 = {
    "num_hidden_layers": 3,
    "head_dim": 32,
    "query_pre_attn_scalar": 12,
    "sliding_window": 4,
    "sliding_window_pattern": 2,
    "rope_local_base_freq": 100.0,
    "rope_scaling": {"rope_type": "linear", "factor": 8.0},
    "tie_word_embeddings": False,
}
GRANITE = {
    "attention_multiplier": 0.1,
    "embedding_multiplier": 3.0,
    "residual_multiplier": 0.4,
    "logits_scaling": 2.0,
}
# By template: the family, its keys, and the special tokens, begin and end first.
MODELS: dict[str, tuple[str, dict[str, Any], list[str]]] = {
    "smollm2": ("llama", {}, CHAT_ML),
    "llama3_2": (
        "llama",
        {"rope_parameters": BANDS, "tie_word_embeddings": True},
        HEADERS,
    ),
    "qwen2_5": ("qwen2", {}, CHAT_ML),
    "qwen3": ("qwen3", {"head_dim": 32, "tie_word_embeddings": True}, CHAT_ML),
    "qwen3_thinking_2507": ("qwen3", {"head_dim": 32}, CHAT_ML),
    "deepseek_r1_distill": ("qwen2", {}, DEEPSEEK),
    "smollm3": ("smollm3", {"num_hidden_layers": 5, "pad_token_id": None}, CHAT_ML),
    "mistral": ("mistral", {}, ["<s>", "</s>"]),
    "mistral_v3": ("mistral", {"head_dim": 32}, ["<s>", "</s>"]),
    "gemma3_spaced": ("llama", {}, TURNS),
    "gemma3": ("gemma3_text", GEMMA3, TURNS),
    "granite": ("granite", GRANITE, ROLE_MARKS),
}


def published(name: str) -> str:
    if name.startswith("smollm3"):  # not in trl, and it marks the answers itself
        file = hf_hub_download("HuggingFaceTB/SmolLM3-3B", "chat_template.jinja")
        return Path(file).read_text()
    if name == "granite":
        model = "ibm-granite/granite-3.3-2b-instruct"
        file = hf_hub_download(model, "tokenizer_config.json")
        return str(json.loads(Path(file).read_text())["chat_template"])
    return (TEMPLATES / f"{name.removesuffix('_spaced')}.jinja").read_text()


def untrained(name: str) -> Tokenizer:
    """A tokenizer that splits as the named model's does."""
    if name in ("mistral", "gemma3_spaced", "gemma3"):  # the spellings of SentencePiece
        words = Tokenizer(models.BPE(byte_fallback=True))
        if name == "mistral":
            words.pre_tokenizer = split.Metaspace(prepend_scheme="first", split=False)
        elif name == "gemma3":
            words.normalizer = normalizers.Replace(" ", "▁")
            words.pre_tokenizer = split.Split(" ", "merged_with_previous")
        else:
            words.normalizer = normalizers.Sequence(
                [normalizers.Prepend("▁"), normalizers.Replace(" ", "▁")]
            )
        words.decoder = decoders.Sequence(
            [decoders.Replace("▁", " "), decoders.ByteFallback(), decoders.Fuse()]
        )
        return words
    words = Tokenizer(models.BPE(ignore_merges=name in ("llama3_2", "mistral_v3")))
    digits = r"\p{N}{1,3}" if name == "llama3_2" else r"\p{N}"
    smol = name in ("smollm2", "granite")
    pattern = Regex(TEKKEN if name == "mistral_v3" else WORDS.replace("DIGITS", digits))
    words.pre_tokenizer = split.Sequence(
        [
            split.Digits(True) if smol else split.Split(pattern, "isolated"),
            split.ByteLevel(add_prefix_space=False, use_regex=smol),
        ]
    )
    words.decoder = decoders.ByteLevel()
    return words


def tokenizer(name: str, special: list[str]) -> Tokenizer:
    words = untrained(name)
    pieces = words.model.byte_fallback
    trainer = BpeTrainer(
        vocab_size=420,
        special_tokens=[f"<0x{byte:02X}>" for byte in range(256)] if pieces else [],
        initial_alphabet=[] if pieces else split.ByteLevel.alphabet(),
        show_progress=False,
    )
    words.train_from_iterator([text for each in CONTENTS for text in each], trainer)
    words = Tokenizer.from_str(
        json.dumps(json.loads(words.to_str()) | {"added_tokens": []})
    )
    words.add_special_tokens(special)
    if name in ("qwen3", *REASONING):
        words.add_tokens(["<think>", "</think>"])
    if special not in (CHAT_ML, ROLE_MARKS):
        words.post_processor = processors.TemplateProcessing(
            f"{special[0]} $A", "$A $B", [(special[0], words.token_to_id(special[0]))]
        )
    return words


def texts(fast: PreTrainedTokenizerFast) -> list[str | None]:
    """Of each conversation; None where the template refuses it."""
    written: list[str | None] = []
    for messages in CONVERSATIONS:
        try:
            text = fast.apply_chat_template(
                messages,
                tokenize=False,
                date_string="26 Jul 2024",
                enable_thinking=False,
            )
        except (TemplateError, TypeError):
            text = None
        written.append(text)
    return written


def write_model(name: str, out: Path) -> None:
    family, keys, special = MODELS[name]
    words = tokenizer(name, special)
    fast = PreTrainedTokenizerFast(
        tokenizer_object=words,
        bos_token=special[0],
        eos_token=special[1],
        pad_token=special[1],
    )
    fast.chat_template = published(name)
    fast.save_pretrained(out)
    config = AutoConfig.for_model(
        family,
        vocab_size=len(fast) + 5,
        hidden_size=64,
        intermediate_size=96,
        num_attention_heads=4,
        num_key_value_heads=2,
        max_position_embeddings=512,
        bos_token_id=fast.bos_token_id,
        eos_token_id=fast.eos_token_id,
        **{"num_hidden_layers": 2, **keys},
    )
    torch.manual_seed(1)
    model = AutoModelForCausalLM.from_config(config).requires_grad_(False)
    for tensor in model.parameters():
        tensor.add_(0.2 * torch.randn_like(tensor))
    for token in range(
        config.vocab_size
    ):  # it shall write letters, which can be compared as text
        if not words.decode([token]).strip(" ").isalnum():
            model.lm_head.weight[token] *= 0.1
    model.save_pretrained(out)
    write_ids(out, out.with_suffix(".json"), special)
    if name in REASONING:
        write_targets(fast, name, out.with_suffix(".targets"))


def write_targets(fast: PreTrainedTokenizerFast, name: str, out: Path) -> None:
    """Tokens and their mask, by the variant of a template that is made for training."""
    cases = {
        answer: dict(
            fast.apply_chat_template(
                [
                    {"role": "user", "content": "Why?"},
                    {"role": "assistant", "content": answer},
                ],
                chat_template=published(f"{name}_training"),
                return_dict=True,
                return_assistant_tokens_mask=True,
                enable_thinking="</think>" in answer,
            )
        )
        for answer in ("So.", "<think>\nBecause.\n</think>\n\nSo.")
    }
    out.write_text(json.dumps(cases))


def write_ids(model: Path, out: Path, special: list[str]) -> None:
    """By the model's own tokenizer.json, from which transformers' classes may differ."""
    words = Tokenizer.from_file(str(model / "tokenizer.json"))
    fast = PreTrainedTokenizerFast.from_pretrained(model)
    ids = [
        text and words.encode(text, add_special_tokens=False).ids
        for text in texts(fast)
    ]
    words.encode_special_tokens = True
    typed = "Hi " + " ".join(special)
    plain = words.encode(typed, add_special_tokens=False).ids
    out.write_text(json.dumps({"ids": ids, "typed": typed, "plain": plain}))


def main(out: Path, real: Path) -> None:
    write_ids(real, out / "real.json", CHAT_ML)
    for name in MODELS:
        write_model(name, out / name)
    (out / "cases.json").write_text(json.dumps({"conversations": CONVERSATIONS}))


if __name__ == "__main__":
    with patch("transformers.utils.chat_template_utils.datetime") as clock:
        clock.now.return_value = date(2024, 7, 26)
        main(Path(sys.argv[1]), Path(sys.argv[2]))
