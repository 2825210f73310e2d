"""Jobs with model.from through examples/python/tributary.py. PythonFineTuningIT runs them."""

import csv
import gc
import json
import os
import pickle
import subprocess
import tempfile
import unittest
import warnings
from pathlib import Path

import tributary

JOB = {
    "name": "tuned",
    "rounds": 1,
    "model": {"from": "jobs/tiny", "tuning": {"kind": "lora"}},
    "data": {"classes": ["bad", "good"]},
    "local": {"steps": 2, "batch_size": 2},
}
FILE = """\
name: filed
rounds: 1
model:
  tuning: {kind: lora}
# beside this file
  from: tiny
local: {steps: 2, batch-size: 2}
"""


def command(words: str) -> None:
    subprocess.run([os.environ["TRIBUTARY"], *words.split()], check=True)


class FineTuning(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        cls.addClassCleanup(os.chdir, os.getcwd())
        os.chdir(folder.name)
        os.environ.update(TRIBUTARY_CACHE=f"{folder.name}/cache", HF_HUB_OFFLINE="1")
        Path("sites").mkdir()
        for site in ("north", "south"):
            rows = [f"review {i} of the {site},{'good' if i % 2 else 'bad'}" for i in range(40)]
            Path(f"sites/{site}.csv").write_text("\n".join(["text,label", *rows]))
        Path("jobs").mkdir()
        Path("jobs/job.yaml").write_text(FILE)
        model = {"width": 8, "layers": 1, "heads": 2, "feed_forward_width": 16, "context_length": 32}
        local = {"learning_rate": 0.01, "steps": 1, "batch_size": 2}
        job = {"rounds": 1, "model": model, "local": local, "round": {"cohort": 2}}
        tributary.simulate(job, data="sites", out="first", quiet=True)
        command("model export --model first --format safetensors --out jobs/tiny")

    def start(self, words: str) -> subprocess.Popen[bytes]:
        process = subprocess.Popen([os.environ["TRIBUTARY"], *words.split()], stdout=subprocess.PIPE)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def test_a_file_finds_the_model_beside_it(self) -> None:
        run = tributary.simulate("jobs/job.yaml", data="sites", quiet=True)
        self.assertEqual({row["site"] for row in run.by_site}, {"north", "south"})

    def test_a_run_uses_its_model_until_it_is_deleted(self) -> None:
        run = tributary.simulate(JOB, data="sites", quiet=True)
        texts = ["review 3 of the north", "=1+1"]
        answers = run.predict(texts)
        self.assertEqual([row["text"] for row in answers], texts)
        Path("new.csv").write_text("\n".join(["text", *texts]))
        self.assertEqual(run.predict("new.csv"), answers)
        command(f"predict --model {run.export('deployed')} --data new.csv --out answers.csv")
        with open("answers.csv") as lines:
            for row, written in zip(answers, csv.DictReader(lines), strict=True):
                self.assertEqual(row["prediction"], written["prediction"])
                self.assertEqual(row["probability of good"], float(written["probability of good"]))
        gaps = run.predict([{"text": "a", "note": "mine"}, {"text": None, "note": None}, {"text": "b", "note": ""}])
        self.assertEqual([(row["input note"], bool(row["prediction"])) for row in gaps], [("mine", True), (None, False), ("", True)])
        self.assertLessEqual({"macro_f1", "accuracy", "training_loss"}, set(run.rounds[-1]))
        with self.assertRaisesRegex(tributary.Error, "those of: no site"):
            run.predict(texts, site="north")
        copied = pickle.loads(pickle.dumps(run))
        self.assertEqual(copied.predict(texts), answers)
        del run
        gc.collect()
        with self.assertRaisesRegex(tributary.Error, "is gone: out="):
            copied.predict(texts)

    def test_a_comparison_is_a_frame(self) -> None:
        for name, steps in (("short", 2), ("long", 40)):
            job = {**JOB, "local": {"steps": steps, "batch_size": 2}}
            tributary.simulate(job, data="sites", out=name, quiet=True)
        run = tributary.simulate({"compare": ["short", "long"], "data": {"held_out_share": 1}}, data="sites")
        assert run.comparison
        self.assertEqual(run["loss"], [None])
        self.assertEqual({seen["model"] for seen in run.comparison["trainedOn"]}, {"short", "long"})
        totals = [row for row in run.comparison["rows"] if (row["site"], row["score"]) == (None, "auc")]
        self.assertAlmostEqual(totals[1]["difference"], totals[1]["value"] - totals[0]["value"])
        self.assertEqual(len(run.frame(comparison=True)), len(run.comparison["rows"]))

    def test_a_site_answers_from_its_personal_model(self) -> None:
        model = {"from": "jobs/tiny", "tuning": {"kind": "lora"}, "personal": ["*.lora.up"]}
        job = {"rounds": 2, "model": model, "local": {"steps": 20, "batch_size": 4, "learning_rate": 0.05}}
        run = tributary.simulate(job, data="sites", quiet=True)
        with self.assertWarnsRegex(UserWarning, "personal"):
            shared = run.generate("review", temperature=0, max_tokens=12)
        with warnings.catch_warnings():
            warnings.simplefilter("error")
            self.assertNotEqual(run.generate(["review"], site="north", temperature=0, max_tokens=12)[0], shared)

    def test_a_federation_gives_the_simulated_model(self) -> None:
        for words in ("init", "issue --site north", "issue --site south", "issue --operator ada"):
            command(f"certs {words}")
        Path("c.yaml").write_text(
            "{home: c, tls: {directory: pki}, listen: {host: 127.0.0.1, port: 0}, admin: {port: 0}}"
        )
        said = self.start("coordinator start --config c.yaml").stdout
        assert said and said.readline()
        ports = json.loads(Path("c/endpoint.json").read_text())
        for site in ("north", "south"):
            Path(f"{site}.yaml").write_text(
                f"""{{coordinator: {{host: localhost, port: {ports["port"]}}}, home: {site}, training: {{threads: 1}},
                data: {{path: sites/{site}.csv, text: text, label: label}},
                tls: {{certificate: pki/sites/{site}/site.pem, key: pki/sites/{site}/site-key.pem, ca: pki/ca.pem}}}}"""
            )
            self.start(f"client start --config {site}.yaml")
        remote = tributary.Federation(f"https://localhost:{ports['port']}", "pki/people/ada")
        job = {**JOB, "round": {"cohort": 2, "quorum": 2}}
        real, simulated = remote.follow(remote.submit(job)), tributary.simulate(job, data="sites", quiet=True)
        self.assertEqual(real.digest, simulated.digest)
        self.assertEqual(list(real.weights), list(simulated.weights))
        self.assertEqual(real.predict(["a review"]), simulated.predict(["a review"]))
        compared = remote.follow(remote.submit({"name": "which", "compare": ["tuned"], "data": {"held_out_share": 1}}))
        assert compared.comparison
        self.assertEqual({row["site"] for row in compared.comparison["rows"]}, {None, "north", "south"})
        with self.assertRaisesRegex(tributary.Error, "^[^\n]*no directory"):
            remote.submit({**JOB, "model": {"from": "./no/such/model"}})

        url, token = f"http://127.0.0.1:{ports['adminPort']}", Path("c/admin-token").read_text()
        with self.assertRaisesRegex(tributary.Error, "config="):
            tributary.Federation(url, token=token).submit("jobs/job.yaml")
        self.assertEqual(tributary.Federation(url, token=token, config="c.yaml").submit("jobs/job.yaml"), "filed")


if __name__ == "__main__":
    unittest.main()
