"""aggregate=, server_step= and on_updates= against the real command. PythonIT runs them."""

from __future__ import annotations

import functools
import os
import re
import tempfile
import threading
import unittest
from pathlib import Path
from typing import Any
from unittest import mock

import numpy as np
import torch
import tributary
from tributary._server import _Function
from tributary._server_state import ServerState

ROOT = Path(__file__).resolve().parents[4]
SIZES = {"a": 1, "b": 2, "c": 2, "d": 5}  # b and c send the same bytes
SITES = {name: {"train": np.zeros(size), "test": np.zeros(1)} for name, size in SIZES.items()}
WIDE = 70_000  # more than a tile
total = 0.0


class Shift:
    """A site moves every value by its number of examples."""

    def model(self) -> Any:
        model = torch.nn.Module()
        model.w = torch.nn.Parameter(torch.arange(WIDE).float())
        model.frozen = torch.nn.Parameter(torch.ones(2), requires_grad=False)
        model.register_buffer("seen", torch.zeros(()))
        model.last = torch.nn.ParameterDict({"v": torch.nn.Parameter(torch.zeros(2, 3))})
        return model

    def train(self, model: Any, data: Any, task: Any) -> float:
        for tensor in (model.w, model.seen, model.last["v"]):
            tensor.data += len(data)
        return len(data) / 4

    def evaluate(self, model: Any, data: Any) -> float:
        return 1


class Momentum:
    def __init__(self, decay: float = 0.5) -> None:
        self.decay, self.velocity = decay, 0

    def server_step(self, weights: Any, update: Any, context: tributary.Context) -> Any:
        self.velocity = self.decay * self.velocity + update
        if os.getenv("FAULT") == str(context.round):
            raise ValueError("planted")
        return weights + self.velocity


def largest(updates: list[tributary.Update]) -> tributary.Update:
    return max(updates, key=lambda update: update.examples)


def simulate(job: Any = None, **options: Any) -> Any:
    return tributary.simulate({"rounds": 3, **(job or {})}, SITES, Shift, quiet=True, **{"workers": 1, **options})


class Case(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)


class Simulated(Case):
    def test_the_guide_s_example_is_short_and_learns(self) -> None:
        code = re.findall(r"(?s)```python\n(.*?)```", (ROOT / "docs/how-to/paper.md").read_text())[1]
        self.assertLessEqual(len(code.splitlines()), 20)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(ROOT)
        names: dict[str, Any] = {}
        exec(code, names)  # noqa: S102 - the project's own page
        losses = names["run"].frame()["loss"]
        self.assertLess(losses[15], 0.9 * losses[0])
        self.assertEqual(len(names["seen"]), 4 * 15)

    def test_a_rule_gets_the_decoded_updates_of_the_sites_that_stayed(self) -> None:
        seen: list[list[tributary.Update]] = []
        job = {"update": {"encoding": "float16"}, "server": {"learning_rate": 0.5}}
        run = simulate(job, aggregate=largest, on_updates=seen.append, dropout=0.4, workers=2)
        updates = [update for each in seen for update in each]
        self.assertLess(len(updates), 12)
        folded = run.frame(updates=True).query("state == 'folded'")[["examples", "training_loss"]]
        self.assertEqual([((u.round, u.site), u.examples, u.loss) for u in updates], list(folded.itertuples()))
        for update in updates:
            self.assertEqual(list(update.arrays), ["w", "seen", "last.v"])
            np.testing.assert_array_equal(update.vector, np.full(WIDE + 7, SIZES[update.site]))
        np.testing.assert_array_equal(run.weights["last.v"], sum(largest(each).examples for each in seen) / 2)

    def test_a_failed_run_resumes_with_its_state_and_only_with_its_code(self) -> None:
        options = {"aggregate": largest, "out": self.folder, "workers": 1}
        told = r'(?s)server_step=Momentum failed in round 3.*raise ValueError\("planted"\)'
        with mock.patch.dict(os.environ, FAULT="3"), self.assertRaisesRegex(tributary.ServerError, told):
            simulate(server_step=Momentum(), **options)
        with self.assertRaisesRegex(tributary.Error, "of your functions differ"):
            simulate(server_step=Momentum(0.9), **options)
        weights = simulate(server_step=Momentum(), **options).weights
        np.testing.assert_array_equal(weights["w"], np.arange(WIDE) + 5 + 7.5 + 8.75)
        np.testing.assert_array_equal(weights["last.v"], 5 + 7.5 + 8.75)
        self.assertEqual((weights["seen"], weights["frozen"].tolist()), (15, [1, 1]))
        report = (self.folder / "report.html").read_text()
        self.assertIn("largest (code ", report)
        self.assertNotRegex(report, "weighted-mean|FedAvg")

    def test_a_step_gets_the_mean_of_secure_aggregation(self) -> None:
        job = {"rounds": 2, "privacy": {"masked": True}}
        run = simulate(job, server_step=Momentum(), masks=True)
        np.testing.assert_allclose(run.weights["last.v"], 3.4 * 2.5, atol=1e-3)


