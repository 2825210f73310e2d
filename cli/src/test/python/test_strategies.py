"""An app's own server side, held against Flower's."""

from __future__ import annotations

import contextlib
import importlib
import io
import logging
import os
import random
import re
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any
from unittest import mock

import flower_baselines as apps
import flower_oracle
import numpy as np
import tributary.flower
from flower_baselines import LEFT, ROUNDS, SITES
from flwr.app import Context, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp
from flwr.server import ServerAppComponents
from flwr.server import strategy as legacy
from flwr.serverapp import ServerApp
from flwr.serverapp import strategy as current
from numpy.testing import assert_allclose, assert_array_equal
from tributary.flower import Unsupported, _versions, trainer
from tributary.flower._settings import Settings

logging.getLogger("flwr").setLevel(logging.ERROR)

CACHING_APP = {
    "pyproject.toml": '[tool.flwr.app.components]\nserverapp = "caching.server:app"\nclientapp = "caching.client:app"\n'
    "[tool.flwr.app.config]\nshift = 0.0\n",
    "caching/__init__.py": "",
    "caching/task.py": """
cached = None
def data(shift):
    global cached
    if cached is None:
        cached = shift
    return cached
""",
    "caching/client.py": """
import numpy as np
from flwr.app import ArrayRecord, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp
from . import task
app = ClientApp()
@app.train()
def train(message, context):
    arrays = ArrayRecord([np.array([task.data(context.run_config["shift"]), context.run_id % 1000003])])
    return Message(RecordDict({"arrays": arrays, "m": MetricRecord({"num-examples": 1})}), reply_to=message)
""",
    "caching/server.py": """
import numpy as np
from flwr.app import ArrayRecord
from flwr.serverapp import ServerApp
from flwr.serverapp.strategy import FedMedian
from . import task
app = ServerApp()
@app.main()
def main(grid, context):
    FedMedian().start(grid, ArrayRecord([np.array([task.data(context.run_config["shift"]), 0])]), 1)
""",
}

plain = ClientApp()
plain.train()(apps.train)
plain.evaluate()(apps.evaluate)


def by_flower(client: ClientApp, server: Any) -> dict[str, Any]:
    random.seed(0)
    server(flower_oracle.grid(client, SITES, {}), Context(1, 1, {}, RecordDict(), {}))
    return dict(LEFT)


def simulate(app: Any, job: Any = None, **options: Any) -> Any:
    return tributary.simulate(job or {}, SITES, app, **{"quiet": True, "workers": 1, **options})


def with_messages(strategy: Any, client: ClientApp = plain, **more: Any) -> Any:
    return trainer(client, server=strategy, initial_parameters={"w": np.zeros(3)}, **more)


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.enterContext(contextlib.chdir(self.enterContext(tempfile.TemporaryDirectory())))


