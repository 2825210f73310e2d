"""Builds a model from a configuration and tensors. transformers is given no path and no name to look up."""

from __future__ import annotations

import json
from functools import partial
from typing import Any

import torch
import transformers
from transformers.models.auto import modeling_auto as auto

from . import Json, RefusedError
from .frozen import Frozen, Store
from .pooling import pool_directly

TYPES = {
    "F64": torch.float64,
    "F32": torch.float32,
    "F16": torch.float16,
    "BF16": torch.bfloat16,
    "I64": torch.int64,
    "I32": torch.int32,
    "U8": torch.uint8,
    "BOOL": torch.bool,
}
PROBLEMS = {
    "classification": "single_label_classification",
    "multi-label": "multi_label_classification",
    "regression": "regression",
}
# These name code or files, or change the form of the results.
IGNORED_KEYS = frozenset(
    {
        "attn_implementation",
        "auto_map",
        "custom_pipelines",
        "dtype",
        "experts_implementation",
        "gradient_checkpointing",
        "kernel_config",
        "name_or_path",
        "output_attentions",
        "output_hidden_states",
        "reference_compile",
        "return_dict",
        "torch_dtype",
        "torchscript",
        "transformers_weights",
        "tributary_direct_pooling",
        "tributary_pooling",
        "trust_remote_code",
        "use_kernels",
    }
)


def harmless(value: Any) -> Any:
    """A configuration without the ignored keys and without private attributes, at any depth."""
    if isinstance(value, list):
        return [harmless(each) for each in value]
    if not isinstance(value, dict):
        return value
    if value.keys() == {"__float__"}:  # how transformers writes infinity
        return float(value["__float__"])
    if value.get("quantization_config"):
        raise RefusedError("config.json has quantization_config: name the checkpoint that is not quantized")
    return {key: harmless(each) for key, each in value.items() if key not in IGNORED_KEYS and not key.startswith("_")}


def configuration(text: str) -> Any:
    keys = harmless(json.loads(text))
    kind = str(keys.get("model_type"))
    if kind not in transformers.CONFIG_MAPPING:
        raise RefusedError(
            f"model_type is {kind[:60]}, which transformers {transformers.__version__} does not have, "
            "and a checkpoint's own code is never run: upgrade transformers, or take another model"
        )
    return transformers.CONFIG_MAPPING[kind].from_dict(keys)


def is_encoder(config: Any) -> bool:
    decodes = config.is_encoder_decoder or getattr(config, "is_decoder", False) or getattr(config, "causal", False)
    return config.model_type in auto.MODEL_FOR_MASKED_LM_MAPPING_NAMES and not decodes


def image_classifier(config: Any) -> Any:
    if type(config) not in auto.MODEL_FOR_IMAGE_CLASSIFICATION_MAPPING:
        raise RefusedError(f"transformers has no image classifier for {config.model_type}: take another model")
    found = auto.MODEL_FOR_IMAGE_CLASSIFICATION_MAPPING[type(config)]
    return found[0] if isinstance(found, tuple) else found  # the others have a second head, for distillation


def model_class(config: Any, head: str, *, images: bool) -> Any:
    if images:
        return image_classifier(config)
    mappings: list[Any]
    if head in PROBLEMS:
        mappings = [auto.MODEL_FOR_SEQUENCE_CLASSIFICATION_MAPPING]
    elif head == "token-classification":
        mappings = [auto.MODEL_FOR_TOKEN_CLASSIFICATION_MAPPING]
    elif head == "masked-lm":
        mappings = [auto.MODEL_FOR_MASKED_LM_MAPPING] if is_encoder(config) else []
    elif config.is_encoder_decoder:
        mappings = [auto.MODEL_FOR_SEQ_TO_SEQ_CAUSAL_LM_MAPPING]
    elif is_encoder(config):
        raise RefusedError(
            f"{config.model_type} is an encoder, which writes no text: set data.classes or an objective, "
            "or let `tributary job new` draft the job from labelled texts"
        )
    else:
        mappings = [auto.MODEL_FOR_CAUSAL_LM_MAPPING, auto.MODEL_FOR_IMAGE_TEXT_TO_TEXT_MAPPING]
    for mapping in mappings:
        if type(config) in mapping:
            return mapping[type(config)]
    raise RefusedError(f"transformers has no {head} head for {config.model_type}: take another objective or model")


def read_tensor(file: str, start: int, entry: Json, _wanted: torch.dtype | None = None) -> torch.Tensor:
    tensor = torch.empty(entry["shape"], dtype=TYPES[entry["dtype"]])
    with open(file, "rb") as opened:
        opened.seek(start + entry["data_offsets"][0])
        if opened.readinto(tensor.view(-1).view(torch.uint8).numpy().data) < tensor.nbytes:
            raise RefusedError("the file of the base model is cut short: fetch it again")
    return tensor


def read_tensors(shards: list[Json]) -> dict[str, torch.Tensor]:
    """Matrices stay in the file until they are used, so a base never has to fit into the host's memory.

    The library for safetensors cannot begin inside a file. Java has checked these headers.
    """
    tensors: dict[str, torch.Tensor] = {}
    for shard in shards:
        with open(shard["file"], "rb") as file:
            file.seek(shard["start"])
            header = json.loads(file.read(int.from_bytes(file.read(8), "little")))
            first = file.tell()
        header.pop("__metadata__", None)
        for name, entry in header.items():
            if entry["dtype"] not in TYPES:
                raise RefusedError(f"{name} is stored as {entry['dtype']}: name a checkpoint that is not quantized")
            read = partial(read_tensor, shard["file"], first, entry)
            if not TYPES[entry["dtype"]].is_floating_point:
                tensors[name] = read()
            elif len(entry["shape"]) < 2 or entry["dtype"] == "F64":
                tensors[name] = read().float()
            else:
                tensors[name] = Frozen(Store(read), torch.empty(entry["shape"], device="meta"), torch.device("cpu"))
    return tensors


def load(source: Json) -> tuple[Any, set[str]]:
    """Returns a model that computes in float32 without dropout, and the parameters that the checkpoint has not filled."""
    config, head = configuration(source["config"]), source["head"]
    kind = model_class(config, head, images=bool(source.get("image")))
    if kind.config_class is config.sub_configs.get("text_config"):
        config = config.get_text_config()
    if source["outputs"]:
        config.num_labels, config.problem_type = source["outputs"], PROBLEMS.get(head)
    if source["tied"] is not None:
        config.tie_word_embeddings = source["tied"]
    torch.manual_seed(0)
    model, report = kind.from_pretrained(
        None,
        config=config,
        state_dict=read_tensors(source["shards"]),
        dtype=torch.float32,
        ignore_mismatched_sizes=True,
        output_loading_info=True,
    )
    unfilled = set(report["missing_keys"]) | {each[0] for each in report["mismatched_keys"]}
    if source.get("pooling") in ("mean", "first"):
        unfilled -= pool_directly(model, source["pooling"])
    return model.eval().requires_grad_(False), unfilled & dict(model.named_parameters()).keys()


def require_filled(unfilled: set[str]) -> None:
    if unfilled:
        raise RefusedError(
            f"{len(unfilled)} tensors such as {min(unfilled)} are missing in the checkpoint, or do not fit "
            "its config.json: take a checkpoint that has them, or another objective"
        )
