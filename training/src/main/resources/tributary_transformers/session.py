"""The requests. One model is loaded at a time."""

import warnings
from collections.abc import Callable
from functools import partial
from importlib import metadata
from typing import Any

import torch
import transformers
from torch.nn import functional

from . import Json, RefusedError, checkpoint, is_out_of_memory, nf4
from .beginnings import Beginnings
from .decoding import Decoder
from .describe import describe
from .export import export, tokenizer_class
from .forward import NO_TARGET
from .gradient import loss_and_gradient, mixed_type
from .images import forward_of
from .memory import Memory, release
from .outline import outline
from .tuned import Tuned

NOTHING = torch.empty(0)
TYPE_NAMES = {torch.float32: "float32", torch.bfloat16: "bf16", torch.float16: "float16 with loss scaling"}


class Loaded:
    """A loss that is not finite is answered as null, because JSON has no NaN."""

    def __init__(self, order: Json, values: torch.Tensor, device: torch.device, dtype: torch.dtype) -> None:
        self.tuned, self.dtype = Tuned(order, values, device, dtype != torch.float32), dtype
        self.forward = forward_of(self.tuned.model, order["source"])
        self.forward.choose_shortcuts()
        self.memory, self.outputs = Memory(self.forward), order["source"]["outputs"] or 0
        self.beginnings = Beginnings(self.forward)
        self.decoder: Decoder | None = None

    def answer(self, word: str, body: Json) -> tuple[Json, torch.Tensor]:
        if word == "trial":
            word, body = self.longest(body["length"], body["trains"])
            self.answer(word, body)
            if word == "gradient" and self.dtype == torch.float16:  # an example that overflows must fit too
                self.memory.fitted(partial(loss_and_gradient, self.tuned, self.memory, body, torch.float32), differentiates=True)
            return {}, NOTHING
        compute: Callable[[], tuple[Json, torch.Tensor]] = partial(getattr(self, word), body)
        return self.memory.fitted(compute, differentiates=word == "gradient") if "examples" in body else compute()

    def longest(self, length: int, trains: bool) -> tuple[str, Json]:
        """The request for one invented example that needs the most memory: every token is there, and is a target."""
        targets = [0] * (length if self.forward.per_token else 1)
        example = {**self.forward.invented(length), "targets": targets, "values": [0] * self.outputs}
        word = "gradient" if trains else "score" if self.forward.language else "logits"
        return word, {"examples": [example], "targets": len(targets)}

    def gradient(self, body: Json) -> tuple[Json, torch.Tensor]:
        total, flat = loss_and_gradient(self.tuned, self.memory, body, self.dtype)
        return {"loss": total.item() if total.isfinite() else None}, flat

    @torch.no_grad()
    def logits(self, body: Json) -> tuple[Json, torch.Tensor]:
        return self.by_target(body, self.forward.logits)

    @torch.no_grad()
    def vectors(self, body: Json) -> tuple[Json, torch.Tensor]:
        return self.by_target(body, self.forward.vectors)

    def by_target(self, body: Json, compute: Callable[[list[Json]], torch.Tensor]) -> tuple[Json, torch.Tensor]:
        rows: dict[int, torch.Tensor] = {}
        for indices in self.forward.micro_batches(body["examples"]):
            examples = [body["examples"][index] for index in indices]
            counts = [sum(target != NO_TARGET for target in each["targets"]) for each in examples]
            rows.update(zip(indices, torch.split(compute(examples).cpu(), counts), strict=True))
        return {}, torch.cat([rows[index] for index in sorted(rows)]) if rows else NOTHING

    @torch.no_grad()
    def encode(self, body: Json) -> tuple[Json, torch.Tensor]:
        """What the last layer reads of one example, and then its logits."""
        read: list[torch.Tensor] = []
        last = self.tuned.model.get_submodule(body["output"])
        with last.register_forward_hook(lambda _, given, output: read.extend([given[0], output])):
            logits = self.forward.logits(body["examples"])
        if read[1].numel() != logits.numel() or not torch.allclose(read[1].float().flatten(), logits.float().flatten(), equal_nan=True):
            raise RefusedError("this model's logits are not those of its last layer, so head-only cannot train it: choose lora")
        return {}, torch.cat([read[0].float().flatten(), logits.flatten()])

    @torch.no_grad()
    def score(self, body: Json) -> tuple[Json, torch.Tensor]:
        """The summed loss, and for each target whether it is the likeliest token."""
        total = torch.zeros((), dtype=torch.float64)
        by_example: dict[int, torch.Tensor] = {}
        for places, group in self.beginnings.groups(body["examples"]):
            for indices in self.forward.micro_batches(group):
                examples = [group[index] for index in indices]
                hits = []
                for logits, targets in self.memory.chunks.of(examples):
                    total += functional.cross_entropy(logits, targets, reduction="sum").cpu()
                    hits.append((logits.argmax(1) == targets).cpu())
                counts = [sum(target != NO_TARGET for target in example["targets"]) for example in examples]
                by_example.update(zip([places[index] for index in indices], torch.split(torch.cat(hits), counts), strict=True))
        right = [hit for index in sorted(by_example) for hit in by_example[index].tolist()]
        return {"loss": total.item() if total.isfinite() else None, "right": right}, NOTHING

    @torch.no_grad()
    def likeliest(self, body: Json) -> tuple[Json, torch.Tensor]:
        """The likeliest token at each target of one example."""
        return {"tokens": [token for logits, _ in self.memory.chunks.of(body["examples"]) for token in logits.argmax(1).tolist()]}, NOTHING

    def decoder_for(self, body: Json) -> Decoder:
        self.decoder = self.decoder or Decoder(self.forward, body["cached"])
        return self.decoder

    def room(self, body: Json) -> tuple[Json, torch.Tensor]:
        return {"positions": self.decoder_for(body).positions}, NOTHING

    def next(self, body: Json) -> tuple[Json, torch.Tensor]:
        decoder = self.decoder_for(body)
        while True:
            try:
                return {}, decoder.next([(tuple(each["source"]), tuple(each["tokens"])) for each in body["texts"]])
            except (MemoryError, RuntimeError) as error:
                if not is_out_of_memory(error) or not decoder.halve():
                    raise
            release()

    def export(self, body: Json) -> tuple[Json, torch.Tensor]:
        export(self.tuned, self.forward, body)
        return {"tokenizer": tokenizer_class(self.tuned)}, NOTHING


