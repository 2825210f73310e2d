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


class SeedsOfDataFunctions(unittest.TestCase):
    def planned(self, data, secret):
        """What a data function returns in a site's plan, and whether the next training tells of a mixed seed."""
        found = []
        pipes = _core._Pipes(None, None, mock.Mock(buffers=set(), shapes={}), None)
        pipes.shares = lambda job, site: found.append(data()) or (np.zeros(2), np.zeros(2))
        order = {"job": {"local": {"steps": 1}}, "tensors": [], "secret": secret * 64}
        pipes.hear = mock.Mock(side_effect=[("plan", order), ("train", order), ("bye", {})])
        pipes.train, pipes.say = lambda body: ("trained", {"metrics": {}}), mock.Mock()
        with mock.patch.object(_core._seedings, "told", False), contextlib.redirect_stderr(io.StringIO()):
            pipes.serve("test")
        return found[-1], "mixed-seed" in pipes.say.call_args.args[1]["metrics"]

    def test_shuffles_are_those_of_the_seed_as_in_a_notebook(self):
        import pandas as pd
        import torch
        from sklearn.model_selection import train_test_split

        def splits():
            early_seed(42)
            np.random.seed(42)
            torch.manual_seed(42)
            rows = list(range(50))
            random.shuffle(rows)
            np.random.shuffle(rows)
            return [
                rows,
                random.sample(rows, 9),
                list(np.random.permutation(50)),
                list(np.random.choice(50, 9, replace=False)),
                train_test_split(rows),
                list(pd.Series(rows).sample(frac=0.5)),
                torch.utils.data.random_split(rows, [40, 10])[1].indices,
            ]

        originals = np.random.permutation, np.random.mtrand._rand, torch.randperm

        self.assertEqual(self.planned(splits, "a"), (splits(), False))
        self.assertEqual((np.random.permutation, np.random.mtrand._rand, torch.randperm), originals)

    def test_noise_after_a_seeded_shuffle_stays_secret_and_is_told_of(self):
        import scipy.stats
        import torch

        def noisy():
            uniform = seeded_noise(None)
            np.random.seed(42)
            rows = list(np.random.permutation(50))
            torch.randperm(5)
            noise = np.random.laplace(), scipy.stats.norm.rvs(), np.random.choice(2**40), torch.rand(1).item()
            return rows, {*uniform, *noise}

        (first, told), (same, _), (other, _) = (self.planned(noisy, secret) for secret in "aab")
        rows, public = noisy()

        self.assertEqual((first, first[0], other[0], told), (same, rows, rows, True))
        self.assertEqual(len(first[1] | other[1] | public), 21)
