"""Holds answers, gradients and exports against transformers and PEFT. TransformersOracleTest writes the cases."""

from __future__ import annotations

import json
import re
import runpy
import sys
from collections import defaultdict
from pathlib import Path
from typing import Any

import torch
import transformers as hf
from huggingface_hub import ModelCard
from peft import PeftModel
from safetensors.torch import load_file
from torch.nn import functional

BOUND = 1e-3
MAX_RELOADED_BYTES = 20_000_000
PER_TOKEN: dict[str, Any] = {
    "causal-lm": hf.AutoModelForCausalLM,
    "masked-lm": hf.AutoModelForMaskedLM,
    "token-classification": hf.AutoModelForTokenClassification,
}


def first_of_fused(name: str) -> str:
    """Matrices that we fuse share one A, whose gradient is the sum of theirs."""
    name = re.sub(r"\.[kv](_(proj|lin)\.lora_A)", r".q\1", name)
    return re.sub(r"\.(key|value)\.lora_A", ".query.lora_A", name).replace("up_proj.lora_A", "gate_proj.lora_A")


def token_gradients(model: Any, exported: dict[str, Any]) -> tuple[dict[str, Any], dict[str, Any]] | None:
    """Ours and PEFT's, for the trained tokens. The export has added ours to the base's rows."""
    layers = {name: model.get_submodule(name.rpartition(".")[0]) for name in exported if "trainable_tokens" in name}
    ours = {name: exported[name] - layer.trainable_tokens_original["default"] for name, layer in layers.items()}
    theirs = {name: layer.trainable_tokens_delta["default"].grad for name, layer in layers.items()}
    return (ours, theirs) if layers else None


