"""FedProx, SCAFFOLD, FedDyn and Ditto in a user's training loop.

All four add `mu * (w - start) + shift` to every gradient. The site computes mu and the shift, and keeps their state.
"""

from __future__ import annotations

import contextlib
import math
import warnings
from collections import Counter
from collections.abc import Iterator, Mapping
from typing import Any

import numpy as np

from . import _core
from ._optimizers import before_steps

_MU = "proximal-mu"


class Correction:
    """The correction of one call of `train`. `job` is the job as the trainer is to see it."""

    def __init__(self, pipes: Any, order: dict[str, Any], model: Any, start: dict[str, Any]) -> None:
        job, trained = pipes.job, [tensor for tensor in pipes.tensors if tensor["trainable"]]
        self._torch, self._rate = pipes.model.torch, order["learning-rate"]
        self._algorithm, self._mu = _core._correcting_algorithm(job), job["local"][_MU]
        self._fault = _core.Error if pipes.site else _core.Refused  # a real site tells the coordinator
        self._start = {tensor["name"]: start[tensor["name"]] for tensor in trained}
        self._shift = (
            _core._unflatten(np.fromfile(order["correction"], "<f4"), trained) if "correction" in order else {}
        )
        self._parameters = self._named(model) if self._torch else {}
        self._names = {id(parameter): name for name, parameter in self._parameters.items()}
        self._on_device: dict[tuple[str, Any], tuple[Any, Any]] = {}
        self._steps: Counter[str] = Counter()
        self._by_hand = False
        # A FedProx trainer may have the term in its loss already, so it must ask for ours.
        self._asked = getattr(pipes.model.trainer, "auto_proximal_term", None)
        self._automatic = bool(self._algorithm or self._asked)
        # A mu that is added here is not left for the trainer to add again.
        self.job = {**job, "local": {**job["local"], _MU: 0.0}} if self._automatic else job

    def _named(self, model: Any) -> dict[str, Any]:
        return {name: parameter for name, parameter in model.named_parameters() if name in self._start}

    def applied(self) -> contextlib.AbstractContextManager[None]:
        """Within it, PyTorch's optimizers add the correction by themselves."""
        if self._torch and self._automatic:
            return before_steps(self._torch, self._before_step, self._penalty)
        return contextlib.nullcontext()

    def by_hand(self, model: Any, gradients: Mapping[str, Any] | None) -> None:
        """See `Task.correct`."""
        self._by_hand = True
        if gradients is None:
            if not hasattr(model, "named_parameters"):
                raise self._fault(
                    "the model is no torch Module: call task.correct(model, gradients), with two dicts of arrays"
                )
            for name, parameter in self._named(model).items():
                self._add(name, parameter)
            return
        if (
            not isinstance(model, Mapping)
            or not isinstance(gradients, dict)
            or not gradients.keys() <= self._start.keys()
        ):
            raise self._fault(
                "task.correct(model, gradients) takes two dicts of arrays, by the names of the model's tensors"
            )
        for name in gradients:
            weights = np.asarray(model[name])
            term = self._mu * (_core._real(weights) - self._start[name]) + self._shift.get(name, 0)
            term = term[..., 0] + 1j * term[..., 1] if np.iscomplexobj(weights) else term
            gradients[name] += term.reshape(weights.shape)
            self._steps[name] += 1

    def _stepped(self, optimizer: Any) -> Iterator[tuple[str, Any, dict[str, Any]]]:
        for group in optimizer.param_groups:
            yield from (
                (self._names[id(p)], p, group) for p in group["params"] if id(p) in self._names and p.requires_grad
            )

    def _before_step(self, optimizer: Any) -> None:
        for name, parameter, group in self._stepped(optimizer):
            if self._algorithm == "scaffold":
                self._require_plain_sgd(optimizer, group)
            if not self._by_hand:
                scale = getattr(optimizer, "grad_scale", None)  # a fused optimizer undoes GradScaler's itself
                self._add(
                    name, parameter, (1 if scale is None else float(scale)) * (-1 if group.get("maximize") else 1)
                )

    def _require_plain_sgd(self, optimizer: Any, group: dict[str, Any]) -> None:
        """The control variate takes the update, divided by steps and rate, for the mean gradient."""
        if not isinstance(optimizer, self._torch.optim.SGD) or group["momentum"]:
            used = type(optimizer).__name__ + (" with momentum" if group.get("momentum") else "")
            raise self._fault(
                f"scaffold needs torch.optim.SGD without momentum, but train() uses {used}: change it, or take feddyn"
            )
        if not math.isclose(group["lr"], self._rate, rel_tol=1e-6):
            raise self._fault(
                f"scaffold needs the job's learning rate, {self._rate:g}, but train() steps with {float(group['lr']):g}: use task.learning_rate"
            )

    def _parts(self, name: str, parameter: Any) -> tuple[Any, Any]:
        """How far a parameter has moved, and its shift."""
        weights, key = _core._real(parameter.detach()), (name, parameter.device)
        if key not in self._on_device:
            start, shift = (
                self._torch.from_numpy(part[name]).to(weights.device).reshape(weights.shape) if part else 0
                for part in (self._start, self._shift)
            )
            self._on_device[key] = start, shift
        start, shift = self._on_device[key]
        return weights - start, shift

    def _add(self, name: str, parameter: Any, scale: float = 1) -> None:
        if not parameter.requires_grad:
            return
        if parameter.grad is None:  # this batch has not used it, but the term does
            parameter.grad = self._torch.zeros_like(parameter)
        elif parameter.grad.is_sparse:
            parameter.grad = parameter.grad.to_dense()
        moved, shift = self._parts(name, parameter)
        _core._real(parameter.grad.detach()).add_(moved.mul_(self._mu).add_(shift), alpha=scale)
        self._steps[name] += 1

    def _penalty(self, optimizer: Any) -> float:
        parts = (self._parts(name, parameter) for name, parameter, _ in self._stepped(optimizer))
        return sum(float(((self._mu / 2 * moved + shift) * moved).sum()) for moved, shift in parts)

    def metrics(self, new: dict[str, Any]) -> dict[str, int]:
        """Checks that no parameter was trained without the correction, and says so to the site."""
        if not (self._automatic or self._by_hand):
            if self._asked is None:
                warnings.warn(
                    "the job has proximal-mu, but Tributary has not added FedProx's term. Write auto_proximal_term = True "
                    "in your trainer's class to have it added, or False if train() adds it",
                    stacklevel=1,
                )
            return {}
        for name in self._parameters if self._torch else self._start:
            if not self._steps[name] and not np.array_equal(new[name].ravel(), self._start[name].ravel()):
                call = "task.correct(model)" if self._torch else "task.correct(model, gradients)"
                text = f"train() has changed {name} without the correction of {self._algorithm or 'FedProx'}: call {call} before each step"
                raise self._fault(text)
        if self._algorithm == "scaffold" and len(counts := set(self._steps.values())) > 1:
            raise self._fault(
                f"scaffold needs as many steps for every parameter, but train() took {min(counts)} to {max(counts)}"
            )
        return {"corrected-steps": max(self._steps.values(), default=0)} if self._algorithm else {}
