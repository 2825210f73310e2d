"""Has transformers write small random checkpoints, each with its family's kind of tokenizer."""

import json
import string
import sys
from pathlib import Path
from typing import Any

import tokenizers
import torch
import transformers as hf
from transformers.convert_slow_tokenizer import TikTokenConverter

SIZES = {"vocab_size": 300, "hidden_size": 32, "num_hidden_layers": 2, "num_attention_heads": 4}
BERT = {**SIZES, "intermediate_size": 48}
ROBERTA = {**BERT, "type_vocab_size": 1, "max_position_embeddings": 514}
SPECIAL_IDS = {f"{role}_token_id": 0 for role in ("pad", "bos", "eos", "cls", "sep")}
MODERNBERT = {**BERT, **SPECIAL_IDS, "num_hidden_layers": 4, "local_attention": 16}
DISTILBERT = {**SIZES, "hidden_dim": 48}
LLAMA = {**BERT, "num_key_value_heads": 2}
QWEN3 = {**LLAMA, "head_dim": 16}
# With heads of 16, this leaves pairs in each of the three bands.
BANDS = {
    "rope_type": "llama3",
    "rope_theta": 500.0,
    "factor": 32.0,
    "low_freq_factor": 1.0,
    "high_freq_factor": 4.0,
    "original_max_position_embeddings": 64,
}
LLAMA3 = {**LLAMA, "head_dim": 16, "rope_parameters": BANDS, "tie_word_embeddings": True}
QWEN2 = {**LLAMA, "rope_parameters": {"rope_type": "default", "rope_theta": 1e6}}
# Both texts are longer than these windows, and the second is longer than a tile and a window.
MISTRAL = {**LLAMA, "sliding_window": 9}
GEMMA3 = {
    **QWEN3,
    "num_hidden_layers": 3,
    "sliding_window": 7,
    "layer_types": ["sliding_attention", "full_attention", "sliding_attention"],
    "query_pre_attn_scalar": 24,
    "rope_parameters": {
        "full_attention": {"rope_type": "linear", "factor": 8.0, "rope_theta": 5e4},
        "sliding_attention": {"rope_type": "default", "rope_theta": 100.0},
    },
}
SMOLLM3 = {**LLAMA, **SPECIAL_IDS, "num_hidden_layers": 3, "no_rope_layer_interval": 2}
GRANITE = {
    **LLAMA,
    "attention_multiplier": 0.2,
    "embedding_multiplier": 6.0,
    "residual_multiplier": 0.3,
    "logits_scaling": 3.0,
    "tie_word_embeddings": True,
}
TAGS = {"id2label": {0: "O", 1: "B-PER", 2: "I-PER"}}
SEVERAL = {"num_labels": 3, "problem_type": "multi_label_classification"}
MODELS: dict[str, tuple[str, dict[str, Any]]] = {
    "llama3": ("LlamaForCausalLM", LLAMA3),
    "llama3-v4": ("LlamaForCausalLM", LLAMA3),
    "qwen2": ("Qwen2ForCausalLM", QWEN2),
    "qwen2-v4": ("Qwen2ForCausalLM", {**QWEN2, "tie_word_embeddings": True}),
    "qwen2-reward": ("Qwen2ForSequenceClassification", {**QWEN2, "num_labels": 1}),
    "qwen3": ("Qwen3ForCausalLM", QWEN3),
    "qwen3-bare": ("Qwen3Model", QWEN3),
    "qwen3-tagger": ("Qwen3ForTokenClassification", {**QWEN3, **TAGS}),
    "gpt2": ("GPT2LMHeadModel", {**SIZES, "bos_token_id": 0, "eos_token_id": 0}),
    "bert": ("BertForMaskedLM", BERT),
    "bert-untied": ("BertForMaskedLM", {**BERT, "tie_word_embeddings": False}),
    "distilbert": ("DistilBertForMaskedLM", DISTILBERT),
    "roberta": ("RobertaForMaskedLM", ROBERTA),
    "roberta-vocabulary": ("RobertaForSequenceClassification", {**ROBERTA, **SEVERAL}),
    "xlm-r-tagger": ("XLMRobertaForTokenClassification", {**ROBERTA, **TAGS}),
    "camembert": ("CamembertForMaskedLM", ROBERTA),
    "modernbert": ("ModernBertForMaskedLM", {**MODERNBERT, "classifier_pooling": "mean"}),
    "modernbert-bare": ("ModernBertModel", MODERNBERT),
    "modernbert-silu": ("ModernBertModel", {**MODERNBERT, "classifier_activation": "silu"}),
    "modernbert-tagger": ("ModernBertForTokenClassification", {**MODERNBERT, **TAGS}),
    "gemma3": ("Gemma3ForCausalLM", GEMMA3),
    "gemma3-v4": ("Gemma3ForCausalLM", GEMMA3),
    "mistral": ("MistralForCausalLM", MISTRAL),
    "mistral-v4": ("MistralForCausalLM", {**QWEN3, "sliding_window": None}),
    "smollm3": ("SmolLM3ForCausalLM", SMOLLM3),
    "granite": ("GraniteForCausalLM", GRANITE),
}