class Own(Case):
    def test_scaffold_with_a_query_gives_flowers_bits_and_scores_in_workers(self) -> None:
        flowers, seen = by_flower(apps.messages, apps.scaffold)["result"], []
        run = simulate(trainer(apps.messages, server=apps.scaffold), workers=2, on_round=seen.append)
        assert_array_equal(run.model["w"].numpy(), flowers.arrays["w"].numpy())
        self.assertEqual(run["server_loss"], [each["loss"] for each in flowers.evaluate_metrics_serverapp.values()])
        assert_allclose(run["loss"][1:], [each["eval_loss"] for each in flowers.evaluate_metrics_clientapp.values()])
        self.assertEqual((run["updates"], seen), ([0] + [4] * ROUNDS, run.rounds))

    def test_legacy_strategies_with_their_own_server_give_flowers_model_and_history(self) -> None:
        for kind, options in ((apps.DropsStragglers, {"fraction_fit": 0.8}), (apps.PowerOfChoice, {})):
            with self.subTest(kind):
                flowers = by_flower(apps.clients, apps.legacy_app(kind, **options))
                app = trainer(apps.clients, server=apps.legacy_app(kind, **options))
                run, history = simulate(app, workers=2), flowers["history"]
                assert_allclose(run.model["0"].numpy(), flowers["arrays"][0], 1e-12)
                assert_allclose(run["server_loss"], [loss for _, loss in history.losses_centralized], 1e-12)
                assert_allclose(run["loss"][1:], [loss for _, loss in history.losses_distributed], 1e-6)
                assert_array_equal(simulate(app).model["0"].numpy(), run.model["0"].numpy())

    def test_built_in_strategies_run_as_they_are_and_start_anew_in_a_second_run(self) -> None:
        makers = [current.FedAdam, current.FedYogi, current.FedMedian, lambda: current.Krum(num_malicious_nodes=1)]
        for make in [*makers, lambda: current.FedAvgM(server_momentum=0.5, fraction_train=0.5)]:
            with self.subTest(make):
                random.seed(0)
                flowers = make().start(flower_oracle.grid(plain, SITES, {}), apps.one(np.zeros(3)), 3).arrays
                app = with_messages(make())
                for _ in range(2):
                    assert_array_equal(simulate(app, {"rounds": 3}).model["w"].numpy(), flowers["w"].numpy())
        for kind in (legacy.FedAdam, legacy.Krum):
            with self.subTest(kind):
                flowers = by_flower(apps.clients, apps.legacy_app(kind))["arrays"]
                run = simulate(trainer(apps.clients, server=kind(**apps.legacy_options())), {"rounds": ROUNDS})
                assert_allclose(run.model["0"].numpy(), flowers[0], 1e-9)

    def test_a_strategy_hears_of_sites_that_drop_out_and_the_caller_can_add_to_its_config(self) -> None:
        app = with_messages(current.FedMedian(), train_config=lambda at: {"lr": 0.0})
        run = simulate(app, dropout=0.4, out="run")
        self.assertEqual([row["updates"] + row["dropped"] for row in run.rounds[1:]], [SITES] * 10)
        self.assertTrue(14 < sum(run["dropped"]) < 42)
        assert_array_equal(np.load("run/model.npz")["w"], np.zeros(3))
        self.assertRaisesRegex(tributary.Error, "differs in dropout", simulate, app, out="run")

    def test_what_only_a_coordinator_does_is_refused_by_name(self) -> None:
        app = with_messages(current.FedAdam())
        self.assertRaisesRegex(Unsupported, "FedAdam.*privacy.masked", simulate, app, masks=True)
        self.assertRaisesRegex(Unsupported, "keep", simulate, app, {"keep": "best"})
        self.assertRaisesRegex(Unsupported, "aggregate=", simulate, app, aggregate=max)

    def test_a_deployed_job_refuses_own_server_code_by_name(self) -> None:
        federation, job = tributary.Federation("http://127.0.0.1"), {"name": "a", "round": {"cohort": SITES}}
        refused = {
            "FedAdam": with_messages(current.FedAdam()),
            "Scaffold with its own aggregate_train, configure_train": with_messages(apps.Scaffold()),
            "grid.send_and_receive": trainer(plain, server=apps.scaffold),
            "Saves": trainer(apps.clients, server=apps.legacy_app(legacy.FedAvg)),
            "handles query": trainer(apps.messages),
        }
        with mock.patch.object(tributary.Federation, "_ask", side_effect=AssertionError):
            for name, app in refused.items():
                self.assertRaisesRegex(Unsupported, name, federation.submit, job, app)

    def test_a_failure_ends_the_run_and_no_strategy_waits_for_ever(self) -> None:
        def client_fn(context: Context) -> Any:
            return apps.client_fn(context) if context.node_config["partition-id"] != 2 else 1 / 0

        with self.assertRaisesRegex(tributary.TrainerError, "(?s)site-03 failed in round 1.*ZeroDivisionError"):
            simulate(trainer(ClientApp(client_fn), server=apps.legacy_app(legacy.FedAvg)), workers=2)
        for app in (
            with_messages(current.FedAdam(min_available_nodes=8)),
            trainer(apps.clients, server=apps.legacy_app(legacy.FedAvg, min_available_clients=8)),
        ):
            self.assertRaisesRegex(tributary.Error, "more sites than the 7", simulate, app)

    def test_each_run_has_its_own_data_and_id_also_if_the_caller_has_imported_the_app(self) -> None:
        for name, text in CACHING_APP.items():
            Path("app", name).parent.mkdir(parents=True, exist_ok=True)
            Path("app", name).write_text(text)
        found = []
        for shift, workers in ((1.0, 1), (2.0, 1), (3.0, 2), (4.0, 1), (5.0, 1), (6.0, 2)):
            if shift == 4:
                for name in [name for name in sys.modules if name.startswith("caching")]:
                    del sys.modules[name]
                importlib.import_module("caching.task")
            found.append(simulate(trainer("app", run_config={"shift": shift}), workers=workers).model["0"].numpy())
        self.assertEqual([mean for mean, _ in found], [1, 2, 3, 4, 5, 6])
        self.assertEqual(len({run_id for _, run_id in found}), 6)

    def test_a_worker_that_dies_while_it_receives_ends_the_run(self) -> None:
        client = ClientApp()

        @client.train()
        def train(message: Any, context: Any) -> Any:
            from multiprocessing.connection import Connection

            if not Path("doomed").exists():
                with contextlib.suppress(FileExistsError), open("doomed", "x"):  # only one worker
                    mock.patch.object(Connection, "recv_bytes", lambda _: os._exit(9)).start()
            return Message(RecordDict({**message.content, "m": MetricRecord({"num-examples": 1})}), reply_to=message)

        app = trainer(client, server=current.FedMedian(), initial_parameters=[np.zeros(1 << 19)])  # fills a socket
        self.assertRaisesRegex(tributary.TrainerError, "exit code 9", simulate, app, workers=2)

    def test_only_live_settings_have_the_second_format(self) -> None:
        for live, name in ((False, "flower/1"), (True, "flower/2")):
            settings = Settings([], {}, {}, None, "arrays", "config", "num-examples", None, live)
            self.assertIn(name, settings.text())
            self.assertEqual(Settings.of({"model": {"external": {"settings": settings.text()}}}), settings)

    def test_a_strategy_keeps_its_results_until_it_runs_again(self) -> None:
        class Noting(current.FedMedian):
            def __init__(self) -> None:
                super().__init__()
                self.history: list[int] = []
                self.options = {"step": 1}

            def aggregate_train(self, server_round: int, replies: Any) -> Any:
                self.history.append(server_round * self.options["step"])
                return super().aggregate_train(server_round, replies)

        first, second = Noting(), Noting()
        for strategy in (first, second):
            simulate(with_messages(strategy), {"rounds": 2})
        second.options["step"] = 10
        simulate(with_messages(second), {"rounds": 2})
        self.assertEqual((first.history, second.history), ([1, 2], [10, 20]))

    def test_a_strategy_that_an_app_holds_starts_anew(self) -> None:
        old, new, with_main = legacy.FedAdam(**apps.legacy_options()), current.FedAdam(), ServerApp()
        with_main.main()(lambda grid, context: new.start(grid, apps.one(np.zeros(3))))
        for app in (
            trainer(apps.clients, server=ServerApp(strategy=old)),
            trainer(apps.clients, server=lambda context: ServerAppComponents(strategy=old)),
            trainer(plain, server=with_main),
        ):
            first, second = (simulate(app, {"rounds": 2}).model.to_numpy_ndarrays() for _ in range(2))
            assert_array_equal(first, second)

    def test_what_only_the_server_fills_is_no_cache(self) -> None:
        module = """
import flower_baselines as apps
from flwr.clientapp import ClientApp
RESULTS, HIDDEN, app = {}, {}, ClientApp()
@app.train()
def train(message, context):
    globals()["HIDDEN"][context.run_id] = 1
    return apps.train(message, context)
"""
        Path("noting.py").write_text(module)
        self.enterContext(mock.patch.object(sys, "path", [os.getcwd(), *sys.path]))
        noting, server = importlib.import_module("noting"), ServerApp()

        @server.main()
        def main(grid: Any, context: Any) -> None:
            def note(server_round: int, arrays: Any) -> None:
                noting.RESULTS[context.run_id] = server_round

            current.FedMedian(fraction_evaluate=0).start(grid, apps.one(np.zeros(3)), 1, evaluate_fn=note)

        for _ in range(2):
            simulate(trainer(noting.app, server=server))
        self.assertEqual((len(noting.RESULTS), len(noting.HIDDEN)), (2, 1))

    def test_what_the_caller_sets_in_an_apps_module_holds(self) -> None:
        for name, text in CACHING_APP.items():
            file = Path("app", name.replace("caching", "edited"))
            file.parent.mkdir(parents=True, exist_ok=True)
            text = text.replace("cached = shift", "cached = RATE").replace("cached = None", "cached, RATE = None, 1.0")
            file.write_text(text.replace("caching", "edited"))
        for runs_before, rates in ((0, (2.0, 3.0)), (0, (1.0, 2.0)), (1, (2.0, 3.0))):
            with self.subTest(runs_before=runs_before, rates=rates):
                for name in [name for name in sys.modules if name.startswith("edited")]:
                    del sys.modules[name]
                app = trainer("app")
                for _ in range(runs_before):
                    simulate(app)
                task: Any = importlib.import_module("edited.task")
                for rate in rates:
                    task.RATE = rate
                    self.assertEqual(simulate(app, workers=2 if rate == 3 else 1).model["0"].numpy()[0], rate)

    def test_caches_that_were_filled_before_the_run_are_named_but_settings_and_results_are_not(self) -> None:
        module = """
import flower_baselines as apps
from flwr.clientapp import ClientApp
app = ClientApp()
fds = RATE = None
by_id = {}
SEEN = []
class Loader:
    def __init__(self, node):
        global fds
        fds = fds or [RATE]
        SEEN.append(node)
        self.data = by_id.setdefault(node, fds)
@app.train()
def train(message, context):
    Loader(context.node_id)
    return apps.train(message, context)
"""
        Path("peeked.py").write_text(module)
        self.enterContext(mock.patch.object(sys, "path", [os.getcwd(), *sys.path]))
        peeked = importlib.import_module("peeked")
        vars(peeked)["RATE"] = 0.1
        peeked.Loader(1)
        with self.assertWarnsRegex(UserWarning, r"before this run: peeked.by_id, peeked.fds\. "):
            simulate(with_messages(current.FedMedian(fraction_evaluate=0), peeked.app))

    def test_a_round_is_printed_once_and_before_flower_announces_the_next(self) -> None:
        said = self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        with mock.patch("flwr.serverapp.strategy.strategy.log", lambda _, text, *values: print(text % values)):
            simulate(with_messages(current.FedMedian()), {"rounds": 2}, quiet=False)
        order = re.findall(r"(?m)^\[?((?:round|ROUND) \d)", said.getvalue())
        self.assertEqual(order, ["round 0", "ROUND 1", "round 1", "ROUND 2", "round 2"])

    def test_other_versions_of_flower_are_named(self) -> None:
        for version in ("1.41.0", "1.9.0", "0.19.0", "2.0.0"):
            self.assertRaisesRegex(
                tributary.Error, f"Flower {version}: pip install", _versions.require_accepted, version
            )
        self.assertWarnsRegex(UserWarning, "newer", _versions.require_accepted, "1.100.0")