class Checked(unittest.TestCase):
    def test_a_wrong_result_is_named(self) -> None:
        context = tributary.Context(2, 3, {}, np.zeros(3, "f4"), {"w": (1, 2), "b": (1,)})
        for result, why in [
            (None, "is None"),
            (1.0, r"shape \(\) but must have \(3,\)"),
            (["1", "2", "3"], "give real numbers"),
            ([0, 0, np.nan], "b holds NaN"),
            ([1e300, 0, 0], "w holds NaN or infinity"),
            ({"w": [[1, 2]]}, "lacks b"),
            ({"w": [[1], [2]], "b": 0}, r"w has the shape \(2, 1\)"),
            ({"w": [[1, 2]], "b": 0, "c": 0}, "has c"),
        ]:
            with self.subTest(why), self.assertRaisesRegex(tributary.ServerError, "round 2: .*" + why):
                _Function("aggregate", lambda given: given).vector(0, context, result)
        self.assertEqual(context.vector({"b": 3, "w": torch.ones(1, 2, requires_grad=True)}).tolist(), [1, 1, 3])

    def test_what_cannot_be_called_is_refused_before_the_start(self) -> None:
        for wrong in ("adam", Momentum, largest):
            with self.assertRaisesRegex(tributary.Error, "server_step= is"):
                simulate(server_step=wrong)


def remembering() -> dict[str, Any]:
    """New functions that keep their state in every usual place."""
    global total
    total, count, random = 0.0, 0, np.random.default_rng(1)

    def add() -> float:
        global total
        total += 1
        return total

    def closure() -> float:
        nonlocal count
        count += 1
        return count + add() + random.random()

    def grow(items: list[int]) -> int:
        items.append(0)
        return len(items)

    class Adam:
        calls = 0

        def __init__(self) -> None:
            self.lock, self.w = threading.Lock(), torch.ones(1, requires_grad=True)
            self.optimizer = torch.optim.Adam([self.w], 0.3)

        def __call__(self) -> float:
            Adam.calls += 1
            self.w.grad = self.w.detach() * self.calls
            self.optimizer.step()
            return self.w.item()

    return {
        "closure": closure,
        "partial": functools.partial(grow, []),
        "default": lambda own=[]: grow(own),
        "object": Adam(),
    }


class Resumed(Case):
    def rounds(self, functions: dict[str, Any], *numbers: int) -> list[object]:
        state: dict[int, object] = {}
        kept = ServerState(functions, state, self.folder)
        for number in numbers:
            kept.resume(number)
            state[number] = [function() for function in functions.values()]
            kept.save(number)
        return [kept.fingerprint, state]

    def test_state_comes_back_from_wherever_it_was_kept_also_for_a_repeated_round(self) -> None:
        whole = self.rounds(remembering(), 1, 2, 3, 4, 5)
        self.rounds(remembering(), 1, 2, 3)
        self.rounds(remembering(), 3)
        self.assertEqual(self.rounds(remembering(), 4, 5), whole)

    def test_damaged_or_missing_state_is_refused(self) -> None:
        self.rounds(remembering(), 1)
        os.truncate(self.folder / "1.pickle", 50)
        for number in (2, 3):
            with self.assertRaisesRegex(tributary.ServerError, "cannot resume"):
                self.rounds(remembering(), number)

    def test_state_that_cannot_be_pickled_warns_and_does_not_resume(self) -> None:
        with self.assertWarnsRegex(UserWarning, "cannot resume"):
            self.rounds({"step": threading.Lock}, 1)
        with self.assertRaisesRegex(tributary.ServerError, "could not be pickled"):
            self.rounds({"step": threading.Lock}, 2)
