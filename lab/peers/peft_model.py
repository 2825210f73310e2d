"""A pretrained model as a careful user of transformers and PEFT trains it: the peer of every fine-tuning figure."""

import importlib
import importlib.metadata
import json
import random
import re
from collections.abc import Iterator, Sequence
from enum import Enum
from pathlib import Path
from typing import Any, TypedDict

# By name, so that checking this file needs none of them.
torch, transformers, peft = map(importlib.import_module, ("torch", "transformers", "peft"))

IGNORED = -100
GROUPED_BATCHES = 50  # what transformers' Trainer sorts at once for group_by_length
POOLED_HEADS = [("bert.pooler.dense", "classifier"), ("pre_classifier", "classifier"), ("classifier.dense", "classifier.out_proj")]


class Head(Enum):
    """By PEFT's task type, with transformers' class."""

    CAUSAL_LM = "AutoModelForCausalLM"
    SEQ_CLS = "AutoModelForSequenceClassification"
    TOKEN_CLS = "AutoModelForTokenClassification"


class Example(TypedDict):
    """Tokens, and what to answer: at each position, or once for the text. A negative target is not asked for."""

    inputs: list[int]
    targets: list[int]


def versions(*packages: str) -> str:
    names = {"torch": "PyTorch", "peft": "PEFT", "opacus": "Opacus", "flwr": "Flower", "onnxruntime": "ONNX Runtime"}
    return ", ".join(f"{names.get(each, each)} {importlib.metadata.version(each)}" for each in packages)


def by_length(examples: Sequence[Example], size: int) -> list[list[Example]]:
    ordered = sorted(examples, key=lambda example: len(example["inputs"]))
    return [ordered[at : at + size] for at in range(0, len(ordered), size)]


def batches(examples: Sequence[Example], size: int, chance: random.Random) -> Iterator[list[Example]]:
    """Epoch after epoch, grouped by length so that there is little padding."""
    most = GROUPED_BATCHES * size
    while True:
        drawn = chance.sample(examples, len(examples))
        epoch = [batch for at in range(0, len(drawn), most) for batch in by_length(drawn[at : at + most], size)]
        yield from chance.sample(epoch, len(epoch))


def padded(rows: Sequence[list[int]], filling: int) -> Any:
    width = max(map(len, rows))
    return torch.tensor([row + [filling] * (width - len(row)) for row in rows])


def embeds_by_mean(name: str) -> bool:
    """Whether sentence-transformers has trained the checkpoint for the mean of its tokens."""
    file = transformers.utils.cached_file(name, "1_Pooling/config.json", _raise_exceptions_for_missing_entries=False)
    return bool(file and json.loads(Path(file).read_text("utf-8")).get("pooling_mode_mean_tokens"))


def plain_name(tensor: str) -> str:
    """Without what PEFT and Opacus add to it."""
    return re.sub(r"^(_module\.)?base_model\.model\.|(\.modules_to_save)?\.default", "", tensor)