class Coordinated(Case):
    def test_a_rule_that_needs_several_updates_needs_no_stated_quorum(self) -> None:
        job = {"rounds": 1, "aggregation": {"rule": "krum", "byzantine": 1}}
        self.assertEqual(simulate(with_messages(current.FedAvg()), job)["updates"][-1], SITES)

    def test_fedavgs_functions_are_called_round_by_round_also_across_a_failure(self) -> None:
        flowers = by_flower(apps.clients, apps.legacy_app(legacy.FedAvg))

        def app() -> Any:
            def fails(reports: Any) -> Any:
                calls.append(len(reports))
                if len(calls) == 2 and not Path("mended").exists():
                    raise ValueError("planted")
                return {}

            calls: list[int] = []
            return trainer(apps.clients, server=legacy.FedAvg(**apps.legacy_options(fit_metrics_aggregation_fn=fails)))

        with self.assertRaisesRegex(tributary.ServerError, "(?s)failed in round 2.*planted"):
            simulate(app(), {"rounds": ROUNDS}, out="run")
        Path("mended").touch()
        run = simulate(app(), {"rounds": ROUNDS}, out="run")
        assert_allclose(run.model["0"].numpy(), flowers["arrays"][0], 1e-5)
        assert_allclose(run["server_loss"], [loss for _, loss in flowers["history"].losses_centralized], 1e-5)
        self.assertIn("server_loss", Path("run/report.html").read_text())

    def test_small_steps_count_beside_an_empty_site_and_arrays_in_an_evaluation_are_ignored(self) -> None:
        client, steps = ClientApp(), np.array([1e-7, 4e-7, 2e-6])

        @client.train()
        def train(message: Any, context: Any) -> Any:
            reply = apps.train(message, context)
            examples = reply.content["metrics"]["num-examples"] = int(context.node_config["partition-id"] > 0)
            reply.content["arrays"] = apps.one(steps * examples)
            return reply

        @client.evaluate()
        def evaluate(message: Any, context: Any) -> Any:
            reply = apps.evaluate(message, context)
            reply.content["arrays"] = message.content["arrays"]
            return reply

        with self.assertWarnsRegex(UserWarning, "site-01.*0 examples"):
            run = simulate(with_messages(current.FedAvg(fraction_evaluate=0.5), client), {"rounds": 1}, workers=2)
        assert_allclose(run.model["w"].numpy(), steps, 1e-5)
        self.assertEqual(sum("loss" in row for row in run.by_site), 3)
