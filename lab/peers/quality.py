"""Measures drafted jobs on a suite, beside pooled TF-IDF, a pooled logistic head, pooled PEFT and each site alone.

Each result is kept in --work, so the same command resumes. See docs/reference/fine-tuning-quality.md.
"""

import argparse
import hashlib
import importlib
import json
import os
import re
import shutil
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import Any

import quality_pooled
import quality_tfidf
from peft_model import Head, Model, torch, transformers
from peft_tasks import Chat, Classification, Scores, Texts
from quality_answers import Documents
from quality_chat import ToolCalls
from quality_suite import SUITE, Study

Json = dict[str, Any]

COLUMNS = {
    "untrained": "untrained base",
    "federated": "federated",
    "rates": "at a third of the rate; at three times",
    "needless": "needless calls",
    "recall": "texts with a rare passage repeated",
    "tfidf": "pooled TF-IDF",
    "logistic": "pooled logistic head",
    "peft": "pooled PEFT",
    "largest": "largest site alone",
    "alone": "each site alone",
    "shared": "shared noise",
    "opacus": "pooled Opacus",
    "time": "head-only job's time over encoding once",
}
PRIVATE_COLUMNS = ["federated", "shared", "opacus"]
PLAIN_COLUMNS = [column for column in COLUMNS if column not in PRIVATE_COLUMNS[1:]]
SHORT_COLUMNS = ["untrained", "federated", "rates"]
SHORT_JOB = {"rounds": 10, "schedule": {"name": "balanced", "passes": 1, "min-steps": 20}}
PEFT_FACTORS = (0.5, 1.5, 4.5)  # of our rate: PEFT's adapters start smaller, and need about 1.7 times as much


def overlaid(job: Json, keys: Json) -> Json:
    """As a JSON merge patch: objects are merged, and null removes a key."""
    merged = job | {key: overlaid(job.get(key, {}), value) if isinstance(value, dict) else value for key, value in keys.items()}
    return {key: value for key, value in merged.items() if value is not None}


def remove_data_and_models(folder: Path) -> None:
    for directory in filter(Path.is_dir, list(folder.iterdir())):
        shutil.rmtree(directory)