class Case:
    """One model with one head, and what the native engine has computed with it."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.ours = json.loads((directory / "case.json").read_text(encoding="utf-8"))
        self.head = self.ours["head"]
        self.source = self.ours["source"]
        self.auto = PER_TOKEN.get(self.head, hf.AutoModelForSequenceClassification)

    def require(self, what: str, difference: torch.Tensor) -> None:
        print(f"{self.directory.name}: {what} differ by {difference.item():.1e}")
        assert difference < BOUND, (self.directory.name, what)

    def logits(self, model: Any) -> torch.Tensor:
        """One row for each text, or for each position that has a target."""
        rows = []
        for text in self.ours["texts"]:
            types = {"token_type_ids": torch.tensor([text["types"]])} if model.config.model_type == "bert" else {}
            logits = model(input_ids=torch.tensor([text["ids"]]), **types).logits
            rows.append(logits[0, text["asked"]] if self.head in PER_TOKEN else logits)
        return torch.cat(rows)

    def require_logits(self, model: Any, what: str, key: str = "logits") -> torch.Tensor:
        theirs, ours = self.logits(model), torch.tensor(self.ours[key])
        assert theirs.shape == ours.shape
        self.require(f"logits of {what}", (theirs - ours).abs().max())
        return theirs

    def backward(self, logits: torch.Tensor) -> None:
        """Every target is 1. In float32, PyTorch's own sum over a vocabulary would be the larger error."""
        logits = logits.double()
        if self.head == "regression":
            loss = functional.mse_loss(logits, torch.ones_like(logits))
        elif self.head == "multi-label":
            loss = functional.binary_cross_entropy_with_logits(logits, torch.ones_like(logits))
        else:
            loss = functional.cross_entropy(logits, torch.ones(len(logits), dtype=torch.long))
        self.require("losses", (loss - self.ours["loss"]).abs())
        torch.autograd.backward(loss)

    def require_gradients(self, what: str, ours: dict[str, Any], theirs: dict[str, Any]) -> None:
        error = torch.stack([(ours[name] - gradient).norm() for name, gradient in theirs.items()]).norm()
        self.require(f"gradients of {what}", error / torch.stack([each.norm() for each in theirs.values()]).norm())

    def require_pipeline(self, model: Any, files: Path) -> None:
        """In a padded batch, with the names of the classes. Only the first text is no pair."""
        if self.head in ("classification", "multi-label"):
            classify = hf.pipeline("text-classification", model=model, tokenizer=str(files))
            answer = classify([text["text"] for text in self.ours["texts"]], batch_size=2)[0]
            logits = torch.tensor(self.ours["logits"][0])
            ours = logits.softmax(0) if self.head == "classification" else logits.sigmoid()
            assert answer["label"] == self.ours["classes"][ours.argmax()], answer
            self.require("scores", (ours.max() - answer["score"]).abs())

    def check_tokens(self) -> None:
        exported, original = map(hf.AutoTokenizer.from_pretrained, (self.directory / "merged", self.source))
        for text in self.ours["texts"]:
            assert exported(text["text"]).input_ids == original(text["text"]).input_ids == text["ids"], self.source
        assert exported.chat_template == original.chat_template

    def check_card(self, export: Path) -> None:
        """The hub's reader takes its metadata, and its code loads the model that we have trained."""
        card = ModelCard.load(export / "README.md")
        assert card.data.library_name == ("peft" if export.name == "adapter" else "transformers")
        assert card.data.pipeline_tag in hf.pipelines.get_supported_tasks()
        assert card.data.base_model or export.name == "adapter"
        assert [(each.metric_type, each.metric_value) for each in card.data.eval_results] == [("loss", 1e-5)]
        assert "1 round, 1 site" in card.text and "north" not in card.content
        (code,) = re.findall(r"(?s)```python\n(.*?)```", card.text)
        if (self.directory / "merged/model.safetensors").stat().st_size < MAX_RELOADED_BYTES:
            script = self.directory / "load.py"
            script.write_text(code.replace(f'path = "{export.name}"', f"path = {str(export)!r}"), encoding="utf-8")
            made = runpy.run_path(str(script))
            self.require_logits(made["model"], f"the card of {export.name}")
            if self.head == "multi-label":
                assert made["labels"](torch.tensor([0.19, 0.21, 0.6]).logit()) == self.ours["classes"][1:]
            if document := self.ours.get("document"):
                self.require("logits of a document", (made["logits"](document["text"]) - torch.tensor(document["logits"])).abs().max())

    def check_merged(self) -> None:
        model, loading = self.auto.from_pretrained(self.directory / "merged", output_loading_info=True)
        assert not any(loading.values()), loading
        assert (model.dtype, model.config.architectures) == (torch.float32, [type(model).__name__])
        source = hf.AutoConfig.from_pretrained(self.source)
        assert model.config.max_position_embeddings == source.max_position_embeddings
        assert dict(enumerate(self.ours["classes"])).items() <= model.config.id2label.items()
        logits = self.require_logits(model, "the merged model")
        self.require_pipeline(model, self.directory / "merged")
        if (self.directory / "zero").exists():
            self.backward(logits)
            moved, zero = (load_file(self.directory / each / "model.safetensors") for each in ("gradient", "zero"))
            stored = {id(model.get_parameter(name)): name for name in zero}  # a tied tensor has two names
            theirs = {stored[id(each)]: each.grad for name, each in model.named_parameters() if "token_type" not in name}
            self.require_gradients("all weights", {name: moved[name] - zero[name] for name in zero}, theirs)

    def check_adapter(self, adapter: Path) -> None:
        config = hf.AutoConfig.from_pretrained(adapter / "base_config.json")
        base = self.auto.from_pretrained(self.source, dtype=torch.float32, config=config)
        if "untrained" in self.ours:
            self.require_logits(base, "the source", "untrained")
        model = PeftModel.from_pretrained(base, adapter, is_trainable=True, strict_adapter_check="error").eval()
        if config.model_type == "modernbert":  # in float32, PyTorch's own gradients are off by half the bound
            model.double()
        self.backward(self.require_logits(model, "the adapter"))
        ours = load_file(self.directory / "gradient/adapter_model.safetensors")
        for matrix in ("lora_A", "lora_B"):
            theirs: dict[str, Any] = defaultdict(float)
            for name, each in model.named_parameters():
                if matrix in name:
                    theirs[first_of_fused(name.replace(".default", ""))] += each.grad
            assert theirs.keys() == {first_of_fused(name) for name in ours if matrix in name}
            self.require_gradients(matrix, ours, theirs)
        if rows := token_gradients(model, ours):
            self.require_gradients("trained tokens", *rows)
        self.require_pipeline(model, adapter)
        if self.head == "causal-lm":
            self.require_logits(self.auto.from_pretrained(adapter, dtype=torch.float32), "the adapter by its name")


if __name__ == "__main__":
    hf.logging.set_verbosity(hf.logging.ERROR)
    hf.logging.disable_progress_bar()  # type: ignore[no-untyped-call]
    for case in map(Case, map(Path, sys.argv[1:])):
        case.check_tokens()
        case.check_merged()
        case.check_card(case.directory / "merged")
        if (case.directory / "adapter").exists():
            case.check_adapter(case.directory / "adapter")
            case.check_card(case.directory / "adapter")
        print(f"{case.directory.name} holds")
