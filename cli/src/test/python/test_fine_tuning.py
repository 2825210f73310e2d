"""Jobs with model.from through examples/python/tributary.py. PythonFineTuningIT runs them."""

import json
import os
import subprocess
import tempfile
import unittest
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

    def start(self, words: str) -> "subprocess.Popen[bytes]":
        process = subprocess.Popen([os.environ["TRIBUTARY"], *words.split()], stdout=subprocess.PIPE)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def test_a_file_finds_the_model_beside_it(self) -> None:
        run = tributary.simulate("jobs/job.yaml", data="sites", quiet=True)
        self.assertEqual({row["site"] for row in run.by_site}, {"north", "south"})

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
        with self.assertRaisesRegex(tributary.Error, "^[^\n]*no directory"):
            remote.submit({**JOB, "model": {"from": "./no/such/model"}})

        url, token = f"http://127.0.0.1:{ports['adminPort']}", Path("c/admin-token").read_text()
        with self.assertRaisesRegex(tributary.Error, "config="):
            tributary.Federation(url, token=token).submit("jobs/job.yaml")
        self.assertEqual(tributary.Federation(url, token=token, config="c.yaml").submit("jobs/job.yaml"), "filed")


if __name__ == "__main__":
    unittest.main()