def byte_pairs(*special: str) -> dict[str, Any]:
    merges = [("Ġ", "t"), ("h", "e"), ("Ġt", "he"), ("1", "2"), ("3", "4")]
    letters = sorted(tokenizers.pre_tokenizers.ByteLevel.alphabet())
    tokens = [*special, *letters, *map("".join, merges)]
    return {"vocab": {token: i for i, token in enumerate(tokens)}, "merges": merges}


def llama3_tokenizer() -> Any:
    begin, end = "<|begin_of_text|>", "<|eot_id|>"
    inner = tokenizers.Tokenizer(tokenizers.models.BPE(**byte_pairs(), ignore_merges=True))
    inner.add_special_tokens([begin, end])
    before, after = tokenizers.pre_tokenizers, tokenizers.processors
    words = before.Split(tokenizers.Regex(TikTokenConverter().pattern), "isolated")
    inner.pre_tokenizer = before.Sequence([words, before.ByteLevel(add_prefix_space=False, use_regex=False)])
    around = after.TemplateProcessing(
        single=f"{begin} $A", pair=f"{begin} $A {begin}:1 $B:1", special_tokens=[(begin, inner.token_to_id(begin))]
    )
    inner.post_processor = after.Sequence([after.ByteLevel(trim_offsets=False), around])
    inner.decoder = tokenizers.decoders.ByteLevel()
    return hf.PreTrainedTokenizerFast(tokenizer_object=inner, bos_token=begin, eos_token=end)


def tokenizer_of(family: str) -> Any:
    special = ["<s>", "<pad>", "</s>", "<unk>", "<mask>"]
    if family == "gemma3_text":
        pieces = ["<pad>", "<eos>", "<bos>", "<unk>", "<mask>", "▁", "t", "▁t", *(f"<0x{i:02X}>" for i in range(256))]
        pieces += [f"<unused{i}>" for i in range(SIZES["vocab_size"] - len(pieces))]
        gemma = hf.GemmaTokenizer({piece: i for i, piece in enumerate(pieces)}, [("▁", "t")], add_bos_token=True)
        gemma.add_tokens(["<image_soft_token>"], special_tokens=True)  # beyond the embedding, as in the real one
        return gemma
    if family in ("llama", "mistral", "smollm3", "granite"):
        return llama3_tokenizer()
    if family == "roberta":
        return hf.RobertaTokenizer(**byte_pairs(*special))
    if family in ("xlm-roberta", "camembert"):
        pieces = [*special, "▁", "▁the", "he", *string.ascii_letters]
        unigram = hf.CamembertTokenizer if family == "camembert" else hf.XLMRobertaTokenizer
        return unigram(vocab=[(piece, -1 - i / 10) for i, piece in enumerate(pieces)])
    if family.endswith("bert"):
        letters = [start + letter for start in ("", "##") for letter in string.ascii_lowercase]
        words = ["[PAD]", "[UNK]", "[CLS]", "[SEP]", "[MASK]", *letters]
        kind = hf.BertTokenizer if family == "bert" else hf.DistilBertTokenizer
        return kind(vocab={word: i for i, word in enumerate(words)})
    return (hf.GPT2Tokenizer if family == "gpt2" else hf.Qwen2Tokenizer)(**byte_pairs("<|endoftext|>"))


def respell_as_transformers_4(file: Path) -> None:
    keys = json.loads(file.read_text(encoding="utf-8"))
    rope = keys.pop("rope_parameters")
    if keys["model_type"] == "gemma3_text":
        keys["rope_local_base_freq"] = rope["sliding_attention"]["rope_theta"]
        keys["sliding_window_pattern"] = keys.pop("layer_types").index("full_attention") + 1
        del keys["tie_word_embeddings"], keys["_sliding_window_pattern"]
        rope = rope["full_attention"]
    keys["rope_theta"] = rope.pop("rope_theta")
    keys["rope_scaling"] = None if rope["rope_type"] == "default" else rope
    keys["torch_dtype"] = keys.pop("dtype")
    if keys.pop("layer_types", None):
        keys["sliding_window"] = 4  # stated, and switched off
    file.write_text(json.dumps(keys), encoding="utf-8")


def write(out: Path, architecture: str, keys: dict[str, Any]) -> None:
    kind = getattr(hf, architecture)
    model = kind(kind.config_class(**keys))
    for weights in model.parameters():  # so that no 0 or 1 hides a mistake
        weights.data += 0.15 * torch.randn_like(weights)
    model.to(torch.bfloat16).save_pretrained(out, max_shard_size="30KB")
    tokenizer = tokenizer_of(model.config.model_type)
    tokenizer.save_pretrained(out)
    if out.name.endswith("-v4"):
        respell_as_transformers_4(out / "config.json")
    if out.name.endswith("-vocabulary"):
        tokenizer.backend_tokenizer.model.save(str(out))
        (out / "tokenizer.json").unlink()


if __name__ == "__main__":
    hf.logging.disable_progress_bar()  # type: ignore[no-untyped-call]
    torch.manual_seed(1)
    for name, described in MODELS.items():
        write(Path(sys.argv[1]) / name, *described)
