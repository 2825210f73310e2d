"""Selection, site state, test sets, sweeps, MLflow and secret seeds. PythonIT runs these."""

from __future__ import annotations

import contextlib
import io
import json
import os
import random
import re
import statistics
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any
from unittest import mock

import numpy as np
import tributary
from numpy.testing import assert_allclose, assert_array_equal
from tributary import _core, _mlflow

os.environ["MLFLOW_DISABLE_TELEMETRY"] = "true"

ROOT = Path(__file__).resolve().parents[4]
PLAIN = {"max_share": "none", "max_norm_ratio": "none"}
SITES = {name: np.full(size, float(size)) for name, size in {"a": 2, "b": 3, "c": 5}.items()}


class Counter:
    """A site moves the model by the number of times that it has trained."""

    def model(self) -> Any:
        return {"w": np.zeros(1)}

    def train(self, model: Any, data: Any, task: tributary.Task) -> None:
        task.state["times"] = task.state.get("times", 0) + 1
        model["w"] += task.state["times"]

    def evaluate(self, model: Any, data: Any, state: Any) -> Any:
        return {"loss": abs(model["w"][0] - data.mean()), "accuracy": 0.25, "times": state.get("times", 0)}


def command(words: str, **how: Any) -> Any:
    return subprocess.Popen([os.environ["TRIBUTARY"], *words.split()], **how)


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(contextlib.chdir(self.folder))
        self.enterContext(mock.patch.dict(os.environ, MPLBACKEND="agg", TRIBUTARY_CACHE=f"{self.folder}/cache"))

    def mlflow(self) -> Any:
        import mlflow

        self.enterContext(mock.patch.dict(os.environ, MLFLOW_ALLOW_FILE_STORE="true"))
        mlflow.set_tracking_uri((self.folder / "mlruns").as_uri())
        return mlflow


