"""Logits and losses of examples, for any architecture and head."""

import copy
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack
from typing import Any

import torch
from torch.nn import functional

from . import Json, RefusedError, is_out_of_memory

RowHook = Callable[[torch.Tensor], torch.Tensor]
NO_TARGET = -1
CPU_TOKENS, GPU_TOKENS, MOST_LOGITS = 512, 2048, 1 << 27


def agrees(compute: Callable[[], torch.Tensor], expected: torch.Tensor) -> bool:
    """Whether a shortcut works for an architecture."""
    try:
        found = compute()
    except (AssertionError, AttributeError, LookupError, RuntimeError, TypeError, ValueError) as error:
        if is_out_of_memory(error):  # that says nothing about the architecture
            raise
        return False
    return found.shape == expected.shape and bool((found - expected).norm() <= 1e-4 * expected.norm())


def blocks(module: torch.nn.Module) -> Iterator[torch.nn.Module]:
    """The members of the outermost lists of layers."""
    for child in module.children():
        if isinstance(module, torch.nn.ModuleList) and not isinstance(child, torch.nn.ModuleList):
            yield child
        else:
            yield from blocks(child)


class Forward:
    """An example has `tokens`, `types`, `source`, `targets` and `values`. It may go on from a `cache` of `cached` tokens."""

    def __init__(self, model: Any, head: str) -> None:
        self.model, self.head, self.text = model, head, model.config.get_text_config()
        self.language = head in ("causal-lm", "masked-lm")
        self.per_token = self.language or head == "token-classification"
        self.reads_source = head == "causal-lm" and model.config.is_encoder_decoder
        self.vocabulary = self.vocabulary_size()
        self.pads = self.slices = False
        self.last_layer: Any = None
        tokens = CPU_TOKENS if model.device.type == "cpu" else GPU_TOKENS
        self.max_tokens = min(tokens, MOST_LOGITS // (self.vocabulary if self.language else 1))
        self.last_examples = self.last_tokens = 0  # of the micro-batch that was begun last

    def vocabulary_size(self) -> int:
        return int(getattr(self.text, "vocab_size", 0) or len(self.model.get_input_embeddings().weight))

    def token(self, *roles: str) -> int:
        """The id of the first role that the configuration states."""
        for role in roles:
            for config in (self.model.config, self.text):
                stated = getattr(config, f"{role}_token_id", None)
                stated = stated[0] if isinstance(stated, list) and stated else stated
                if isinstance(stated, int) and 0 <= stated < self.vocabulary:
                    return stated
        return 0

    def invented(self, length: int) -> Json:
        tokens = [(self.vocabulary // 3 + 7 * at) % self.vocabulary for at in range(length)]
        if self.model.config.is_encoder_decoder:  # these classify by their end token
            tokens[-1] = self.token("eos")
        targets = [NO_TARGET, *[0] * (length - 1)] if self.per_token else [0]
        return {"tokens": tokens, "types": [0] * length, "source": tokens, "targets": targets}

    @torch.no_grad()
    def choose_shortcuts(self) -> None:
        """Pads, and skips logits without a target, only where invented examples show that nothing changes."""
        examples = [self.invented(12), self.invented(7)]
        alone = [self.logits([each]) for each in examples]
        self.pads = agrees(lambda: self.logits(examples), torch.cat(alone))
        self.slices = self.language
        self.slices = self.slices and agrees(lambda: self.logits(examples[:1]), alone[0])

    def micro_batches(self, examples: list[Json]) -> Iterator[list[int]]:
        """The indices of examples of similar length, as many as are computed at once."""
        on_cpu = self.model.device.type == "cpu"
        lengths = [len(each["tokens"]) + len(each["source"]) for each in examples]
        left = sorted(range(len(examples)), key=lambda index: -lengths[index])
        while left:
            longest = lengths[left[0]]
            taken = left[: max(1, self.max_tokens // longest) if self.pads else 1]
            taken = [index for index in taken if not on_cpu or lengths[index] >= 0.7 * longest - 4]
            self.last_examples, self.last_tokens = len(taken), len(taken) * longest
            yield taken
            left = left[len(taken) :]
        self.last_examples = 0

    def halve(self) -> bool:
        """Allows half of the last micro-batch from now on. False if that had only one example."""
        if self.last_examples < 2:
            return False
        self.max_tokens, self.last_examples = self.last_tokens // 2, 0
        return True

    def padded(self, rows: list[list[int]], filler: int) -> torch.Tensor:
        # On a GPU, an index beyond the vocabulary would spoil the process for all later examples.
        if (self.language or filler != NO_TARGET) and max(map(max, rows)) >= self.vocabulary:
            raise RefusedError("a text has a token that the tokenizer adds but the model lacks")
        longest = max(map(len, rows))
        return torch.tensor([row + [filler] * (longest - len(row)) for row in rows], device=self.model.device)

    def inputs(self, examples: list[Json]) -> Json:
        read = [each["source" if self.reads_source else "tokens"] for each in examples]
        pad = self.token("pad")
        if not self.per_token and hasattr(self.model, "score"):
            # A decoder classifies by its last token that is no padding, so no text may end with the padding.
            pad = min(set(range(len(read) + 1)) - {row[-1] for row in read})
            self.model.config.pad_token_id = self.text.pad_token_id = pad
        inputs: Json = {"input_ids": self.padded(read, pad)}
        inputs["attention_mask"] = self.padded([[1] * len(row) for row in read], 0)
        if self.reads_source:
            start = self.token("decoder_start", "bos", "pad")
            inputs["decoder_input_ids"] = self.padded([[start, *each["tokens"][1:]] for each in examples], pad)
        if (getattr(self.text, "type_vocab_size", 0) or 0) > 1:
            inputs["token_type_ids"] = self.padded([each["types"] for each in examples], 0)
        if getattr(self.text, "use_cache", False):
            inputs["use_cache"] = False
        if "cache" in examples[0]:
            cache = copy.deepcopy(examples[0]["cache"])
            cache.reorder_cache(torch.zeros(len(examples), dtype=torch.long, device=self.model.device))
            mask = functional.pad(inputs["attention_mask"], (examples[0]["cached"], 0), value=1)
            inputs.update(past_key_values=cache, attention_mask=mask, use_cache=True)
        return inputs

    def run(self, inputs: Json, asked: torch.Tensor, before_head: RowHook = lambda rows: rows) -> tuple[torch.Tensor, Any]:
        """The logits where `asked` is true, and all that the model returns. `before_head` is called only with `slices`."""
        torch.default_generator.manual_seed(0)  # what a model draws must not depend on earlier examples
        with ExitStack() as hooks:
            if self.slices:
                head = self.model.get_output_embeddings()
                hooks.enter_context(head.register_forward_pre_hook(lambda _, given: before_head(given[0][asked])[None]))
            output = self.model(**inputs)
        logits = output.logits.squeeze(0) if self.slices else output.logits[asked if self.per_token else asked[:, 0]]
        return logits.float(), output

    def logits(self, examples: list[Json], before_head: RowHook = lambda rows: rows) -> torch.Tensor:
        """One row for each target."""
        targets = self.padded([each["targets"] for each in examples], NO_TARGET)
        return self.run(self.inputs(examples), targets != NO_TARGET, before_head)[0]

    def vectors(self, examples: list[Json]) -> torch.Tensor:
        """What the last layer reads for each target. The layer returns that in place of its output, so the model picks the positions."""
        if self.last_layer is None:
            self.last_layer = self.find_last_layer(examples[:1])
        with self.last_layer.register_forward_hook(lambda _, given, output: given[0]):
            return self.logits(examples)

    def find_last_layer(self, examples: list[Json]) -> Any:
        called: list[Any] = []
        with ExitStack() as hooks:
            for module in self.model.modules():
                if isinstance(module, torch.nn.Linear):
                    hooks.enter_context(module.register_forward_hook(lambda layer, given, output: called.append(layer)))
            logits = self.logits(examples)
        last = called[-1]

        def from_vectors() -> torch.Tensor:
            with last.register_forward_hook(lambda _, given, output: given[0]):
                vectors = self.logits(examples)
            return torch.as_tensor(last(vectors)).float()

        if not agrees(from_vectors, logits):
            raise RefusedError("this model's logits are not those of its last layer, so its head cannot be fitted from sums: set local.head: trained")
        return last

    def targets(self, examples: list[Json]) -> torch.Tensor:
        wanted = [target for each in examples for target in each["targets"] if target != NO_TARGET]
        return torch.tensor(wanted, device=self.model.device)

    def loss(self, logits: torch.Tensor, examples: list[Json], class_weights: Sequence[float] = ()) -> torch.Tensor:
        """The sum over all targets."""
        if self.head not in ("regression", "multi-label"):
            weights = logits.new_tensor(class_weights) if class_weights else None
            return functional.cross_entropy(logits, self.targets(examples), weights, reduction="sum")
        values = logits.new_tensor([each["values"] for each in examples])
        if self.head == "regression":
            return functional.mse_loss(logits, values, reduction="sum")
        return functional.binary_cross_entropy_with_logits(logits, values) * len(examples)
