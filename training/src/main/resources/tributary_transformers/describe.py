"""What a job must know of an architecture: its sizes, and the part that each tensor plays."""

import re
from typing import Any

import torch
from transformers.pytorch_utils import Conv1D

from . import Json, RefusedError, checkpoint
from .forward import Forward, agrees
from .images import forward_of

ATTENTION = re.compile(r"attn|attention|mixer|temporal|\.conv\.", re.IGNORECASE)
OUTPUT = re.compile(
    r"\.(o|wo|w2|o_proj|out|out_proj|output|c_proj|down_proj|fc2|fc_out|lin2|out_lin|linear_out|ffn_output"
    r"|dense_4h_to_h|(output|\w*attention|self_attn)\.dense)$",
    re.IGNORECASE,
)
# Which experts run depends on the text, and Mamba's fused kernels pass some of its layers by.
NOT_ADAPTED = re.compile(r"\.experts\.|router|\.gate$|(mixer|mamba)\.(out_proj|dt_proj)$")
POSITIONS_IF_UNBOUNDED = 8192


def called_linear_layers(forward: Forward) -> list[str]:
    """In the order of their calls. A text does not call a vision tower, for example."""
    called: list[str] = []
    for name, module in forward.model.named_modules():
        if isinstance(module, (torch.nn.Linear, Conv1D)):
            module.register_forward_hook(lambda *_, name=name: called.append(name))
    if not forward.logits([forward.invented(12)]).isfinite().all():
        raise RefusedError("the checkpoint answers with NaN or infinity: fetch it again")
    return list(called)


def require_causal(forward: Forward) -> None:
    """A model that sees the next token would learn to copy it."""
    example = forward.invented(12)
    changed = {**example, "tokens": [*example["tokens"][:-1], example["tokens"][1]]}
    if not agrees(lambda: forward.logits([changed])[:-1], forward.logits([example])[:-1]):
        raise RefusedError("the model sees later tokens, so it cannot learn to write: set data.classes or an objective")


def size(config: Any, otherwise: int, *keys: str) -> int:
    stated = (getattr(config, key, None) for key in keys)
    return next((each for each in stated if isinstance(each, int) and each > 0), otherwise)


def positions(forward: Forward) -> int:
    for name, module in forward.model.named_modules():
        if name.endswith(".position_embeddings") and getattr(module, "padding_idx", None) is not None:
            return int(len(module.weight) - module.padding_idx - 1)  # RoBERTa's relatives count from the padding on
    return size(forward.text, POSITIONS_IF_UNBOUNDED, "max_position_embeddings", "n_positions", "max_seq_len")


def role_in_block(layer: str) -> str:
    if not re.search(r"\.\d+\.", layer) or NOT_ADAPTED.search(layer):
        return "other"
    return f"{'attention' if ATTENTION.search(layer) else 'feedforward'}-{'output' if OUTPUT.search(layer) else 'input'}"


def is_plain_convolution(module: torch.nn.Module, name: str) -> bool:
    """LoRA takes such a kernel as a matrix from all values under it to the output's channels. A subclass may pad otherwise."""
    return type(module) is torch.nn.Conv2d and module.groups == 1 and name.endswith(".weight")


@torch.no_grad()
def describe(source: Json, keeps_head: bool) -> Json:
    model, unfilled = checkpoint.load(source)
    forward = forward_of(model, source)
    called = called_linear_layers(forward)
    last = called[-1]
    # A new classifier may bring a pooler, but no block and no embedding.
    in_body = {name for name in unfilled if re.search(r"\.\d+\.|embed|wte|shared", name) and not name.startswith(f"{last}.")}
    checkpoint.require_filled(unfilled if forward.language or keeps_head else in_body)
    if forward.head == "causal-lm":
        require_causal(forward)
    tensors = []
    for name, tensor in model.named_parameters():
        layer = name.rpartition(".")[0]
        module, shape, role = model.get_submodule(layer), list(tensor.shape) or [1], "other"
        if not forward.language and (name in unfilled or (layer == last and not keeps_head)):
            role = "new"
        elif not forward.language and name.split(".")[0] == last.split(".")[0]:
            role = "classifier"
        elif isinstance(module, torch.nn.Embedding):
            role = "embedding"
        elif layer in called and name.endswith(".weight"):
            role = "head" if module is model.get_output_embeddings() else role_in_block(layer)
            shape = shape[::-1] if isinstance(module, Conv1D) else shape
        elif source.get("image") and is_plain_convolution(module, name):
            role, shape = role_in_block(layer), [len(tensor), tensor[0].numel()]
        if tensor.numel():
            tensors.append({"name": name, "shape": shape, "role": role})
    width = size(forward.text, 1, "hidden_size")
    decoder = forward.head == "causal-lm" or hasattr(model, "score")
    return {
        "type": model.config.model_type,
        "stack": "encoder-decoder" if forward.reads_source else "decoder" if decoder else "encoder",
        "vocabulary": forward.vocabulary,
        "width": width,
        "layers": size(forward.text, 1, "num_hidden_layers"),
        "heads": size(forward.text, 1, "num_attention_heads"),
        "inner": size(forward.text, 4 * width, "intermediate_size", "d_ff", "ffn_dim", "encoder_ffn_dim"),
        "positions": positions(forward),
        "output": last,
        "tensors": tensors,
    }
