"""Flower apps under Tributary, held against Flower's own strategies. PythonIT runs these."""

import contextlib
import importlib
import json
import logging
import os
import random
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import unittest
import warnings
from pathlib import Path
from typing import Any
from unittest import mock

import flower_counter
import flower_oracle
import numpy as np
import tributary.flower
from flwr.app import (
    ArrayRecord,
    ConfigRecord,
    Context,
    Message,
    MetricRecord,
    RecordDict,
)
from flwr.client import NumPyClient, mod
from flwr.clientapp import ClientApp
from flwr.server import strategy as legacy
from flwr.serverapp import ServerApp
from flwr.serverapp.strategy import FedAvg, Result
from numpy.testing import assert_allclose
from tributary.flower import Unsupported, _arrays, _job, _messages, trainer
from tributary.flower._generators import Generators
from tributary.flower._settings import Settings
from tributary.flower._simulation import respects_seeds
from tributary.flower._state import States

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[3]
GUIDE = re.findall(r"(?s)```(?:python|yaml)\n(.*?)```", (ROOT / "docs/how-to/from-flower.md").read_text("utf-8"))
CONFIG: dict[str, Any] = {"lr": 0.7, "raw_bytes": b"\0\xff"}

logging.getLogger("flwr").setLevel(logging.ERROR)


class Walker(NumPyClient):
    """Has no evaluation, and keeps a count in itself."""

    def __init__(self, partition_id: int) -> None:
        self.place, self.calls = partition_id, 0

    def get_parameters(self, config: Any) -> Any:
        return [np.full(2, float(index)) for index in range(12)]

    def fit(self, parameters: Any, config: Any) -> Any:
        self.calls += 1
        step = 1000 * self.place * self.calls + config.get("proximal_mu", 0)
        return [array + step for array in parameters], 1 + 9 * self.place, {"word": "text", "calls": self.calls}


def counter(size: int = 3, **more: Any) -> tributary.flower.Trainer:
    first = flower_counter.first(size)
    return trainer(flower_counter.app, initial_parameters=first, train_config=CONFIG, run_config={"shift": 1}, **more)


def counter_by_flower(size: int = 3) -> Result:
    nodes = flower_oracle.grid(flower_counter.app, 3, {"shift": 1})
    return FedAvg().start(nodes, flower_counter.first(size), 3, train_config=ConfigRecord(CONFIG))


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(contextlib.chdir(self.folder))

    def assert_close(self, ours: ArrayRecord, flowers: ArrayRecord, tolerance: float = 1e-6) -> None:
        self.assertEqual(list(ours), list(flowers))
        for key, array in ours.items():
            self.assertEqual(array.shape, flowers[key].shape)
            assert_allclose(array.numpy(), flowers[key].numpy(), rtol=1e-6, atol=tolerance, err_msg=key)


class Simulated(Case):
    def test_a_scikit_learn_client_gives_flowers_model_and_metrics(self) -> None:
        run = tributary.simulate({}, 3, trainer(ROOT / "examples/flower/scikit-learn"))
        client, server = (importlib.import_module(f"diabetes_line.{side}_app") for side in ("client", "server"))
        strategy = server.server_fn(Context(1, 1, {}, RecordDict(), {"num-server-rounds": 3})).strategy
        arrays, history = flower_oracle.legacy_run(flower_oracle.grid(client.app, 3, {"local-epochs": 5}), strategy, 3)
        self.assert_close(run.model, ArrayRecord(arrays), 1e-5)
        assert_allclose(run["loss"][1:], [loss for _, loss in history.losses_distributed], 1e-6)
        worst = [float(error) for _, error in history.metrics_distributed["worst_error"]]
        assert_allclose(run["worst_error"][1:], worst, 1e-6)

    def test_state_counts_each_task_once_when_a_masked_run_fails_and_resumes(self) -> None:
        Path("nan-2-1").touch()
        app, flowers = counter(node_config={"faults": "."}), counter_by_flower()
        sites: dict[str, Any] = {"zug": {}, "bern": {}, "graz": {}}
        with self.assertRaisesRegex(Unsupported, "^site bern failed in round 2: array größe holds NaN"):
            tributary.simulate({"rounds": 3}, sites, app, out="run", masks=True)
        run = tributary.simulate({"rounds": 3}, sites, app, out="run", masks=True)
        self.assert_close(run.model, flowers.arrays, 1e-5)
        for at in (1, 2, 3):
            assert_allclose(run["train_pair"][at], flowers.train_metrics_clientapp[at]["pair"])
            assert_allclose(run["loss"][at], flowers.evaluate_metrics_clientapp[at]["test_logloss"], 1e-5)

    def test_client_objects_keep_their_own_state_and_need_no_evaluation(self) -> None:
        app = trainer([Walker(0), Walker(1)], server=legacy.FedProx(proximal_mu=0.5))
        run = tributary.simulate({"rounds": 2}, trainer=app)
        self.assert_close(run.model, ArrayRecord([np.full(2, index + 1 + 3000 * 10 / 11) for index in range(12)]))
        self.assertEqual((run["loss"], run["train_calls"]), ([None] * 3, [None, 1, 2]))
        self.assertEqual(run.by_site[0]["train_word"], "text")


