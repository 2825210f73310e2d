"""Seeds that a trainer sets at a real site. PythonIT runs these."""

import contextlib
import io
import random
import sys
import unittest
from random import seed as early_seed
from unittest import mock

import numpy as np
from tributary import _core


def served(task, order):
    """What the task returns when a site orders it as a training."""
    pipes = mock.Mock(train=lambda body: ("trained", task(body)))
    pipes.hear.side_effect = [("train", order), ("bye", {})]
    _core._Pipes.serve(pipes, "test")
    return pipes.say.call_args.args[1]


def seeded_noise(order):
    import torch

    early_seed(42)
    np.random.seed(seed=42)
    torch.manual_seed(42)
    return {random.random(), np.random.random(), torch.randn(1).item()}


class Seeds(unittest.TestCase):
    def test_a_stated_seed_gives_secret_noise_and_is_logged_once(self):
        self.assertNotIn("torch", sys.modules, "the first call must be the one that imports it")
        with contextlib.redirect_stderr(io.StringIO()) as log:
            first, same, other = (served(seeded_noise, {"secret": each * 64}) for each in "aab")
        public = served(seeded_noise, {})

        self.assertEqual(first, same)
        self.assertEqual(len(first | other | public), 9)
        self.assertIn(np.random.RandomState(42).random_sample(), public)
        self.assertEqual(log.getvalue().count("default_rng"), 1)

    def test_within_a_call_only_equal_seeds_give_equal_numbers(self):
        def shuffles(order):
            _core._seed_task(order, None)
            return [np.random.seed(seed) or tuple(np.random.permutation(30)) for seed in (1, 1, 2, None, None)]

        drawn = served(shuffles, {"secret": "a" * 64})

        self.assertEqual(drawn[0], drawn[1])
        self.assertEqual(len({*drawn, tuple(np.random.RandomState(1).permutation(30))}), 5)
