"""Writes tiny random checkpoints, then holds each export that TorchEngineTest names against transformers and PEFT.

It also runs the checks of memory and sharing, which would otherwise import the libraries once more.
"""

import json
import sys
import traceback
from pathlib import Path

import memory_checks
import sharing_checks
import tokenizers
import torch
import transformers as hf
from peft import PeftModel
from safetensors.torch import load_file
from transformers_oracle import token_gradients

SPECIAL = ["<s>", "<pad>", "</s>", "<start_of_turn>", "<end_of_turn>", "<extra_id_2>", "<extra_id_1>", "<extra_id_0>"]
TOKENS = {"vocab_size": 256 + len(SPECIAL), "bos_token_id": 0, "pad_token_id": 1, "eos_token_id": 2}
SIZES = {"hidden_size": 32, "num_hidden_layers": 2, "num_attention_heads": 4, "max_position_embeddings": 66}
BLOCKS = {**SIZES, "intermediate_size": 48}
GROUPED = {**BLOCKS, "num_key_value_heads": 2, "head_dim": 8}
MODELS = {
    "t5": (
        hf.AutoModelForSeq2SeqLM,
        {"d_model": 32, "d_kv": 8, "d_ff": 48, "num_layers": 2, "num_heads": 4, "decoder_start_token_id": 1},
    ),
    "gemma2": (hf.AutoModelForCausalLM, {**GROUPED, "sliding_window": 6, "final_logit_softcapping": 2.0}),
    "modernbert": (hf.AutoModelForMaskedLM, {**BLOCKS, "cls_token_id": 0, "sep_token_id": 2}),
    "mpnet": (hf.AutoModel, BLOCKS),
    "fnet": (hf.AutoModel, BLOCKS),  # it mixes padding into every position
    "mixtral": (hf.AutoModelForCausalLM, {**GROUPED, "num_local_experts": 4}),  # its experts are stacked while loading
    "phi": (hf.AutoModelForCausalLM, BLOCKS),  # its head has a bias, and is not tied
    "gpt2": (hf.AutoModelForCausalLM, SIZES),
    "llama": (hf.AutoModelForCausalLM, GROUPED),
    "qwen2": (hf.AutoModelForCausalLM, GROUPED),
    "qwen3": (hf.AutoModelForCausalLM, {**GROUPED, "head_dim": 16, "tie_word_embeddings": True}),
    "bert": (hf.AutoModel, BLOCKS),
    "distilbert": (hf.AutoModelForMaskedLM, {**SIZES, "hidden_dim": 48}),
    "roberta": (hf.AutoModelForMaskedLM, {**BLOCKS, "type_vocab_size": 1}),
    "camembert": (hf.AutoModelForMaskedLM, {**BLOCKS, "type_vocab_size": 1}),
    "xlm-roberta": (hf.AutoModel, {**BLOCKS, "type_vocab_size": 1}),
    "gemma3_text": (hf.AutoModelForCausalLM, {**GROUPED, "sliding_window": 6, "sliding_window_pattern": 2}),
    "mistral": (hf.AutoModelForCausalLM, {**GROUPED, "sliding_window": 6}),
    "smollm3": (hf.AutoModelForCausalLM, {**GROUPED, "no_rope_layer_interval": 2}),
    "granite": (hf.AutoModelForCausalLM, {**GROUPED, "embedding_multiplier": 3.0, "logits_scaling": 2.0}),
}
QLORA = {"load_in_4bit": True, "bnb_4bit_quant_type": "nf4", "bnb_4bit_use_double_quant": True}
TEMPLATE = (
    "{{ bos_token }}{% for m in messages %}<start_of_turn>{{ m.role }}: {{ m.content }}<end_of_turn>{% endfor %}"
    "{% if add_generation_prompt %}<start_of_turn>assistant: {% endif %}"
)


