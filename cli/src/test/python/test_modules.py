"""What tributary.py makes of hooks, masks, buffers and complex numbers. PythonIT runs it."""

import json
import unittest
from typing import Any
from unittest import mock

import numpy as np
import torch
import tributary
from torch import nn
from torch.nn.utils import prune

X = torch.tensor(np.random.default_rng(1).normal(size=(200, 4)), dtype=torch.float32)
Y = (X[:, 0] + X[:, 1] > 0).long()


class Network(nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.spectrum = nn.Parameter(torch.randn(3, 4, dtype=torch.cfloat) / 10)
        self.norm, self.out = nn.BatchNorm1d(4), nn.Linear(4, 2)
        self.register_buffer("causal", torch.full((4, 4), -torch.inf).triu(1))
        self.register_buffer("table", torch.arange(4.0))
        self.register_buffer("level", torch.zeros(()))

    def forward(self, rows: torch.Tensor) -> torch.Tensor:
        return self.out(self.norm((torch.fft.rfft(rows) @ self.spectrum).real @ self.causal.softmax(1)))


class Trainer:
    def model(self) -> Any:
        return Network()

    def train(self, model: Network, data: Any, task: tributary.Task) -> None:
        assert model.out.bias.requires_grad and not model.out._forward_hooks and not prune.is_pruned(model)
        optimizer = torch.optim.SGD(model.parameters(), task.learning_rate)
        for x, y in task.batches():
            optimizer.zero_grad()
            nn.functional.cross_entropy(model(x), y).backward()
            optimizer.step()
        model.level.fill_(2)
        model.out.register_forward_hook(lambda *ignored: 1 / 0)
        model.out.bias.requires_grad_(False)
        prune.identity(model.out, "weight")

    def evaluate(self, model: Network, data: Any) -> torch.Tensor:
        return nn.functional.cross_entropy(model(data[0]), data[1])


class Modules(unittest.TestCase):
    def test_a_module_with_all_of_them_learns_under_server_momentum(self) -> None:
        sites = [{"train": (X[a:b], Y[a:b]), "test": (X[150:], Y[150:])} for a, b in ((0, 65), (65, 150))]
        job = {"rounds": 8, "server": {"optimizer": "momentum"}, "aggregation": {"max_norm_ratio": "none"}}
        run = tributary.simulate(job, sites, Trainer, workers=1, quiet=True)
        torch.manual_seed(0)
        first = Network()
        moved = run.model.spectrum - first.spectrum
        self.assertGreater(min(moved.real.abs().max(), moved.imag.abs().max()), 0.01)
        self.assertTrue(torch.equal(run.model.causal, first.causal))
        self.assertEqual(run.model.level, 2)
        self.assertGreater(run.model.norm.running_var.min(), 0)
        self.assertLess(run["loss"][-1], run["loss"][0] / 2)

    def test_no_batch_has_one_row_and_no_row_or_step_is_lost(self) -> None:
        order = {"round": 1, "seed": 1, "learning-rate": 1}
        for count, size, sizes in ((65, 32, [32, 17, 16]), (34, 32, [32, 2]), (3, 2, [2, 2]), (2, 1, [1, 1])):
            job = {"local": {"batch-size": size}}
            batches = list(tributary.Task("a", job, order, np.arange(count), len(sizes), mock.Mock(), False).batches())
            self.assertEqual([len(batch) for batch in batches], sizes)
            self.assertEqual(set(np.concatenate(batches)), set(range(count)))

    def test_a_change_that_cannot_travel_is_an_error_that_names_the_tensor(self) -> None:
        model = tributary._Model(Trainer, 0)
        module = model.holding(model.arrays(model.first))
        module.causal[0, 0] = 1
        with self.assertRaisesRegex(tributary.Error, "changed causal.*not finite"):
            model.require_constant(module, model.shapes)

    def test_a_dict_keeps_imaginary_parts_and_masks(self) -> None:
        with mock.patch.object(Trainer, "model", lambda _: {"w": [1 + 2j], "b": 3j, "mask": [0, -np.inf]}):
            model = tributary._Model(Trainer, 0)
        held = model.holding({name: 2 * array for name, array in model.arrays(model.first).items()})
        self.assertEqual({n: a.tolist() for n, a in held.items()}, {"w": [2 + 4j], "b": 6j, "mask": [0, -np.inf]})

    def test_a_submitted_job_draws_no_constant_buffer_and_a_site_accepts_it(self) -> None:
        with mock.patch.object(tributary.Federation, "_ask") as ask:
            tributary.Federation("http://127.0.0.1").submit({"name": "a"}, Trainer)
        job = json.loads(ask.call_args.kwargs["body"])
        tensors = job["model"]["external"]["tensors"]
        self.assertEqual({t["name"] for t in tensors} & {"causal", "table", "level"}, {"level"})
        site = tributary._Pipes(None, None, tributary._Model(Trainer, 0), lambda *ignored: (X, X))
        self.assertEqual(site.plan({"job": job, "tensors": tensors})[0], "planned")