class Seeded(Case):
    """The oracle is a new generator with the app's seed."""

    def setUp(self) -> None:
        super().setUp()
        Path("app").mkdir()
        self.module = f"seeded_{self.folder.name}"
        shutil.copy(HERE / "flower_seeded.py", f"app/{self.module}.py")
        components = f'clientapp = "{self.module}:client"\nserverapp = "{self.module}:server"'
        Path("app/pyproject.toml").write_text(f"[tool.flwr.app.components]\n{components}")
        oracle = np.random.RandomState(0)
        oracle.random()
        self.order, self.draws = oracle.permutation(12).tolist(), oracle.random(8).tolist()

    def column(self, run: Any, name: str) -> list[Any]:
        return [row[f"train_{name}"] for row in run.by_site]

    def test_the_server_and_every_worker_draw_from_the_apps_seed_and_from_the_jobs_where_it_has_none(self) -> None:
        app = trainer("app", run_config={"own": True})
        one, two, other = (
            tributary.simulate({"seed": seed}, 4, app, workers=workers, quiet=True)
            for seed, workers in ((0, 1), (0, 2), (1, 1))
        )
        for run in (one, two, other):
            self.assertEqual(self.column(run, "order") + run["server_order"], [self.order] * 11)
            self.assertEqual(run["server_numpy"], self.draws[:3])
        self.assertCountEqual(self.column(one, "numpy"), self.draws)
        self.assertLessEqual(set(self.column(two, "numpy")), set(self.draws))
        self.assertEqual(self.column(one, "python"), self.column(two, "python"))
        self.assertEqual(len({*self.column(one, "python"), *self.column(other, "python")}), 16)

    def test_workers_draw_from_the_seed_of_a_module_that_the_caller_has_imported(self) -> None:
        self.enterContext(mock.patch.object(sys, "path", [str(self.folder / "app"), *sys.path]))
        module = importlib.import_module(self.module)
        app = trainer(module.client, server=module.Own(fraction_evaluate=0), initial_parameters=[np.zeros(1)])
        run = tributary.simulate({"rounds": 1}, 4, app, workers=2, quiet=True)
        self.assertEqual(self.column(run, "order"), [self.order] * 4)

    def test_the_seed_holds_with_the_coordinator_but_not_in_a_run_of_an_older_release(self) -> None:
        run = tributary.simulate({}, 4, trainer("app"), workers=1, out="run", quiet=True)
        self.assertEqual(self.column(run, "order") + run["server_order"], [self.order] * 11)
        self.assertCountEqual(self.column(run, "numpy"), self.draws)
        self.assertEqual(run["server_numpy"], self.draws[:3])
        self.assertTrue(respects_seeds("run"))
        Path("run/flower/own-seeds").unlink()
        self.assertFalse(respects_seeds("run"))
        older = Generators(respects_app=False)
        with older.watching():
            np.random.seed(0)
        with older.call(7):
            self.assertEqual(np.random.random(), np.random.RandomState(7).random())