def tokenizer(kind):
    letters = SPECIAL + sorted(tokenizers.pre_tokenizers.ByteLevel.alphabet())
    made = tokenizers.Tokenizer(tokenizers.models.BPE({letter: at for at, letter in enumerate(letters)}, []))
    made.pre_tokenizer = tokenizers.pre_tokenizers.ByteLevel(add_prefix_space=False)
    made.decoder = tokenizers.decoders.ByteLevel()
    made.add_special_tokens(SPECIAL)
    single = "<s> $A" if kind == "gemma2" else "$A </s>"
    made.post_processor = tokenizers.processors.TemplateProcessing(single, f"{single} $B:1", [("<s>", 0), ("</s>", 2)])
    template = TEMPLATE if kind == "gemma2" else None
    return hf.PreTrainedTokenizerFast(tokenizer_object=made, bos_token="<s>", eos_token="</s>", chat_template=template)


def write(directory):
    torch.manual_seed(1)
    for kind, (auto, sizes) in MODELS.items():
        model = auto.from_config(hf.AutoConfig.for_model(kind, **TOKENS, **sizes))
        for parameter in model.parameters():
            parameter.data += 0.1 * torch.randn_like(parameter)
        model.to(torch.bfloat16).save_pretrained(directory / kind, max_shard_size="30KB")
        tokenizer(kind).save_pretrained(directory / kind)


def own_loss(model, case):
    """The mean of the model's own losses, one example at a time, so without padding."""
    total = 0
    for example in case["examples"]:
        labels = torch.tensor([example["labels"]])
        total += example["weight"] * model(input_ids=torch.tensor([example["input"]]), labels=labels).loss
    assert abs(total.item() - case["loss"]) < 1e-4 * max(1, case["loss"]), (total, case["loss"])
    return total


def check(directory):
    case = json.loads((directory / "case.json").read_text())
    kind = getattr(hf, hf.AutoConfig.from_pretrained(directory / "merged").architectures[0])
    merged, loading = kind.from_pretrained(directory / "merged", output_loading_info=True)
    assert not any(loading.values()) and merged.dtype == torch.float32, loading
    assert hf.AutoTokenizer.from_pretrained(directory / "merged")("a").input_ids
    if not case["quantized"]:  # a merged model has the stored base
        own_loss(merged, case)
    if not (directory / "adapter").exists():
        return
    config = hf.AutoConfig.from_pretrained(directory / "adapter/base_config.json")
    four_bits = {"quantization_config": hf.BitsAndBytesConfig(**QLORA), "device_map": "cpu"} if case["quantized"] else {}
    base = kind.from_pretrained(case["source"], dtype=torch.float32, config=config, **four_bits)
    adapted = PeftModel.from_pretrained(base, directory / "adapter", is_trainable=True, strict_adapter_check="error")
    for module in adapted.eval().modules():
        module.training = hasattr(module, "quant_state")  # else bitsandbytes may take a kernel without a gradient
    own_loss(adapted, case).backward()
    ours = load_file(directory / "gradient/adapter_model.safetensors")
    theirs = {name.replace(".default", ""): p.grad for name, p in adapted.named_parameters() if case["trained"] in name}
    error = sum((case["scale"] * ours[name] - gradient).square().sum() for name, gradient in theirs.items())
    assert error < 1e-8 * sum(gradient.square().sum() for gradient in theirs.values()), error
    if rows := token_gradients(adapted, ours):
        torch.testing.assert_close(*rows, atol=1e-5, rtol=1e-3)


if __name__ == "__main__":
    hf.logging.set_verbosity_error()
    hf.logging.disable_progress_bar()
    write(Path(sys.argv[1]))
    print("written", flush=True)
    for line in sys.stdin:
        try:
            name, _, argument = line.strip().partition(" ")
            if name == "export":
                check(Path(argument))
            else:
                {**vars(memory_checks), **vars(sharing_checks)}[name](Path(argument))
            print("agrees", flush=True)
        except (AssertionError, AttributeError, LookupError, MemoryError, OSError, RuntimeError, TypeError, ValueError):
            print(repr(traceback.format_exc()), flush=True)
