"""Tests of examples/python/tributary.py against the real command. PythonIT runs each class."""

import argparse
import contextlib
import io
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path
from unittest import mock

import numpy as np

import tributary

ROOT = Path(__file__).resolve().parents[4]
X = np.random.default_rng(1).normal(size=(240, 3)).astype("f4")
Y = (X @ [1, -2, 3] > 0).astype(int)
PLAIN = {"max_share": "none", "max_norm_ratio": "none"}


class Line:
    def model(self):
        return {"w": np.random.normal(size=3), "b": 0.0}

    def train(self, model, data, task):
        if os.environ.get("FAULT") and (task.site, task.round) == ("site-02", 2):
            exec(os.environ["FAULT"])
        for x, y in task.batches():
            error = x @ model["w"] + model["b"] - y + np.random.normal(0, 0.01)
            model["w"] -= task.learning_rate * error @ x / len(y)
            model["b"] -= task.learning_rate * error.mean()

    def evaluate(self, model, data):
        x, y = data
        return {"loss": ((x @ model["w"] + model["b"] - y) ** 2).mean(), "ones": y.mean()}


def simulate(fault="", trainer=Line, **options):
    os.environ["FAULT"] = fault
    return tributary.simulate({"rounds": 3}, 4, trainer, **{"data": (X, Y), "quiet": True, **options})


def marked(mark):
    """Living processes that have this in their environment."""
    found = []
    for process in Path("/proc").glob("[0-9]*"):
        try:
            found += [int(process.name)] * (mark.encode() in (process / "environ").read_bytes())
        except OSError:
            pass
    return found


class Case(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)


class Quick(Case):
    def test_follow_calls_a_waiting_job_waiting(self):
        federation = mock.Mock(**{"_records.return_value": []})
        federation._ask.side_effect = [
            {"job": {"state": "running", "waitsForSites": True}, "status": {"reason": "waits for south"}},
            {"job": {"state": "running"}, "status": {}},
            {"job": {"state": "failed", "waitsForSites": True}, "status": {"reason": "too few sites"}},
        ]
        with mock.patch("time.sleep"), contextlib.redirect_stdout(io.StringIO()) as said:
            self.assertRaisesRegex(tributary.Error, "failed: too few", tributary.Federation.follow, federation, "j")
        self.assertEqual(said.getvalue(), "job j: waiting (waits for south)\njob j: running\n")

    def test_a_submission_whose_answer_is_lost_succeeds_unless_the_name_was_taken(self) -> None:
        lost, taken = tributary.Error("no answer"), tributary.Error("this state directory already has a job j, running")
        lost.__cause__ = TimeoutError()
        federation = tributary.Federation("http://127.0.0.1")
        with mock.patch("time.sleep"), mock.patch.object(federation, "_ask") as ask:
            ask.side_effect = [[], lost, taken, [{"job": "j"}], lost, taken]
            self.assertEqual(federation.submit({"name": "j"}), "j")
            self.assertRaisesRegex(tributary.Error, "already has", federation.submit, {"name": "j"})

    def test_the_one_file_says_what_needs_the_package(self):
        with self.assertRaisesRegex(tributary.Error, "aggregate= needs the installed package"):
            simulate(aggregate=max)
        with self.assertRaisesRegex(tributary.Error, "ditto needs the installed package"):
            tributary.simulate({"algorithm": {"name": "ditto"}}, 2, Line, data=(X, Y), quiet=True)

    def test_the_model_is_the_weighted_mean_by_hand(self):
        class Shift(Line):
            def model(self):
                return {"w": [1, 2, 3], "b": 0.5}

            def train(self, model, data, task):
                return {"w": model["w"] + data[0].mean(0), "b": model["b"] + task.round}

        cuts = {"Long Beach": slice(0, 10), "NA": slice(10, 40), "bern": slice(40, 240)}
        sites = {name: {"train": (X[cut], Y[cut]), "test": (X[cut], Y[cut])} for name, cut in cuts.items()}
        run = tributary.simulate({"rounds": 2, "aggregation": PLAIN}, sites, Shift, quiet=True)
        w = [1, 2, 3] + 2 * X.mean(0)
        np.testing.assert_allclose([*run.weights["w"], run.model["b"]], [*w, 3.5], rtol=1e-5)
        np.testing.assert_allclose(
            [run["loss"][2], run["ones"][2]], [((X @ w + 3.5 - Y) ** 2).mean(), Y.mean()], rtol=1e-5
        )
        self.assertEqual(
            {row["site"]: row["examples"] for row in run.by_site}, {"long-beach": 10, "na": 30, "bern": 200}
        )

    def test_a_failure_names_its_place_and_two_workers_go_on_to_the_bits_of_one(self):
        with self.assertRaises(tributary.TrainerError) as caught:
            simulate("1 / 0", workers=2, out=self.folder)
        self.assertEqual((caught.exception.site, caught.exception.round), ("site-02", 2))
        self.assertRegex(str(caught.exception), r'(?s)test_tributary.py", line \d+, in train.*ZeroDivisionError')
        again, whole = simulate(workers=2, out=self.folder), simulate(workers=1)
        self.assertEqual((again.digest, again.rounds), (whole.digest, whole.rounds))
        self.assertLess(whole["loss"][-1], whole["loss"][0] / 2)


