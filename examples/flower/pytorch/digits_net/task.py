"""The network and its data."""

from __future__ import annotations

import torch
from flwr.app import ArrayRecord
from sklearn.datasets import load_digits
from torch import Tensor, nn

TEST_ROWS = 200  # the server's


def network(arrays: ArrayRecord | None = None) -> nn.Module:
    net = nn.Sequential(nn.Linear(64, 32), nn.BatchNorm1d(32), nn.Tanh(), nn.Linear(32, 10))
    if arrays:
        net.load_state_dict(arrays.to_torch_state_dict())
    return net


def digits() -> tuple[Tensor, Tensor]:
    x, y = load_digits(return_X_y=True)
    return torch.tensor(x / 16).float(), torch.tensor(y)


def partition(index: int, count: int, *, validation: bool) -> tuple[Tensor, Tensor]:
    """Later partitions are larger. Every fifth row is for validation."""
    x, y = digits()
    first, end = (TEST_ROWS + int((len(y) - TEST_ROWS) * (at / count) ** 1.3) for at in (index, index + 1))
    rows = [row for row in range(first, end) if (row % 5 == 0) == validation]
    return x[rows], y[rows]


def scores(net: nn.Module, x: Tensor, y: Tensor) -> tuple[float, float]:
    """Loss and accuracy."""
    with torch.no_grad():
        logits = net.eval()(x)
    return nn.functional.cross_entropy(logits, y).item(), (logits.argmax(1) == y).float().mean().item()