class BeyondTheCoordinator(Case):
    def simulate(self, reason: str, *words: Any, **options: Any) -> Any:
        with self.assertWarnsRegex(UserWarning, f"cannot take this app.*{reason}"):
            return tributary.simulate(*words, workers=1, quiet=True, **options)

    def test_a_server_that_calls_start_for_each_round_gives_flowers_bits_and_starts_over_only_once(self) -> None:
        server, models = ServerApp(), []

        @server.main()
        def main(grid: Any, context: Context) -> None:
            arrays = flower_counter.first()
            while arrays["steps"].numpy() < 8:
                with contextlib.suppress(Exception):
                    arrays = FedAvg().start(grid, arrays, 1, train_config=ConfigRecord(CONFIG)).arrays
            models.append(arrays)

        random.seed(0)
        server(flower_oracle.grid(flower_counter.app, 3, {"shift": 1}), Context(1, 1, {}, RecordDict(), {}))
        app = trainer(flower_counter.app, server=server, run_config={"shift": 1})
        run = self.simulate("more than once", {}, 3, app, out="run")
        self.assertEqual((run["updates"], run.model["größe"].data), ([0, 3, 3, 3], models[0]["größe"].data))
        self.assertEqual(sorted(map(str, Path("run").rglob("report.html"))), ["run/first-attempt/report.html"])
        with warnings.catch_warnings(action="error", category=UserWarning):
            self.assertEqual(tributary.simulate({}, 3, app, workers=1, quiet=True, out="run").digest, run.digest)

    def test_sites_may_send_back_only_some_arrays(self) -> None:
        class Body(Walker):
            def fit(self, parameters: Any, config: Any) -> Any:
                return super().fit(parameters[:2], config)

        run = self.simulate("got 12 arrays but returned 2", {"rounds": 2}, 2, trainer(Body))
        self.assert_close(run.model, ArrayRecord([np.full(2, index + 2000 * 10 / 11) for index in range(2)]))

    def test_a_first_model_that_no_job_can_hold_runs_unless_the_job_needs_the_coordinator(self) -> None:
        client, mask = ClientApp(), np.array([0, -np.inf])
        content = RecordDict({"arrays": ArrayRecord([mask]), "metrics": MetricRecord({"num-examples": 1})})
        client.train()(lambda message, context: Message(content, reply_to=message))
        for reason, first in (("empty", []), ("infinity", [mask]), ("8 dimensions", [np.ones([1] * 9)])):
            app = trainer(client, initial_parameters=first)
            self.assertEqual(self.simulate(reason, {"rounds": 1}, 1, app).model["0"].numpy().tolist(), [0, -np.inf])
            with self.assertRaisesRegex(Unsupported, f"{reason}.*Without privacy.masked, masks="):
                tributary.simulate({}, 3, app, masks=True)