class Hard(Case):
    def test_sites_have_the_noise_or_the_labels_of_their_partition(self):
        class Squares(Line):
            def evaluate(self, model, data):
                return {"loss": (data[0] ** 2).mean(), "ones": data[1].mean()}

            def train(self, model, data, task):
                model["b"] += 0.1

        job, data = {"rounds": 3, "evaluate": {"every": 2}}, (np.zeros((240, 300), "f4"), Y)
        run = tributary.simulate(job, 4, Squares, data=data, partition="noise:2")
        self.assertEqual([loss is None for loss in run["loss"]], [False, True, False, False])
        np.testing.assert_allclose([row["loss"] for row in run.by_site[-4:]], [0.5, 1, 1.5, 2], rtol=0.2)
        run = tributary.simulate(job, 2, Squares, data=data, partition="labels:1", quiet=True)
        self.assertEqual([row["ones"] for row in run.by_site[-2:]], [0, 1])

    def test_ctrl_c_and_a_kill_leave_no_process(self):
        # Python can leave a signal that comes just before a sleep unhandled until that sleep ends.
        hang = "print('hangs', flush=True)\nwhile True: time.sleep(0.05)"
        for workers, how in ((2, signal.SIGINT), (1, signal.SIGINT), (2, signal.SIGKILL)):
            script = (
                "from test_tributary import *\nsignal.signal(signal.SIGINT, signal.default_int_handler)\n"
                f"try: simulate({hang!r}, workers={workers}, out='{self.folder}/{workers}{how}')\n"
                "except KeyboardInterrupt: time.sleep(600)"  # as a notebook's kernel lives on
            )
            environment = {**os.environ, "TMPDIR": str(self.folder)}
            with subprocess.Popen([sys.executable, "-c", script], env=environment, stdout=subprocess.PIPE) as kernel:
                try:
                    self.assertEqual(kernel.stdout.readline(), b"hangs\n")
                    self.assertGreaterEqual(len(marked(str(self.folder))), 3)
                    kernel.send_signal(how)
                    deadline = time.monotonic() + 30
                    while marked(str(self.folder)) != [kernel.pid] * (how == signal.SIGINT):
                        self.assertLess(time.monotonic(), deadline)
                        time.sleep(0.05)
                finally:
                    kernel.kill()

    def test_the_temporary_directory_may_be_longer_than_a_sockets_path(self):
        (long := self.folder / ("scratch of a job " * 12 + "ü")).mkdir()
        self.addCleanup(setattr, tempfile, "tempdir", tempfile.tempdir)
        tempfile.tempdir = str(long)
        run = simulate(workers=2)
        self.assertLess(run["loss"][-1], run["loss"][0] / 2)
        self.assertEqual(list(long.iterdir()), [])

    def test_a_dead_worker_and_nan_name_site_and_round(self):
        for fault, words in (("os._exit(7)", "exit code 7"), ("model['b'] += np.nan", "holds NaN")):
            with self.assertRaisesRegex(tributary.TrainerError, f"(?s)site-02 failed in round 2.*{words}"):
                simulate(fault, workers=2)

    def test_out_never_mixes_two_studies(self):
        class Other(Line):
            def train(self, model, data, task):
                pass

        run = simulate(out=self.folder, partition="dirichlet:0.01", dropout=0.3)
        self.assertGreater(sum(run["dropped"]), 0)
        self.assertLessEqual({0, 1}, {row["ones"] for row in run.by_site})
        for change in ({"trainer": Other}, {"data": (X * 2, Y)}):
            with self.assertRaisesRegex(tributary.Error, "the trainer or the data differ"):
                simulate(out=self.folder, partition="dirichlet:0.01", dropout=0.3, **change)

    def test_a_changed_argument_is_another_study_and_a_large_loss_is_not_cut(self):
        arguments = argparse.Namespace(loss=5000.0)

        class Told(Line):
            def evaluate(self, model, data):
                return arguments.loss

        self.assertEqual(simulate(trainer=Told, out=self.folder)["loss"], [5000] * 4)
        arguments.loss = 1
        with self.assertRaisesRegex(tributary.Error, "the trainer or the data differ"):
            simulate(trainer=Told, out=self.folder)

    def test_a_model_of_tributary_needs_no_trainer(self):
        example = ROOT / "examples/patients"
        run = tributary.simulate(example / "job.yaml", 2, data=example / "north.csv", quiet=True)
        self.assertGreater(run["auc"][-1], 0.7)
        self.assertEqual(len(run.weights), 2)

    def test_the_wheel_finds_its_command_with_the_standard_library_alone(self):
        command = Path(os.environ["TRIBUTARY"])
        (wheel,) = command.parents[1].glob("python/*.whl")
        script = f"import sys; sys.path.append('{self.folder}'); import tributary; print(tributary._core._command())"
        subprocess.run(
            [sys.executable, "-m", "pip", "-q", "install", "--no-index", "--no-deps", "-t", self.folder, wheel],
            check=True,
        )
        self.assertEqual(
            subprocess.check_output([sys.executable, "-S", "-c", script], env={}, text=True).strip(), str(command)
        )


