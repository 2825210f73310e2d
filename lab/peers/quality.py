"""How good is a federated model, beside each site alone and beside pooled training with PEFT or Opacus?

Each file is a site. Some records of each are kept from all training, and transformers scores every model on them.
Tributary runs with its defaults. The pooled run sees as many examples as the whole federation.
"""

import argparse
import importlib
import itertools
import json
import random
import subprocess
import tempfile
from pathlib import Path

from peft_model import Head, Model, PrivateModel, batches, torch
from peft_tasks import task_of

DELTA = 1e-5


class Comparison:
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.task = task_of(options.model, options.files)
        self.training: dict[str, list[str]] = {}
        kept = []
        for file in options.files:
            records = [each for each in self.task.read(file) if not options.longest or len(each) <= options.longest]
            random.Random(0).shuffle(records)
            kept += records[: options.validation]
            self.training[file.name] = records[options.validation :][: options.records]
        self.validation = list(map(self.task.example, kept))

    def report(self, name: str, seed: int, model: Model) -> None:
        print(f"{name}, seed {seed}: {self.task.score_name} {self.task.score(model, self.validation):.4f}", flush=True)

    def pooled(self, seed: int) -> None:
        options, chance = self.options, random.Random(seed)
        examples = [self.task.example(record) for records in self.training.values() for record in records]
        size = options.batch or (4 if self.task.head is Head.CAUSAL_LM else 16)
        # By default, a site passes over its data at most once in a round.
        steps = options.rounds * sum(min(options.steps * size, len(each)) for each in self.training.values()) // size
        if options.epsilon:
            share = size / len(examples)
            noise = importlib.import_module("opacus.accountants.utils").get_noise_multiplier(
                target_epsilon=options.epsilon, target_delta=DELTA, sample_rate=share, steps=steps, accountant="prv"
            )
            model: Model = PrivateModel(options.model, len(self.task.classes), noise, size, seed)
            drawn = [[each for each in examples if chance.random() < share] for _ in range(steps)]
        else:
            model = Model(options.model, self.task.head, len(self.task.classes), lora=True, seed=seed)
            drawn = list(itertools.islice(batches(examples, size, chance), steps))
        optimizer = model.optimizer(options.rate)
        for batch in drawn:
            model.step(batch, optimizer)
        self.report(f"pooled, {steps} steps of {size}", seed, model)

    def simulated(self, sites: list[str], seed: int) -> None:
        options = self.options
        # The least validation set of its own, so that it trains on what the pooled run does.
        data: dict[str, object] = {"held-out-share": 0.01}
        if self.task.classes:
            data["classes"] = self.task.classes
        job = {"name": "quality", "rounds": options.rounds, "model": {"from": options.model}, "data": data}
        job |= {"seed": seed, "evaluate": {"every": options.rounds}}
        if options.epsilon:
            job["privacy"] = {"protect": "record", "epsilon": options.epsilon, "delta": DELTA}
        with tempfile.TemporaryDirectory() as name:
            work = Path(name)
            (work / "job.yaml").write_text(json.dumps(job | options.job))
            (work / "sites").mkdir()
            for site in sites:
                self.task.write(work / "sites" / site, self.training[site])
            for words in ("simulate --job job.yaml --data sites --out run", "model export --model run --format safetensors --out merged"):
                subprocess.run([options.tributary.resolve(), *words.split()], cwd=work, check=True, stdout=2)
            model = Model(str(work / "merged"), self.task.head, lora=False)
            self.report("federated" if len(sites) > 1 else f"{sites[0]} alone", seed, model)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("model", help="a name on the Hugging Face hub")
    parser.add_argument("files", nargs="+", type=Path, help=".jsonl, .csv or .conll")
    parser.add_argument("--rounds", type=int, required=True)
    parser.add_argument("--validation", type=int, required=True, help="records kept of each site")
    parser.add_argument("--records", type=int, help="the most records that a site trains on")
    parser.add_argument("--longest", type=int, help="leave out records of more characters")
    parser.add_argument("--seeds", type=int, nargs="+", default=[1, 2, 3])
    parser.add_argument("--epsilon", type=float, help="train with DP-SGD")
    parser.add_argument("--only", choices=["federated", "alone", "pooled"])
    parser.add_argument("--job", type=json.loads, default={}, help="more keys of the job, as JSON")
    parser.add_argument("--steps", type=int, default=10, help="pooled: for each site and round")
    parser.add_argument("--batch", type=int, help="pooled: 4 conversations or 16 texts")
    parser.add_argument("--rate", type=float, default=0.001, help="pooled: the learning rate")
    parser.add_argument("--tributary", type=Path, default=Path(__file__).resolve().parents[2] / "tributary")
    options = parser.parse_args()
    torch.set_num_threads(1)
    comparison = Comparison(options)
    for seed in options.seeds:
        if options.only in (None, "federated"):
            comparison.simulated(list(comparison.training), seed)
        if options.only in (None, "alone"):
            for site in comparison.training:
                comparison.simulated([site], seed)
        if options.only in (None, "pooled"):
            comparison.pooled(seed)


if __name__ == "__main__":
    main()