class Parts(Case):
    def train(self, app: Any) -> Any:
        arrays = {"0": np.zeros(2)}
        settings = Settings(_arrays.slots_of(arrays), {}, {}, {}, "arrays", "config", "num-examples", None)
        context = Context(1, 1, {"partition-id": 2}, RecordDict(), {})
        reply: Any = _messages.ask(trainer(app)._code, context, settings, "train", 1, arrays, {})
        return _arrays.to_tensors(settings.slots, reply.arrays)["0"].tolist(), reply.examples

    def test_every_form_of_a_client_trains_and_knows_its_file(self) -> None:
        def by_context(context: Any) -> Any:
            return Walker(context.node_config["partition-id"])

        def by_cid(cid: Any) -> Any:
            return Walker(int(cid)).to_client()

        apps = [ClientApp(by_context, [mod.message_size_mod]), ClientApp(by_cid), "test_flower:Walker"]
        for form in [Walker, Walker(2), Walker(2).to_client(), by_context, by_cid, *apps]:
            with self.subTest(form):
                self.assertEqual(self.train(form), ([2000, 2000], 19))
                self.assertEqual(trainer(form).program, Path(__file__))

    def test_replies_that_cannot_be_averaged_are_refused_by_name(self) -> None:
        content = RecordDict()
        app = ClientApp()
        app.train()(lambda message, context: Message(content, reply_to=message))
        wrong: dict[str, Any] = {
            "ConfigRecord 'notes'": {"notes": ConfigRecord({"a": "b"})},
            "ArrayRecord 'variates'": {"variates": ArrayRecord([np.ones(2)])},
            "no MetricRecord with 'num-examples'": {"metrics": MetricRecord({"n": 1})},
            "num-examples is 0.5": {"metrics": MetricRecord({"num-examples": 0.5})},
            "adds or lacks: 1": {"arrays": ArrayRecord([np.ones(2), np.ones(2)])},
            "shapes cannot change": {"arrays": ArrayRecord([np.ones(3)])},
            "complex128": {"arrays": ArrayRecord([np.ones(2, complex)])},
            "integers beyond": {"arrays": ArrayRecord([np.full(2, 2**24 + 1)])},
        }
        for name, records in wrong.items():
            good = {"arrays": ArrayRecord([np.ones(2)]), "metrics": MetricRecord({"num-examples": 1})}
            content = RecordDict(good | records)
            self.assertRaisesRegex(Unsupported, name, self.train, app)

    def test_handlers_and_mods_that_need_flowers_server_are_refused_by_name(self) -> None:
        app = ClientApp()
        for register in (app.train(), app.query(), app.train("tune")):
            register(flower_counter.train)
        self.assertRaisesRegex(Unsupported, "query, train.tune", tributary.serve, trainer(app))
        self.assertIsNone(trainer(app, unused=["query", "train.tune"])._code.obstacle)
        for one in (mod.secagg_mod, mod.secaggplus_mod, mod.fixedclipping_mod, mod.adaptiveclipping_mod):
            app = ClientApp()
            app.train(mods=[flower_counter.doubling, one])(flower_counter.train)
            for form in (app, ClientApp(lambda context: Walker(0).to_client(), [one])):
                self.assertRaisesRegex(Unsupported, one.__name__, tributary.serve, trainer(form))

    def test_job_keys_that_would_be_ignored_are_refused_by_name(self) -> None:
        jobs = {
            "local.learning-rate": {"local": {"learning_rate": 0.1}},
            "data.held-out-share": {"data": {"held_out_share": 0.2}},
            "DP-SGD": {"privacy": {"protect": "record"}},
            "scaffold": {"algorithm": {"name": "scaffold"}},
        }
        for name, job in jobs.items():
            self.assertRaisesRegex(Unsupported, name, tributary.simulate, job, 2, trainer(Walker))
        self.assertRaisesRegex(Unsupported, "partition=", tributary.simulate, {}, 2, trainer(Walker), partition="iid")
        self.assertRaisesRegex(tributary.Error, "needs tributary.flower.trainer", tributary.simulate, {}, 2, Walker)

    def test_a_job_file_keeps_its_words_and_numbers(self) -> None:
        Path("job.yaml").write_text("name: '007'\nevaluate: {on: held-out}\nupdate: {max-abs: 1e3}")
        expected = {"name": "007", "evaluate": {"on": "held-out"}, "update": {"max-abs": 1000}}
        self.assertEqual(_job.read("job.yaml"), expected)

    def test_apps_with_one_package_name_are_told_apart(self) -> None:
        for name in ("a", "b"):
            shutil.copytree(ROOT / "examples/flower/scikit-learn", name)
            self.assertEqual(trainer(name).program, Path(name, "diabetes_line/client_app.py").resolve())

    def test_state_that_is_gone_or_damaged_is_not_taken_for_empty(self) -> None:
        states = States(self.folder)
        for task in range(1, 7):
            states.keep(task, RecordDict({"own": MetricRecord({"task": task})}))
        self.assertEqual(states.rewind_to(5)["own"]["task"], 4)
        self.assertRaisesRegex(Unsupported, "gone back", states.rewind_to, 3)
        Path("4-3.state").write_bytes(b"")
        self.assertRaisesRegex(Unsupported, "damaged", states.rewind_to, 5)
        self.assertFalse(states.rewind_to(0))