class Torch(Case):
    def test_the_trainer_of_the_document_learns(self):
        names = {}
        exec(re.findall(r"(?s)```python\n(.*?)```", (ROOT / "docs/how-to/python.md").read_text())[1], names)
        self.assertGreater(names["run"]["accuracy"][-1], 0.85)

    def test_dropout_batch_norm_and_frozen_layers_repeat_with_any_workers(self):
        import torch
        from torch import nn

        torch.manual_seed(0)  # how much can be learned depends on the frozen layer
        first = nn.Linear(3, 8).requires_grad_(False)

        class Net:
            def model(self):
                return nn.Sequential(first, nn.BatchNorm1d(8, momentum=None), nn.Dropout(), nn.Linear(8, 2))

            def train(self, model, data, task):
                optimizer = torch.optim.Adam(model.parameters(), task.learning_rate)
                for x, y in task.batches():
                    optimizer.zero_grad()
                    nn.functional.cross_entropy(model(x), y).backward()
                    optimizer.step()

            def evaluate(self, model, data):
                x, y = next(iter(torch.utils.data.DataLoader(data, len(data))))
                return nn.functional.cross_entropy(model(x), y)

        data = torch.utils.data.TensorDataset(torch.tensor(X), torch.tensor(Y))
        one, two = (simulate(trainer=Net, data=data, workers=n, out=self.folder / str(n)) for n in (1, 2))
        self.assertEqual(one.digest, two.digest)
        self.assertTrue(torch.equal(two.model[0].weight, first.weight))
        self.assertTrue(two.weights["1.running_mean"].any())
        self.assertLess(two["loss"][-1], two["loss"][0] / 2)


class Real(Case):
    def test_a_federation_trains_a_class_and_hands_its_model_over(self):
        def command(*words, **how):
            process = subprocess.Popen([os.environ["TRIBUTARY"], *words], cwd=self.folder, text=True, **how)
            self.addCleanup(process.communicate)
            self.addCleanup(process.kill)
            return process

        for words in ("init", "issue --site north", "issue --operator ada", "issue --auditor bob"):
            self.assertEqual(command("certs", *words.split()).wait(), 0)
        (self.folder / "c.yaml").write_text(
            "{home: c, tls: {directory: pki}, listen: {host: 127.0.0.1, port: 0}, admin: {port: 0}}"
        )
        with open(self.folder / "log", "w") as log:
            command("coordinator", "start", "--config=c.yaml", stdout=subprocess.PIPE, stderr=log).stdout.readline()
        port = re.search(r"listening on port (\d+)", (self.folder / "log").read_text())[1]
        (self.folder / "n.yaml").write_text(
            f"""{{coordinator: {{host: localhost, port: {port}}}, home: n, data: {ROOT}/examples/patients/north.csv,
            tls: {{certificate: pki/sites/north/site.pem, key: pki/sites/north/site-key.pem, ca: pki/ca.pem}},
            trainers: [{{program: {__file__}, kind: process, command: [{sys.executable}, {__file__}],
                         environment: {{PYTHONPATH: {Path(tributary.__file__).parent}}}, public-seed: true}}]}}"""
        )
        command("client", "start", "--config=n.yaml")
        ada, bob = (
            tributary.Federation(f"https://localhost:{port}", self.folder / "pki/people" / n) for n in ("ada", "bob")
        )
        job = {"name": "line", "rounds": 3, "round": {"cohort": 1}}
        self.assertLess(ada.follow(ada.submit({**job, "name": "drawn"}, Line))["loss"][-1], 0.2)
        first = tributary.save(Line, self.folder / "c/imported/line")
        real = ada.follow(ada.submit({**job, "model": {"initial_weights": first}}, Line))
        simulated = tributary.simulate(job, {"north": (X, Y)}, Line)
        self.assertEqual(real.digest, simulated.digest)
        np.testing.assert_allclose(real["loss"], simulated["loss"])
        np.testing.assert_array_equal(real.weights["w"], simulated.weights["w"])
        self.assertEqual(bob.results("line").rounds, real.rounds)
        with self.assertRaisesRegex(tributary.Error, "auditor may not.*403"):
            bob.results("line").weights
        ask = {"name": "ages", "objective": "statistics", "data": {"columns": ["age"]}, "round": {"cohort": 1}}
        answer = ada.follow(ada.submit(ask))
        ages = np.loadtxt(ROOT / "examples/patients/north.csv", delimiter=",", skiprows=1, usecols=1)
        self.assertEqual([(c["name"], c["count"], c["mean"]) for c in answer.statistics], [("age", 300, ages.mean())])
        self.assertEqual((answer["loss"], answer.by_site, real.statistics), ([None], [], []))


if __name__ == "__main__":
    tributary.serve(Line, (X, Y))
