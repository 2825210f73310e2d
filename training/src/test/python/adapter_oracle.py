"""Writes small random models, PEFT's adapters for them, and the logits that PEFT gives."""

from __future__ import annotations

import json
import shutil
import sys
from pathlib import Path
from typing import Any

import torch
import transformers
from peft import LoraConfig, PeftModel, get_peft_model

CLASSES = {
    "CAUSAL_LM": transformers.AutoModelForCausalLM,
    "SEQ_CLS": transformers.AutoModelForSequenceClassification,
    "TOKEN_CLS": transformers.AutoModelForTokenClassification,
}
PATTERNS = {"rank_pattern": {"v_proj": 2}, "alpha_pattern": {"1.self_attn.q_proj": 3}}
CASES: dict[str, tuple[str, str, dict[str, Any]]] = {
    "all-linear": ("llama", "CAUSAL_LM", {"target_modules": "all-linear"}),
    "patterns": ("llama", "CAUSAL_LM", {"use_rslora": True, **PATTERNS}),
    "dora": ("llama", "CAUSAL_LM", {"use_dora": True}),
    "tied-lora": ("llama", "CAUSAL_LM", {"target_modules": ["embed_tokens"]}),
    "tied-head": ("llama", "CAUSAL_LM", {"target_modules": ["lm_head"]}),
    "tied-saved": ("llama", "CAUSAL_LM", {"modules_to_save": ["embed_tokens"]}),
    "tokens": ("llama", "CAUSAL_LM", {"trainable_token_indices": [8, 1]}),
    "conv": ("gpt2", "CAUSAL_LM", {"target_modules": "all-linear", "bias": "all"}),
    "conv-dora": ("gpt2", "CAUSAL_LM", {"use_dora": True}),
    "decoder-classes": ("llama", "SEQ_CLS", {}),
    "classes": ("bert", "SEQ_CLS", {}),
    "tags": ("bert", "TOKEN_CLS", {}),
}


def shake(model: torch.nn.Module) -> None:
    for tensor in model.parameters():
        if tensor.requires_grad:
            tensor.data.add_(0.2 * torch.randn_like(tensor))


def write_base(family: str, out: Path) -> None:
    """Only Llama is saved with its head, so the others' names lack their prefix."""
    config = transformers.AutoConfig.for_model(
        family,
        vocab_size=256,
        hidden_size=16,
        num_hidden_layers=2,
        num_attention_heads=4,
        tie_word_embeddings=True,
        bos_token_id=None,
        eos_token_id=None,
        **({} if family == "gpt2" else {"intermediate_size": 24}),
    )
    kind = CLASSES["CAUSAL_LM"] if family == "llama" else transformers.AutoModel
    model = kind.from_config(config)
    shake(model)
    model.save_pretrained(out / family)
    shutil.copy(out / "tiny/tokenizer.json", out / family)


def main(out: Path) -> None:
    torch.manual_seed(1)
    for family in ("llama", "gpt2", "bert"):
        write_base(family, out)
    logits = {}
    for name, (family, task, keys) in CASES.items():
        base, again = (
            CLASSES[task].from_pretrained(str(out / family), num_labels=3)
            for _ in range(2)
        )
        config = LoraConfig(task_type=task, r=4, lora_alpha=6, **keys)
        trained = get_peft_model(base, config)
        shake(trained)
        trained.save_pretrained(str(out / name))
        loaded = PeftModel.from_pretrained(again, out / name).eval()
        answer = loaded(input_ids=torch.tensor([[5, 1, 8, 3]]))
        logits[name] = answer.logits.flatten().tolist()
    (out / "logits.json").write_text(json.dumps(logits))


if __name__ == "__main__":
    main(Path(sys.argv[1]))
