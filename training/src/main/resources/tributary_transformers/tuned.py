"""A base model with PEFT's adapters, whose trained tensors are bound to a job's flat vector."""

import re
from typing import Any

import peft
import torch
import transformers

from . import Json, RefusedError, checkpoint, nf4, placement, token_rows


class Binding:
    """Some columns of a matrix in the flat vector are a parameter's first values, or are added to them."""

    def __init__(self, place: Json, parameter: torch.Tensor) -> None:
        self.place, self.parameter = place, parameter.requires_grad_(place["trained"])
        self.start = self.theirs(parameter).clone() if place["adds"] else None

    def ours(self, flat: torch.Tensor) -> torch.Tensor:
        place = self.place
        matrix = flat.as_strided((place["rows"], place["columns"]), (place["stride"], 1), place["offset"])
        return matrix.T if place["transposed"] else matrix

    def theirs(self, tensor: torch.Tensor) -> torch.Tensor:
        rows, columns = self.place["rows"], self.place["columns"]
        return tensor.detach().view(-1)[: rows * columns].view(columns if self.place["transposed"] else rows, -1)

    def assign(self, flat: torch.Tensor) -> None:
        self.theirs(self.parameter).copy_(self.ours(flat) if self.start is None else self.start + self.ours(flat))


def adapted_parameter(name: str) -> str:
    return name.replace(".lora_A", "").replace(".lora_B", "")


class Tuned:
    def __init__(self, order: Json, first_values: torch.Tensor, device: torch.device, mixed: bool) -> None:
        quantized = order["base"] == "nf4"
        if quantized:
            nf4.require(device)
        self.model, unfilled = checkpoint.load(order["source"])
        self.count, self.device = order["count"], device
        known = dict(self.model.named_parameters(remove_duplicate=False))
        for place in order["bindings"]:
            if adapted_parameter(place["name"]) not in known:  # this version of transformers has renamed it
                for pattern, replacement in order["renamed"]:
                    place["name"] = re.sub(pattern, replacement, place["name"])
        names = [place["name"] for place in order["bindings"]]
        tied = token_rows.HEAD not in names
        names = [name for name in names if name not in (token_rows.EMBEDDING, token_rows.HEAD)]
        for name in names:
            if adapted_parameter(name) not in known:
                raise RefusedError(
                    f"the job trains {name}, which transformers {transformers.__version__} does not have: "
                    "install the version with which the job was submitted"
                )
        checkpoint.require_filled(unfilled - {place["name"] for place in order["bindings"] if not place["adds"]})
        in_float32 = list(known) if order["base"] == "float32" else [name for name in names if name in known]
        del known  # it would keep each parameter that is replaced
        placement.place(self.model, device, in_float32, mixed=mixed, quantized=quantized)
        self.adapted = [name.removesuffix(".lora_A.weight") for name in names if ".lora_A." in name]
        self.adapter: Any = None
        if self.adapted:
            config = peft.LoraConfig(r=order["rank"], lora_alpha=order["alpha"], target_modules=self.adapted)
            self.adapter = peft.get_peft_model(self.model, config)
        self.model.eval().requires_grad_(False)
        known = {
            name.replace(".default.", ".").replace(".base_layer.", "."): parameter
            for name, parameter in self.model.named_parameters(remove_duplicate=False)
        }
        self.rows = token_rows.TokenRows(self.model, order["tokens"], tied=tied) if order.get("tokens") else None
        if self.rows:
            known.update(self.rows.changes)
        self.bindings = [Binding(place, known[place["name"]]) for place in order["bindings"]]
        self.trained = [binding for binding in self.bindings if binding.place["trained"]]
        first_values = first_values.to(device)
        for binding in self.bindings:
            binding.assign(first_values)

    def assign(self, flat: torch.Tensor) -> None:
        flat = flat.to(self.device)
        for binding in self.trained:
            binding.assign(flat)

    def add_gradient(self, scaled_loss: torch.Tensor, scale: float, flat: torch.Tensor, *inputs: torch.Tensor) -> tuple[torch.Tensor, ...]:
        """Returns the gradients of `inputs`, which are still scaled.

        Nothing is kept on the parameters, so no gradient reaches the next record's, even after an error.
        """
        gradients = torch.autograd.grad(scaled_loss, [*inputs, *(binding.parameter for binding in self.trained)], allow_unused=True)
        for binding, gradient in zip(self.trained, gradients[len(inputs) :], strict=True):
            if gradient is not None:
                binding.ours(flat).add_(binding.theirs(gradient.contiguous()), alpha=1 / scale)
        return gradients[: len(inputs)]