class Simulated(Case):
    def test_the_guide_goes_from_data_to_its_table_its_plot_and_mlflow(self) -> None:
        code, table = re.findall(r"(?s)```\w*\n(.*?)```", (ROOT / "docs/how-to/paper.md").read_text())[:2]
        names: dict[str, Any] = {}
        exec(code, names)  # noqa: S102 - the project's own page
        study, mlflow = names["study"], self.mlflow()
        frame = study.frame()["test_accuracy"]
        assert_allclose(frame.to_numpy().ravel(), [float(each) for each in re.findall(r"0\.\d+", table)], atol=0.01)
        for setting in ("random", "power of choice"):
            weights = [study.runs[setting, seed].model["w"] for seed in range(3)]
            right = [float(((names["x_test"] @ w).argmax(1) == names["y_test"]).mean()) for w in weights]
            assert_allclose(frame.loc[setting], [statistics.mean(right), statistics.stdev(right)])
        self.assertEqual(Path("accuracy.png").read_bytes()[1:4], b"PNG")
        self.assertEqual([line.get_ydata()[-1] for line in study.plot("test_accuracy").lines], list(frame["mean"]))
        parent = tributary.log_to_mlflow(study, "paper")
        children = mlflow.search_runs(experiment_names=["paper"], filter_string=f"tags.mlflow.parentRunId = '{parent}'")
        assert_allclose(children.groupby("params.setting")["metrics.test_accuracy"].mean()[frame.index], frame["mean"])

    def test_the_guide_keeps_the_best_round_also_without_evaluate(self) -> None:
        code = re.findall(r"(?s)```python\n(.*?)```", (ROOT / "docs/how-to/paper.md").read_text())[0]
        changes = {'"evaluate": {"on": "held-out"}': '"keep": "best"', '"rounds": 20': '"rounds": 3'}
        for old, new in {**changes, '"random": {}, ': "", "seeds=3": "seeds=1"}.items():
            self.assertIn(old, code)
            code = code.replace(old, new)
        names: dict[str, Any] = {}
        exec(code, names)  # noqa: S102 - the project's own page
        (run,) = names["study"].runs.values()
        scores = names["Logistic"]().evaluate(run.model, (names["x_test"], names["y_test"]))
        self.assertAlmostEqual(scores["loss"], min(run["test_loss"]), 5)
        self.assertAlmostEqual(scores["accuracy"], names["study"].frame()["test_accuracy", "mean"].item())

    def test_selection_and_states_outlast_a_failure_and_the_test_set_names_the_best_round(self) -> None:
        order, seen = {1: "a", 2: "ab", 3: "b", 4: "abc"}, []

        def select(sites: list[tributary.Site], context: tributary.Context) -> Any:
            assert [site.examples for site in sites] == [2, 3, 5] and sites[1].last_round == [None, None, 2, 3][
                context.round - 1
            ]
            assert sites[0].state.setdefault("asked", 0) == context.round - 1 == len(context.state["losses"]) - 1
            sites[0].state["asked"] += 1
            return list(order[context.round])

        def on_round(scores: dict[str, Any], context: tributary.Context) -> None:
            if scores["round"] == 2 and not Path("mended").exists():
                raise ValueError("planted")
            context.state.setdefault("losses", []).append(scores["loss"])
            seen.append(scores)

        def simulate(test: float) -> Any:
            job = {"rounds": 4, "keep": "best", "aggregation": PLAIN}
            return tributary.simulate(
                job, SITES, Counter, test=np.full(4, test), select=select, on_round=on_round, out="run"
            )

        self.assertRaisesRegex(tributary.ServerError, "(?s)on_round.* round 2.*planted", simulate, 2.5)
        Path("mended").touch()
        run, models = simulate(2.5), np.cumsum([0, 1, (2 * 2 + 3 * 1) / 5, 2, (2 * 3 + 3 * 3 + 5 * 1) / 10])
        assert_allclose(run["loss"], abs(models - 2.5), atol=1e-6)
        assert_allclose(run.model["w"], models[2], 1e-6)
        self.assertEqual(seen, run.rounds)
        self.assertEqual("".join(row["site"] for row in run.updates), "".join(order.values()))
        self.assertRegex(Path("run/report.html").read_text(), "(?s)test loss of round 2.*0.250.*Test scores")
        self.assertRaisesRegex(tributary.Error, "SHA-256 of test=", simulate, 3)

    def test_a_hub_model_is_selected_tested_and_aggregated_under_pefts_names(self) -> None:
        import torch
        import transformers
        from safetensors.numpy import load_file

        words = ["[PAD]", "[UNK]", "[CLS]", "[SEP]", "[MASK]", "good", "bad", *map(str, range(10))]
        torch.manual_seed(0)
        sizes = {"hidden_size": 8, "num_hidden_layers": 1, "num_attention_heads": 2, "intermediate_size": 12}
        transformers.BertModel(transformers.BertConfig(vocab_size=len(words), **sizes)).save_pretrained("bert")
        transformers.BertTokenizer({word: at for at, word in enumerate(words)}).save_pretrained("bert")
        Path("sites").mkdir()
        for at, file in enumerate(("sites/north.csv", "sites/south.csv", "test.csv")):
            rows = [f"{at} {i // 10} {i % 10} {word},{word}" for i in range(30) for word in ("good", "bad")]
            Path(file).write_text("\n".join(["text,label", *rows]))
        models, seen = [], []

        def aggregate(updates: list[tributary.Update], context: tributary.Context) -> Any:
            (update,) = updates
            update.state["rounds"] = [*update.state.get("rounds", []), context.round]
            models.append((context.peft(context.weights + update.vector), update.state["rounds"]))
            return {name: array.copy() for name, array in update.peft.items()}

        job = {"rounds": 3, "data": {"classes": ["bad", "good"]}, "evaluate": {"on": "test"}, "keep": "last"}
        job |= {"model": {"from": "./bert", "tuning": {"kind": "lora", "rank": 3}}, "server": {"optimizer": "sgd"}}
        functions = {
            "select": lambda sites, context: [sites[context.round % 2]],
            "aggregate": aggregate,
            "on_round": seen.append,
        }
        run = tributary.simulate(job, data="sites", test="test.csv", out="run", **functions)
        self.assertEqual((seen, [rounds for _, rounds in models]), (run.rounds, [[1], [2], [1, 3]]))
        model = self.mlflow().artifacts.download_artifacts(f"runs:/{tributary.log_to_mlflow(run)}/tributary-model")
        self.assertEqual(command(f"model export --model {model} --format peft --out adapter").wait(), 0)
        saved = {
            name: array for name, array in load_file("adapter/adapter_model.safetensors").items() if ".lora_" in name
        }
        self.assertEqual(saved.keys(), {name for name in models[-1][0] if "lora" in name})
        for name, array in saved.items():
            assert_allclose(models[-1][0][name], array, atol=1e-7, err_msg=name)
        import peft

        tuned = peft.AutoPeftModelForSequenceClassification.from_pretrained("adapter").eval()
        texts, labels = zip(*(row.split(",") for row in rows))
        inputs = transformers.AutoTokenizer.from_pretrained("bert")(list(texts), return_tensors="pt")
        loss = tuned(**inputs, labels=torch.tensor([label == "good" for label in labels]).long()).loss.item()
        self.assertAlmostEqual(run["loss"][-1], loss, delta=1e-3)
        self.assertEqual(run["test_loss"], run["loss"])