def usable_gpu() -> bool:
    """Only a kernel that has run proves that this build and this driver fit the GPU."""
    try:
        return torch.cuda.is_available() and torch.ones(8, device="cuda").sum().item() == 8
    except RuntimeError:
        return False


class Session:
    def __init__(self, options: Json) -> None:
        logging: Any = transformers.logging
        logging.set_verbosity_error()
        logging.disable_progress_bar()
        warnings.simplefilter("ignore")
        self.device = torch.device(options["device"] or ("cuda" if usable_gpu() else "cpu"))
        self.dtype = mixed_type(self.device) if options["bf16"] else torch.float32
        torch.backends.cuda.matmul.allow_fp16_reduced_precision_reduction = False  # partial sums could overflow
        torch.backends.cudnn.allow_tf32 = False  # float32 means float32
        self.loaded: Loaded | None = None

    def answer(self, word: str, body: Json, given: bytearray) -> tuple[Json, memoryview]:
        values = torch.frombuffer(given, dtype=torch.float32) if given else NOTHING
        answer: Json = {}
        result = NOTHING
        if word == "hello":
            versions = ", ".join(f"{name} {metadata.version(name)}" for name in ("torch", "transformers", "peft"))
            answer = {"software": f"{versions} on {self.device}, {TYPE_NAMES[self.dtype]}"}
        elif word == "check":
            config = checkpoint.configuration(body["config"])
            if body.get("images"):
                checkpoint.image_classifier(config)
        elif word == "quantizes":
            nf4.require(self.device)
        elif word == "outline":
            answer = {"model": outline(body["config"], body["head"], images=bool(body.get("images")))}
        elif word == "describe":
            answer = {"model": describe(body["source"], body["keepsHead"])}
        elif word == "load":
            torch.set_num_threads(body["threads"])
            self.loaded = Loaded(body, values, self.device, self.dtype)
        elif word == "unload":
            self.loaded = None
            release()
        elif self.loaded is None:
            raise RefusedError(f"{word} is asked before a model is loaded")
        else:
            if given:
                self.loaded.tuned.assign(values)
                self.loaded.beginnings.forget()
            answer, result = self.loaded.answer(word, body)
        return answer, result.cpu().contiguous().view(-1).numpy().data