class Deployed(Case):
    def command(self, *words: str, **how: Any) -> Any:
        process = subprocess.Popen([os.environ["TRIBUTARY"], *words], text=True, **how)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def run_sites(self, coordinators_log: Any) -> None:
        """Kills and restarts them when an attempt has failed."""
        words = ["client", "start", *(f"--config=s{place}.yaml" for place in range(3))]
        with open("sites.log", "a") as log, coordinators_log:
            sites = self.command(*words, stderr=log)
            for line in coordinators_log:
                if "aborted -> waiting" in line:
                    sites.kill()
                    sites.wait()
                    sites = self.command(*words, stderr=log)

    def start_federation(self) -> str:
        for line in ("init", "issue --operator ada", *(f"issue --site s{place}" for place in range(3))):
            self.assertEqual(self.command("certs", *line.split(), stdout=subprocess.DEVNULL).wait(), 0)
        Path("ada").symlink_to("pki/people/ada")
        Path("c.yaml").write_text(
            "{home: c, tls: {directory: pki}, listen: {host: 127.0.0.1, port: 0}, admin: {port: 0}}"
        )
        log = self.command("coordinator", "start", "--config=c.yaml", stderr=subprocess.PIPE).stderr
        port = next(int(found[1]) for line in log if (found := re.search(r"listening on port (\d+)", line)))
        environment = {key: value for key, value in os.environ.items() if key.startswith("FLWR_")}
        environment["PYTHONPATH"] = os.pathsep.join([str(ROOT / "python"), str(HERE)])
        for place in range(3):
            words = ["-m", "tributary.flower", "flower_counter:app", f"--node-config=partition-id={place} faults='.'"]
            process = {"kind": "process", "command": [sys.executable, *words], "environment": environment}
            own = f"pki/sites/s{place}"
            site = {
                "coordinator": {"host": "localhost", "port": port},
                "home": f"s{place}",
                "tls": {"certificate": f"{own}/site.pem", "key": f"{own}/site-key.pem", "ca": "pki/ca.pem"},
                "trainers": [{"program": flower_counter.__file__, **process}],
            }
            Path(f"s{place}.yaml").write_text(json.dumps(site))
        threading.Thread(target=self.run_sites, args=[log], daemon=True).start()
        return f"https://localhost:{port}"

    def test_the_guides_masked_job_gives_flowers_model_through_a_failed_attempt_and_a_kill(self) -> None:
        size = 140_000  # more than one piece of an upload
        Path("nan-2-0").touch()
        server = ServerApp()

        @server.main()
        def main(grid: Any, context: Context) -> None:
            FedAvg().start(grid, flower_counter.first(size), 3, train_config=ConfigRecord(CONFIG))

        app = trainer(flower_counter.app, server=server, run_config={"shift": 1})
        names: dict[str, Any] = {"tributary": tributary, "app": app}
        with self.assertWarnsRegex(UserWarning, "code after start"):
            exec(GUIDE[2].replace("https://fed.example.org:7443", self.start_federation()), names)  # noqa: S102
        run, flowers = names["run"], counter_by_flower(size)
        self.assert_close(names["arrays"], flowers.arrays, 1e-5)
        assert_allclose(run["loss"][3], flowers.evaluate_metrics_clientapp[3]["test_logloss"], 1e-5)
        self.assertIn("holds NaN", json.dumps(run.records))
        self.assertEqual([site["weight"] for site in run.records[-1]["sites"]], [103, 303, 903])
        unmasked = re.findall(r"/r(\d)\S+ as a member: recorded a set of 3 updates", Path("sites.log").read_text())
        self.assertEqual(set(unmasked), {"1", "2", "3"})


class WithTorch(Case):
    """These run last, by their name: once this process has imported PyTorch, every new worker imports it too."""

    def test_the_guides_pytorch_app_gives_flowers_model(self) -> None:
        import torch

        shutil.copytree(ROOT / "examples/flower/pytorch", "pytorch")
        names: dict[str, Any] = {}
        exec(GUIDE[0], names)  # noqa: S102
        run = names["run"]
        self.assert_close(run.model, ArrayRecord(torch.load("digits.pt")), 0)
        client, server = (importlib.import_module(f"digits_net.{side}_app") for side in ("client", "server"))
        config: dict[str, Any] = {"num-server-rounds": 3, "batch-size": 32, "lr": 0.2}
        server.app(flower_oracle.grid(client.app, 3, config), Context(1, 1, {}, RecordDict(), config))
        self.assert_close(run.model, ArrayRecord(torch.load("digits.pt")))
        self.assertEqual(run["server_accuracy"][3], server.on_test_set(3, run.model)["accuracy"])
        self.assertLess(run["server_accuracy"][0], 0.3)
        self.assertGreater(run["accuracy"][3], 0.8)

    def test_batch_norm_is_found_among_arrays_without_names(self) -> None:
        from torch import nn

        net = nn.Sequential(nn.Linear(3, 3), nn.BatchNorm1d(3), nn.LayerNorm(3), nn.BatchNorm1d(3, affine=False))
        state, expected = net.state_dict(), dict(net.named_buffers())
        found = _arrays.buffers(_arrays.slots_of(_arrays.read(list(state.values()))))
        self.assertEqual(found, {str(at) for at, name in enumerate(state) if name in expected})

    def test_a_seed_that_a_client_sets_once_holds_in_its_later_calls(self) -> None:
        import torch

        class Seeding(Walker):
            def fit(self, parameters: Any, config: Any) -> Any:
                if not self.calls:
                    torch.manual_seed(5)
                    random.seed(5)
                return *super().fit(parameters, config)[:2], {"torch": torch.rand(1).item(), "python": random.random()}

        strategy = legacy.FedMedian(min_fit_clients=1, min_available_clients=1, fraction_evaluate=0)
        run = tributary.simulate({"rounds": 3}, 1, trainer(Seeding(0), server=strategy), quiet=True)
        torchs, pythons = torch.Generator().manual_seed(5), random.Random(5)
        self.assertEqual(run["train_torch"][1:], [torch.rand(1, generator=torchs).item() for _ in range(3)])
        self.assertEqual(run["train_python"][1:], [pythons.random() for _ in range(3)])