class Deployed(Case):
    def test_a_real_site_keeps_its_state_and_hides_its_noise_and_mlflow_takes_the_job(self) -> None:
        def start(words: str, **how: Any) -> Any:
            process = self.enterContext(command(words, **how))
            self.addCleanup(process.kill)
            return process

        for words in ("init", "issue --site a", "issue --operator ada"):
            self.assertEqual(start(f"certs {words}", stdout=subprocess.DEVNULL).wait(), 0)
        Path("c.yaml").write_text(
            "{home: c, tls: {directory: pki}, listen: {host: 127.0.0.1, port: 0}, admin: {port: 0}}"
        )
        start("coordinator start --config=c.yaml", stdout=subprocess.PIPE).stdout.readline()
        port = json.loads(Path("c/endpoint.json").read_text())["port"]
        process = {
            "kind": "process",
            "command": [sys.executable, __file__],
            "environment": {"PYTHONPATH": f"{ROOT}/python"},
        }
        tls = {"certificate": "pki/sites/a/site.pem", "key": "pki/sites/a/site-key.pem", "ca": "pki/ca.pem"}
        site = {"coordinator": {"host": "localhost", "port": port}, "home": "a", "tls": tls}
        Path("a.yaml").write_text(json.dumps({**site, "trainers": [{"program": __file__, **process}]}))
        start("client start --config=a.yaml")
        federation = tributary.Federation(f"https://localhost:{port}", "pki/people/ada")
        job = {"name": "real", "rounds": 3, "round": {"cohort": 1}}
        run = federation.follow(federation.submit(job, Both))
        simulated = tributary.simulate(job, {"a": SITES["c"]}, Both)
        self.assertEqual((run.weights["w"], simulated.weights["w"], simulated["times"]), (6, 6, [0, 1, 2, 3]))
        self.assertFalse(np.isclose(run.weights["noise"], simulated.weights["noise"], atol=0).any())
        self.assertEqual(Path("a/results").stat().st_mode & 0o77, 0)
        mlflow = self.mlflow()
        logged = mlflow.get_run(tributary.log_to_mlflow(run, "real"))
        self.assertEqual((logged.info.run_name, logged.data.params["local.batch-size"]), ("real", "32"))
        curve = mlflow.MlflowClient().get_metric_history(logged.info.run_id, "loss")
        self.assertEqual([(point.step, point.value) for point in curve], list(enumerate(run["loss"])))
        weights = np.load(mlflow.artifacts.download_artifacts(f"runs:/{logged.info.run_id}/weights.npz"))
        assert_array_equal(weights["noise"], run.weights["noise"])
        run.summary = {"state": "running"}
        self.assertRaisesRegex(tributary.Error, "is running", tributary.log_to_mlflow, run)