class Row:
    """One task of the suite. Each run has a folder with its job, its log and its result."""

    def __init__(self, name: str, epsilon: float, options: argparse.Namespace, base: str | None = None, *, short: bool = False) -> None:
        """An epsilon of 0 stands for no privacy. Without a base, the task takes its own."""
        self.name, self.epsilon, self.options = f"{name}-epsilon-{epsilon:g}" if epsilon else name, epsilon, options
        self.short = short
        privacy = {"protect": "record", "epsilon": epsilon, "delta": quality_pooled.DELTA}
        self.keys: Json = overlaid({"privacy": privacy}, options.job) if epsilon else options.job
        self.study: Study = SUITE[name](options.data.resolve())
        self.task = self.study.task
        if short:
            self.name, self.keys = f"{self.name}-short", overlaid(SHORT_JOB, self.keys)
        if base:
            self.name += "-on-" + re.sub(r"[^\w.]+", "-", base).strip("-")
            self.task.base = str(Path(base).resolve()) if Path(base).is_dir() else base
        self.failed = False
        settings = json.dumps([str(options.tributary.resolve()), options.job], sort_keys=True)
        self.ours = f"{options.label}-{hashlib.sha256(settings.encode()).hexdigest()[:8]}"
        if options.precision != "auto":
            self.ours += f"-{options.precision}"

    def tributary(self, folder: Path, words: str) -> Json:
        """Runs the program, and returns the seconds that it took."""
        began, used = time.monotonic(), sum(os.times()[2:4])
        with (folder / "log").open("a") as log:
            subprocess.run([self.options.tributary.resolve(), *words.split()], cwd=folder, check=True, stdout=log, stderr=log)
        return {"elapsed": time.monotonic() - began, "processor": sum(os.times()[2:4]) - used}

    def simulate(self, sites: Sequence[str], keys: Json, workers: int, seed: int, folder: Path) -> Json:
        """The draft is always that of all sites, so that a lone site's model has all classes."""
        for directory, names in (("all", list(self.study.sites)), ("sites", sites)):
            (folder / directory).mkdir()
            for site in names:
                self.task.write(folder / directory / (site + self.task.suffix), self.study.sites[site])
        self.tributary(folder, "job new --from all --out job.yaml" + (f" --model {self.task.base}" if self.task.base else ""))
        if isinstance(self.task, Chat) and not transformers.AutoTokenizer.from_pretrained(self.task.base).chat_template:
            keys = overlaid({"model": {"chat-format": "plain"}}, keys)  # that is the default, but only a stated one is exported
        if keys:
            draft = importlib.import_module("yaml").safe_load((folder / "job.yaml").read_text("utf-8"))
            (folder / "job.yaml").write_text(json.dumps(overlaid(draft, keys)))
        settings = f"--seed {seed} --workers {workers} --precision {self.options.precision}"
        lone_folder = len(sites) == 1 and not self.task.suffix
        data = f"sites/{sites[0]} --sites 1" if lone_folder else "sites --partition by-file"
        return self.tributary(folder, f"simulate --job job.yaml --data {data} --out run {settings}")

    def trained(self, sites: Sequence[str], keys: Json, seed: int, folder: Path) -> Json:
        seconds = self.simulate(sites, keys, self.options.cores, seed, folder)
        if isinstance(self.task, Documents):
            return {"seconds": seconds, **{name: self.predicted(self.task, name, folder) for name in self.study.scored}}
        self.tributary(folder, "model export --model run --format safetensors --out merged")
        if isinstance(self.task, Chat):  # the export has the job's chat format, also where the base has none
            self.task.tokenizer = transformers.AutoTokenizer.from_pretrained(folder / "merged")
        rounds = map(json.loads, (folder / "run" / "rounds.jsonl").read_text("utf-8").splitlines())
        result = {"seconds": seconds, "diverged": any(each.get("takenBack") for each in rounds)}
        if isinstance(self.task, ToolCalls):
            return result | self.called(self.task, "run", folder)
        return result | self.scored(self.task.model(str(folder / "merged"), lora=False))

    def scored(self, model: Model) -> Json:
        return {name: self.task.scores(model, records) for name, records in self.study.scored.items()}

    def called(self, task: ToolCalls, model: str, folder: Path) -> Json:
        """All parts are asked at once, so that the model is loaded once."""
        task.write(folder / "questions.jsonl", [task.question(record) for records in self.study.scored.values() for record in records])
        self.tributary(folder, f"predict --model {model} --data questions.jsonl --out answers.jsonl")
        answers = iter(task.read(folder / "answers.jsonl"))
        return {name: task.scores_of_answers([next(answers) for _ in records], records) for name, records in self.study.scored.items()}

    def drafted(self, seed: int, folder: Path) -> Json:
        """The job of all sites. A language model's result also has what the other columns go by."""
        result = self.trained(list(self.study.sites), self.keys, seed, folder)
        if isinstance(self.task, Chat) and not self.epsilon:
            job = json.loads((folder / "run" / "simulation.json").read_text("utf-8"))["job"]
            result["rates"] = {key: job["local"][key] for key in ("learning-rate", "final-learning-rate")}
            result["balanced"] = "schedule" in job
            if read := re.search(r"The job reads ([\d,]+) examples", (folder / "log").read_text("utf-8")):
                result["examples"] = int(read[1].replace(",", ""))
            if not self.short:
                result["recall"] = {site: self.recalled(site, folder) for site in self.study.sites}
            self.task.tokenizer.save_pretrained(folder.parent / "tokenizer")
        return result

    def at_rate(self, factor: float) -> str:
        runs = self.federated()
        if not runs:
            return "not measured"
        keys: Json = {"local": {key: rate * factor for key, rate in runs[0]["rates"].items()}}
        if runs[0]["balanced"]:
            keys["schedule"] = {"name": "balanced"}
        return self.scores(f"{self.ours}/rate-times-{factor:.2g}", partial(self.trained, list(self.study.sites), overlaid(self.keys, keys)))

    def pooled_language_model(self, examples: int, rate: float, seed: int, folder: Path) -> Json:
        """It learns in the same chat format as ours, and is scored in the same way."""
        self.task.tokenizer = transformers.AutoTokenizer.from_pretrained(self.options.work / self.name / self.ours / "federated" / "tokenizer")
        model = quality_pooled.language_model(self.study, seed, examples, rate)
        if not isinstance(self.task, ToolCalls):
            return self.scored(model)
        model.network.float().merge_and_unload().save_pretrained(folder / "merged")
        self.task.tokenizer.save_pretrained(folder / "merged")
        return self.called(self.task, "merged", folder)

    def best_pooled_language_model(self) -> str:
        """The validation records choose among three rates."""
        ours = self.federated()
        if not ours:
            return "not measured"
        examples = self.options.peft_examples or round(statistics.mean(run["examples"] for run in ours))
        rates = [factor * ours[0]["rates"]["learning-rate"] for factor in PEFT_FACTORS]
        runs = {rate: (f"{self.ours}/peft-on-{examples}-at-{rate:.2g}", partial(self.pooled_language_model, examples, rate)) for rate in rates}
        found = {rate: [each["validation"] for each in self.results(*run)] for rate, run in runs.items()}
        if not all(found.values()):
            return "not measured"
        best = max(rates, key=lambda rate: statistics.mean(each["score"] for each in found[rate]))
        return f"{self.scores(*runs[best])} at {best:.2g}, the best of {', '.join(f'{rate:.2g}' for rate in rates)}"

    def recalled(self, site: str, folder: Path) -> Json:
        """What `privacy recall` finds in a site's texts, beside the validation records of its kind."""
        self.task.write(folder / "all" / "unseen.jsonl", [record for record in self.study.validation if json.loads(record)["site"] == site])
        self.tributary(folder, f"privacy recall --model run --data sites/{site}.jsonl --unseen all/unseen.jsonl --output json")
        report = next(line for line in reversed((folder / "log").read_text("utf-8").splitlines()) if line.startswith("{"))
        return {part: json.loads(report)[part] for part in ("training", "unseen")}

    def federated(self) -> list[Json]:
        return self.results(f"{self.ours}/federated", self.drafted)

    def recall(self) -> str:
        runs = [run["recall"] for run in self.federated()]
        counts = {site: self.mean([run[site]["training"]["rare"] for run in runs], 1) for site in self.study.sites}
        return "; ".join(f"{site} {count} of {len(self.study.sites[site])}" for site, count in counts.items())

    def predicted(self, task: Documents, part: str, folder: Path) -> Scores:
        task.write(folder / "all" / f"{part}.jsonl", self.study.scored[part])
        self.tributary(folder, f"predict --model run --data all/{part}.jsonl --out {part}.answers")
        return task.scores_of_answers(task.read_answers(folder / f"{part}.answers"), self.study.scored[part])

    def timed(self, seed: int, folder: Path) -> Json:
        """A head-only job of one epoch encodes each record once, and does next to nothing else."""
        drafted = self.options.job | {"model": self.options.job.get("model", {}) | {"tuning": {"kind": "head-only"}}}
        seconds = {}
        for name, keys in {"once": drafted | {"rounds": 1, "local": {"epochs": 1}}, "job": drafted}.items():
            seconds[name] = self.simulate(list(self.study.sites), keys, 1, seed, folder)
            (folder / "job.yaml").rename(folder / f"{name}-timed.yaml")
            remove_data_and_models(folder)
        return seconds

    def results(self, run: str, measure: Callable[[int, Path], Json]) -> list[Json]:
        """One for each seed that has been measured, now or earlier."""
        results = []
        for seed in self.options.seeds:
            folder = self.options.work / self.name / run / f"seed-{seed}"
            file = folder / "result.json"
            if not file.exists() and not self.options.cached:
                print(f"measuring {folder}", file=sys.stderr, flush=True)
                shutil.rmtree(folder, ignore_errors=True)
                folder.mkdir(parents=True)
                try:
                    file.with_suffix(".part").write_text(json.dumps(measure(seed, folder)))
                except subprocess.CalledProcessError as failure:
                    print(f"tributary {failure.cmd[1]} failed: see {folder / 'log'}", file=sys.stderr)
                    self.failed = True
                    continue
                file.with_suffix(".part").replace(file)
                remove_data_and_models(folder)
            if file.exists():
                results.append(json.loads(file.read_text()))
        return results

    def mean(self, values: Sequence[float], digits: int = 3) -> str:
        if not values:
            return "not measured"
        spread = f" ± {statistics.stdev(values):.{digits}f}" if len(values) > 1 else ""
        count = f" (n = {len(values)})" if len(values) < len(self.options.seeds) else ""
        return f"{statistics.mean(values):.{digits}f}{spread}{count}"

    def scores(self, run: str, measure: Callable[[int, Path], Json]) -> str:
        results = self.results(run, measure)
        found = [each["validation" if self.options.validation else "test"] for each in results]
        score = self.mean([each["score"] for each in found])
        if any(each.get("diverged") for each in results):
            score += " (after the job lowered its rate)"
        if found and "sites" in found[0]:
            return f"{score}, worst site {self.mean([min(each['sites'].values()) for each in found])}"
        if found and self.options.validation and self.task.head is not Head.CAUSAL_LM and not isinstance(self.task, Documents):
            return f"{score}, loss {statistics.mean(each['loss'] for each in found):.3f}"
        return score

    def cell(self, column: str) -> str:
        sites = list(self.study.sites)
        writes = isinstance(self.task, Chat)
        if self.short and column not in SHORT_COLUMNS:
            return ""
        if column == "federated":
            return self.scores(f"{self.ours}/federated", self.drafted)
        if column == "untrained":
            return self.scores(f"{self.ours}/untrained", partial(self.trained, sites, overlaid(self.options.job, {"rounds": 0}))) if writes else ""
        if column == "rates":
            return f"{self.at_rate(1 / 3)}; {self.at_rate(3)}" if writes else ""
        if column == "needless":
            return self.mean([1 - run["no-call"]["score"] for run in self.federated()]) if "no-call" in self.study.scored else ""
        if column == "shared" and self.task.head is not Head.CAUSAL_LM:
            shared = {"privacy": {"masked": True, "shared-noise": True}, "round": {"cohort": len(sites), "quorum": len(sites)}}
            return self.scores(f"{self.ours}/shared", partial(self.trained, sites, overlaid(self.keys, shared)))
        if column == "largest":
            site = max(sites, key=lambda name: len(self.study.sites[name]))
            return self.scores(f"{self.ours}/alone-{site}", partial(self.trained, [site], self.keys))
        if column == "alone":
            return "; ".join(f"{site} {self.scores(f'{self.ours}/alone-{site}', partial(self.trained, [site], self.keys))}" for site in sites)
        if column == "tfidf":
            suits = isinstance(self.task, (Texts, Documents)) and self.task.head is Head.SEQ_CLS
            return self.scores(column, lambda seed, _: quality_tfidf.scores(self.study, seed)) if suits else ""
        if column == "recall":
            return self.recall() if writes else ""
        if column == "peft" and writes:
            return self.best_pooled_language_model()
        if column == "peft" and not isinstance(self.task, Documents):
            return self.scores(column, lambda seed, _: quality_pooled.lora(self.study, seed))
        if not isinstance(self.task, Classification):
            return ""
        if column == "logistic":
            return self.scores(column, lambda seed, _: quality_pooled.logistic(self.study, seed, self.options.work))
        if column == "opacus":
            return self.scores(column, lambda seed, _: quality_pooled.private_head(self.study, self.epsilon, seed, self.options.work))
        runs = self.results(f"{self.ours}/time", self.timed)
        return "; ".join(f"{clock} {self.mean([run['job'][clock] / run['once'][clock] for run in runs], 2)}" for clock in ("elapsed", "processor"))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--data", type=Path, required=True, help="the directory of the data sets")
    parser.add_argument("--work", type=Path, required=True, help="where results are kept")
    parser.add_argument("--tasks", nargs="+", choices=SUITE, default=list(SUITE))
    parser.add_argument("--bases", nargs="+", default=[None], help="run each task on each of these models in place of its own")
    parser.add_argument("--short-bases", nargs="+", default=[], help="also run a short job of `commands` on each of these language models")
    parser.add_argument("--columns", nargs="+", choices=COLUMNS)
    parser.add_argument("--epsilons", type=float, nargs="+", default=[], help="measure private jobs, such as at 8 3 1")
    parser.add_argument("--seeds", type=int, nargs="+", default=[1, 2, 3])
    parser.add_argument("--job", type=json.loads, default={}, help="keys to lay over each draft, as JSON; null removes one")
    parser.add_argument("--peft-examples", type=int, help="how many examples a pooled language model reads; by default, as many as ours")
    parser.add_argument("--precision", default="auto", help="as simulate's; the peers and the scores stay in float32")
    parser.add_argument("--validation", action="store_true", help="show validation scores in place of test scores, to choose settings")
    parser.add_argument("--cached", action="store_true", help="measure nothing, and show what --work has")
    parser.add_argument("--tributary", type=Path, default=Path(__file__).resolve().parents[2] / "tributary")
    parser.add_argument("--label", default="build", help="names Tributary's results: give another after you rebuild the program")
    parser.add_argument("--cores", type=int, default=1)
    options = parser.parse_args()
    known = PRIVATE_COLUMNS if options.epsilons else PLAIN_COLUMNS
    options.columns = options.columns or known
    if not set(options.columns) <= set(known) or any(epsilon <= 0 for epsilon in options.epsilons):
        parser.error(f"--epsilons must be above 0, and --columns must here be among: {' '.join(known)}")
    if options.epsilons and options.short_bases:
        parser.error("--short-bases is for jobs without privacy: leave it or --epsilons out")
    torch.set_num_threads(options.cores)
    transformers.logging.set_verbosity_error()
    transformers.logging.disable_progress_bar()
    rows = [Row(name, epsilon, options, base) for name in options.tasks for base in options.bases for epsilon in options.epsilons or [0]]
    rows += [Row("commands", 0, options, base, short=True) for base in options.short_bases]
    table = [
        ["task", "validation score" if options.validation else "test score", *(COLUMNS[each] for each in options.columns)],
        ["---", "---", *["---:"] * len(options.columns)],
        *([row.name, row.task.score_name, *map(row.cell, options.columns)] for row in rows),
    ]
    print("\n".join(f"| {' | '.join(cells)} |" for cells in table))
    sys.exit(any(row.failed for row in rows))


if __name__ == "__main__":
    main()