class Model:
    """With SDPA, fused AdamW, and no dropout, which Tributary has not either."""

    def __init__(self, name: str, head: Head, classes: int = 0, *, lora: bool, bfloat16: bool = False, seed: int = 0) -> None:
        torch.manual_seed(seed)
        self.head, self.bfloat16 = head, bfloat16
        self.present: Any = None
        self.averages = head is Head.SEQ_CLS and classes > 0 and embeds_by_mean(name)
        if self.averages:  # Tributary's head is one linear layer without a pooler, as a tagger has it
            head = Head.TOKEN_CLS
        self.network = getattr(transformers, head.value).from_pretrained(
            name,
            # Weights that are trained stay float32, and autocast rounds them.
            dtype=torch.bfloat16 if bfloat16 and lora else torch.float32,
            attn_implementation="sdpa",
            **({"num_labels": classes} if classes else {}),
        )
        if self.averages:
            self.network.dropout.register_forward_hook(lambda _module, _given, states: self.normalized_mean(states))
        if lora:
            rules = peft.LoraConfig(r=8, lora_alpha=16, target_modules="all-linear", task_type=head.name)
            if head is Head.TOKEN_CLS:  # "all-linear" would take this head for a layer
                rules.exclude_modules = {"classifier"}
            elif getattr(self.network.base_model, "pooler", None):  # Tributary adapts only the blocks
                rules.exclude_modules = {"pooler.dense"}
            self.network = peft.get_peft_model(self.network, rules)
        self.network.eval()
        self.trained = [tensor for tensor in self.network.parameters() if tensor.requires_grad]
        for tensor in self.trained:
            tensor.data = tensor.data.float()

    def start_from(self, export: Path) -> None:
        """Takes every trained tensor from an export of Tributary, which is an adapter or a whole model."""
        stored = importlib.import_module("safetensors.torch").load_file(next(export.glob("*.safetensors")))
        tensors = {plain_name(name): tensor for name, tensor in stored.items()}
        if self.averages:  # the export reaches our one linear layer through a pooler in its linear range
            pooler, last = next(names for names in POOLED_HEADS if f"{names[0]}.weight" in tensors)
            weight = tensors[f"{last}.weight"]
            tensors["classifier.bias"] = tensors[f"{last}.bias"] + weight @ tensors[f"{pooler}.bias"]
            tensors["classifier.weight"] = weight @ tensors[f"{pooler}.weight"]
        for name, tensor in self.network.named_parameters():
            if tensor.requires_grad:
                tensor.data.copy_(tensors[plain_name(name)])

    def tie_equal_adapters(self) -> None:
        """Layers that share one A in Tributary start with equal copies. Tied, they also take the same steps."""
        distinct: dict[bytes, Any] = {}
        for name, module in self.network.named_modules():
            if name.endswith("lora_A.default"):
                module.weight = distinct.setdefault(module.weight.detach().numpy().tobytes(), module.weight)
        self.trained = [tensor for tensor in self.network.parameters() if tensor.requires_grad]

    def compile_blocks(self) -> None:
        """PyTorch's regional compilation: all blocks share their code, and it serves batches of any length."""
        for module in self.network.modules():
            if isinstance(module, transformers.GradientCheckpointingLayer):
                module.compile(dynamic=True)

    def normalized_mean(self, states: Any) -> Any:
        return torch.nn.functional.layer_norm((states * self.present[..., None]).sum(1), states.shape[-1:], eps=1e-12)

    def optimizer(self, rate: float) -> Any:
        return torch.optim.AdamW(self.trained, lr=rate, fused=True)

    def answers(self, batch: Sequence[Example]) -> tuple[Any, Any]:
        """The logits and the targets, a row for each example."""
        inputs = padded([example["inputs"] for example in batch], -1)
        targets = padded([example["targets"] for example in batch], IGNORED)
        targets[targets < 0] = IGNORED
        if self.head is Head.CAUSAL_LM:  # needs no mask for padding at the end, and no logits for the prompt
            targets = targets[:, int((targets >= 0).any(0).int().argmax()) :]
            options = {"logits_to_keep": targets.shape[1], "use_cache": False}
        else:
            self.present = inputs >= 0
            options = {"attention_mask": self.present.long()}
        with torch.autocast("cpu", torch.bfloat16, enabled=self.bfloat16):
            logits = self.network(input_ids=inputs.clamp(min=0), **options).logits
        return logits.float().reshape(*targets.shape, -1), targets

    def loss(self, batch: Sequence[Example], reduction: str = "mean") -> Any:
        logits, targets = self.answers(batch)
        return torch.nn.functional.cross_entropy(logits.flatten(0, 1), targets.flatten(), reduction=reduction)

    def step(self, batch: Sequence[Example], optimizer: Any) -> None:
        self.loss(batch).backward()
        torch.nn.utils.clip_grad_norm_(self.trained, 1.0)
        optimizer.step()
        optimizer.zero_grad()

    def generate(self, prompts: Sequence[list[int]], end: int, max_tokens: int) -> list[list[int]]:
        """The likeliest tokens after each prompt."""
        written = []
        for at in range(0, len(prompts), 16):
            inputs = padded([prompt[::-1] for prompt in prompts[at : at + 16]], -1).flip(1)
            settings = {"max_new_tokens": max_tokens, "do_sample": False, "eos_token_id": end, "pad_token_id": end}
            whole = self.network.generate(input_ids=inputs.clamp(min=0), attention_mask=(inputs >= 0).long(), **settings)
            written += whole[:, inputs.shape[1] :].tolist()
        return written

    def validation_loss(self, examples: Sequence[Example]) -> float:
        with torch.no_grad():
            size = 2 if self.head is Head.CAUSAL_LM else 16
            total = sum(float(self.loss(batch, "sum")) for batch in by_length(examples, size))
        return total / sum(target >= 0 for example in examples for target in example["targets"])


class ImageModel(Model):
    """A classifier of images. An example's one input is an index into their files."""

    def __init__(self, name: str, files: Sequence[str], classes: int, *, lora: bool, seed: int) -> None:
        torch.manual_seed(seed)
        self.head, self.files, self.averages = Head.SEQ_CLS, files, False
        self.processor = transformers.AutoImageProcessor.from_pretrained(name)
        self.network = transformers.AutoModelForImageClassification.from_pretrained(name, **({"num_labels": classes} if classes else {}))
        if lora:
            rules = peft.LoraConfig(r=8, lora_alpha=16, target_modules="all-linear", modules_to_save=["classifier"])
            self.network = peft.get_peft_model(self.network, rules)
        self.network.eval()
        self.trained = [tensor for tensor in self.network.parameters() if tensor.requires_grad]

    def see_whole_images(self) -> None:
        """Leaves out the centre crop, as Tributary does by default."""
        if getattr(self.processor, "do_center_crop", False):
            self.processor.size, self.processor.do_center_crop = self.processor.crop_size, False

    def answers(self, batch: Sequence[Example]) -> tuple[Any, Any]:
        images = [importlib.import_module("PIL.Image").open(self.files[each["inputs"][0]]).convert("RGB") for each in batch]
        logits = self.network(**self.processor(images, return_tensors="pt")).logits
        return logits[:, None], torch.tensor([each["targets"] for each in batch])


class PrivateModel(Model):
    """A classifier under Opacus' DP-SGD. A sampled batch is computed in parts of like length."""

    PART = 16

    def __init__(self, name: str, classes: int, noise: float, expected_batch: int, seed: int = 0) -> None:
        super().__init__(name, Head.SEQ_CLS, classes, lora=True, seed=seed)
        self.noise, self.expected_batch = noise, expected_batch
        self.network = importlib.import_module("opacus").GradSampleModule(self.network)
        for module in self.network.modules():  # Opacus hooks only what is in training mode
            module.training = isinstance(module, torch.nn.Linear)

    def optimizer(self, rate: float) -> Any:
        return importlib.import_module("opacus.optimizers").DPOptimizer(
            super().optimizer(rate),
            noise_multiplier=self.noise,
            max_grad_norm=1.0,
            expected_batch_size=self.expected_batch,
        )

    def step(self, batch: Sequence[Example], optimizer: Any) -> None:
        parts = by_length(batch, self.PART)
        for part in parts:
            optimizer.signal_skip_step(part is not parts[-1])
            self.loss(part).backward()
            optimizer.step()
            optimizer.zero_grad()