class Both(Counter):
    """Also sends what it draws from each source."""

    def model(self) -> Any:
        return {"w": np.zeros(1), "noise": np.zeros(3)}

    def train(self, model: Any, data: Any, task: tributary.Task) -> None:
        super().train(model, data, task)
        model["noise"] += [random.random(), np.random.random(), np.random.default_rng(task.seed).random()]


class Parts(Case):
    def test_a_secret_repeats_its_numbers_and_fills_all_of_pytorchs_state(self) -> None:
        import torch

        def drawn(secret: str) -> list[float]:
            _core._seed_task({"secret": secret}, 0)
            return [random.random(), np.random.random(), torch.randn(1).item()]

        first = drawn("ab" * 32)
        self.assertEqual(drawn("ab" * 32), first)
        self.assertFalse(set(drawn("ab" * 31 + "ac")) & set(first))
        drawn("ab" * 32)
        torch.manual_seed(torch.initial_seed())  # what a search of all 32-bit seeds would find
        self.assertNotEqual(torch.randn(1).item(), first[2])

    def test_noise_on_the_data_is_drawn_once_in_a_job_and_other_data_is_read_again(self) -> None:
        rows: Any = np.zeros(20)
        streams = mock.patch.object(_core, "_standard_streams", return_value=(io.StringIO(), io.StringIO()))
        with streams, mock.patch.object(_core._Pipes, "serve", autospec=True) as served:
            tributary.serve(Counter, lambda job: rows + np.random.random(len(rows)))
        pipes = served.call_args.args[0]
        job = {"name": "a", "seed": 1, "data": {"held-out-share": 0.2}, "local": {"steps": 1}}
        tensors = [{"name": name, "shape": shape or (1,)} for name, shape in pipes.model.shapes.items()]

        def planned(secret: str) -> Any:
            pipes.plan({"job": job, "tensors": tensors, "secret": secret * 32})
            return pipes.training

        first = planned("ab")
        self.assertFalse(set(planned("cd")) & set(first))
        assert_array_equal(planned("ab"), first)
        rows = rows[:10]
        self.assertLess(len(planned("ab")), 10)

    def test_a_logged_model_counts_its_sites_and_does_not_name_them(self) -> None:
        jobs = [{"name": "a"}, {"name": "b", "sites": {"count": 1, "rounds": {"north": 2}}}]
        run = mock.Mock(model=None, _description=b"{}", digest="0", model_history={"jobs": jobs}, _fetch=lambda: [b""])
        with tempfile.TemporaryDirectory() as folder:
            _mlflow._save_weights(run, {}, Path(folder))
            logged = json.loads(Path(folder, "tributary-model", "tributary_history.json").read_text())
        self.assertEqual(logged["jobs"], [{"name": "a"}, {"name": "b", "sites": {"count": 1}}])
        self.assertIn("north", str(run.model_history))

    def test_a_state_parameter_with_a_default_keeps_it(self) -> None:
        class Released(Counter):
            def evaluate(self, model: Any, data: Any, state: Any = "val") -> Any:
                return float(state == "val")

        self.assertEqual(_core._Model(Released(), 0).scores({}, None, dict), {"loss": 1})

    def test_mlflow_is_imported_with_its_usage_reports_off(self) -> None:
        def imported(name: str) -> None:
            self.assertEqual(os.environ["MLFLOW_DISABLE_TELEMETRY"], "true")
            raise ImportError(name)

        run = tributary.Run([{"round": 0, "outcome": "initial", "sites": []}], {}, "digest", None)
        with mock.patch.dict(os.environ, clear=True), mock.patch("importlib.import_module", imported):
            self.assertRaisesRegex(tributary.Error, "needs MLflow", tributary.log_to_mlflow, run)

    def test_mlflow_loads_a_pytorch_model_back(self) -> None:
        import torch

        model, mlflow = torch.nn.Linear(2, 1), self.mlflow()
        run = tributary.Run([{"round": 0, "outcome": "initial", "sites": []}], {}, "digest", None)
        run.model, run.weights = model, {"weight": model.weight.detach().numpy()}
        with mlflow.start_run() as active:
            self.assertEqual(tributary.log_to_mlflow(run), active.info.run_id)
        self.assertTrue(
            torch.equal(mlflow.pytorch.load_model(f"runs:/{active.info.run_id}/model").weight, model.weight)
        )

    def test_the_kept_round_is_named_in_the_terminal_and_in_mlflow_also_if_it_is_round_0(self) -> None:
        mlflow, said = self.mlflow(), io.StringIO()
        with self.assertWarnsRegex(UserWarning, "round 0 was kept"), contextlib.redirect_stdout(said):
            run = tributary.simulate({"rounds": 1, "keep": "best"}, SITES, Counter, test=np.zeros(2), workers=1)
        self.assertRegex(said.getvalue(), "completed after 1 round: loss .* after\\nkept the model of round 0")
        metrics = mlflow.get_run(tributary.log_to_mlflow(run, "best")).data.metrics
        self.assertEqual([metrics[name] for name in ("kept_round", "kept_loss", "loss")], [0, 0, 1])

    def test_a_nested_dict_is_told_how_to_become_flat(self) -> None:
        with mock.patch.object(Counter, "model", lambda _: {"layer": {"w": np.zeros(3)}}):
            self.assertRaisesRegex(tributary.Error, "under 'layer'.*flatten_dict", _core._Model, Counter, 0)

    def test_errors_have_keywords_for_flags_but_whole_commands_and_no_lines_of_a_dict(self) -> None:
        commands = "pip install --force-reinstall a.whl, or `tributary model show --model=m`"
        typo = 'the job line 1: unknown key lr\n  1 | {"lr": 1}\n    |  ^'
        for text, expected in {
            f"--site-column: {commands}": f"site_column=: {commands}",
            typo: "the job: unknown key lr",
            "unknown option --callback: see `tributary simulate --help`": (
                "unknown option callback= (did you mean on_round=?): see help(tributary.simulate)"
            ),
        }.items():
            self.assertEqual(_core._in_python_terms(text, True), expected)
        self.assertEqual(_core._in_python_terms(typo, False), typo)

    def test_a_rule_that_misses_the_sites_losses_is_told_why(self) -> None:
        with self.assertRaisesRegex(tributary.ServerError, "(?s)NoneType.*evaluate.on: held-out"):
            options = {"test": np.zeros(2), "workers": 1, "quiet": True}
            tributary.simulate({}, SITES, Counter, select=lambda sites: [max(sites, key=lambda s: s.loss)], **options)

    def test_a_log_gets_progress_only_if_there_is_news(self) -> None:
        simulation, said = _core._Simulation(self.folder, self.folder, False), io.StringIO()
        Path("said").touch()
        over = mock.Mock(**{"wait.side_effect": [False, False, False, True]})
        with mock.patch("time.monotonic", side_effect=range(0, 999, 11)), contextlib.redirect_stdout(said):
            simulation.show(over)
        self.assertEqual(said.getvalue(), "starting the coordinator and the sites\n")
        Path("simulation.json").write_text('{"job": {"rounds": 5}}')
        simulation.records, simulation.done[0] = [{"round": 2, "outcome": "committed", "wallSeconds": 4}], 7
        self.assertEqual(simulation.progress(), "running round 3 of 5, 7 tasks done in all, about 12 s left")

    def test_a_run_ends_with_its_result_its_warnings_and_what_to_do_next(self) -> None:
        records = [
            {"round": at, "outcome": "committed", "sites": [], "heldOut": {"loss": loss, "sites": []}}
            for at, loss in enumerate((2.0, 0.5))
        ]
        run = _core.Run(records, {}, "digest", None)
        run.job, run.summary = {}, {"rounds": 1, "remark": "A note.\nwarning: one\nwarning: two"}
        *lines, last = _core._ending(run, 1, False)
        self.assertEqual(lines, ["completed after 1 round: loss 2.0000 before, 0.5000 after", "warning: one", "warning: two"])
        self.assertIn("out=", last)
        run.job = {"privacy": {"protect": "record"}}
        self.assertIn("noise of differential privacy", _core._ending(run, 1, False)[1])
        run.job["evaluate"] = {"on": "test"}
        self.assertEqual(_core._ending(run, 1, False), [*lines, last])
        self.assertEqual([_core._duration(each) for each in (12, 485, 7200)], ["12 s", "8 min 5 s", "2 h"])

    def test_ctrl_c_says_that_the_same_call_resumes(self) -> None:
        said = self.enterContext(contextlib.redirect_stderr(io.StringIO()))
        with mock.patch.object(_core._Simulation, "run", side_effect=KeyboardInterrupt):
            self.assertRaises(KeyboardInterrupt, tributary.simulate, {}, SITES, Counter, out="study")
        self.assertIn("The same call resumes", said.getvalue())

    def test_a_wrong_choice_of_sites_is_named(self) -> None:
        from tributary._selection import checked_choice

        for chosen, why in [
            (None, "is None"),
            ("a", "a list"),
            ([0], "'0' is none"),
            (["a", "a"], "a twice"),
            ([], "0 sites"),
            (SITES, "which is 2"),
        ]:
            self.assertRaisesRegex(tributary.Error, why, checked_choice, chosen, SITES, 2)

    def test_layers_that_share_a_matrix_cannot_get_two(self) -> None:
        from tributary._peft import Matrix

        matrices = [Matrix(f"{layer}.lora_A.weight", "qk.lora.down", 0, 1) for layer in "qk"]
        context = tributary.Context(1, 1, {}, np.zeros(2, "f4"), {"qk.lora.down": (2, 1)}, matrices)
        self.assertEqual(context.vector({each.name: [[1, 2]] for each in matrices}).tolist(), [1, 2])
        different = {each.name: [[1, at]] for at, each in enumerate(matrices)}
        self.assertRaisesRegex(tributary.Error, "q.lora_A.weight, k.lora_A.weight differ", context.vector, different)

    def test_a_sweep_has_no_mean_of_fewer_seeds_and_gives_each_run_its_own_rule(self) -> None:
        class Rule:
            calls = 0

        def simulate(job: Any, seed: int, server_step: Any, dropout: float, **others: Any) -> Any:
            if (job["local"]["learning-rate"], seed) == (9, 6):
                raise tributary.Error("diverged")
            server_step.calls += 1
            records = [
                {
                    "round": at,
                    "outcome": "committed",
                    "sites": [],
                    "modelDigest": at,
                    "heldOut": {"loss": at + dropout + server_step.calls},
                }
                for at in range(seed - 3)
            ]
            return tributary.Run(records, {}, 1, None)

        with mock.patch.object(_core, "simulate", simulate), self.assertWarnsRegex(UserWarning, "rate=9.*seed 6"):
            vary = {"local.learning_rate": [1, 9], "dropout": [0.5]}
            study = tributary.sweep({"seed": 5}, seeds=2, vary=vary, server_step=Rule(), quiet=True)
        assert_array_equal(study.frame()["loss"], [[2.5, 0], [np.nan, np.nan]])
        assert_array_equal(study.frame(by_round=True)["loss"]["mean"], [1.5, 2.5, np.nan])
        for wrong in ({"seeds": 0}, {"seeds": [1, 1]}, {"vary": {"rounds": 3}}, {"settings": {"a": {"seed": 1}}}):
            self.assertRaisesRegex(tributary.Error, next(iter(wrong))[:4], tributary.sweep, {}, **wrong)


if __name__ == "__main__":
    tributary.serve(Both, SITES["c"])
