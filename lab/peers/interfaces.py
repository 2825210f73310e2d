"""Times each feature through each interface, on a small input and on ten times the usual one, beside a peer or a baseline.

It prints one JSON object, with the figures of each row at both sizes.
"""

import argparse
import contextlib
import csv
import itertools
import json
import os
import re
import sys
import tempfile
import textwrap
from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from interface_clocks import (
    Timed,
    browser,
    call,
    free_port,
    http,
    process,
    running,
    wait_for,
)
from interface_peers import COVARIATES, LABEL, MAX_TOKENS

ROOT = Path(__file__).resolve().parents[2]
DISTRIBUTION = Path(os.environ.get("TRIBUTARY_BENCH_DISTRIBUTION", ROOT / "cli/target/tributary"))
PROGRAM = DISTRIBUTION / "bin/tributary"
ENCODER = "sentence-transformers/all-MiniLM-L6-v2"
WRITER = "HuggingFaceTB/SmolLM2-135M-Instruct"
SITES = ["north", "south", "west"]
ROWS_OF_A_REQUEST = 500

figures: dict[str, dict[str, dict[str, float]]] = defaultdict(dict)


@dataclass(frozen=True)
class Size:
    name: str
    rows: int
    texts: int
    prompts: int
    rounds: int

    def note(self, row: str, ours: Timed, peer: float) -> None:
        figures[row][self.name] = {"seconds": ours.seconds, "peakBytes": ours.peak_bytes, "peer": peer}
        print(f"{row:22} {self.name} {ours.seconds:7.2f} s {ours.peak_bytes / 1e6:6.0f} MB, beside {peer:6.2f} s", file=sys.stderr)


SMALL = Size("small", rows=600, texts=90, prompts=1, rounds=5)
LARGE = Size("large", rows=30_000, texts=3_000, prompts=100, rounds=200)


def command(*words: object) -> Timed:
    return process(PROGRAM, *words)


def peer(*words: object) -> Timed:
    return process(sys.executable, Path(__file__).with_name("interface_peers.py"), *words)


def java(*words: object) -> Timed:
    """With no options but those of the guide, as a user's program."""
    classes = os.pathsep.join(map(str, [DISTRIBUTION / "lib/*", DISTRIBUTION / "lib/engine/*", ROOT / "lab/target/classes"]))
    return process("java", "--add-modules", "jdk.incubator.vector", "-cp", classes, "io.tributary.lab.bench.LibraryCalls", *words)


def python(before: str, **calls: str) -> dict[str, Timed]:
    """Times each statement after the imports, as in a notebook."""
    timed = "".join(f"began = time.perf_counter()\n{code}\nseconds[{name!r}] = time.perf_counter() - began\n" for name, code in calls.items())
    whole = process(sys.executable, "-c", f"import json, time, pandas, tributary\nseconds = {{}}\n{before}\n{timed}print(json.dumps(seconds))")
    return {name: Timed(seconds, whole.peak_bytes) for name, seconds in whole.json().items()}


def deal(files: list[Path], count: int, name: str) -> list[dict[str, str]]:
    """Writes evenly spaced rows to NAME.csv and NAME.json, and deals them out to the sites' files in NAME/."""
    every = [row for file in sorted(files) for row in csv.DictReader(file.read_text("utf-8").split("\n"))]
    rows = [every[at * len(every) // count] for at in range(min(count, len(every)))]
    for row in rows:
        row.pop("patient_nbr", None)  # an analysis refuses several rows of one person
    Path(name).mkdir()
    Path(f"{name}.json").write_text(json.dumps(rows))
    for file, own in [(f"{name}.csv", rows), *((f"{name}/{site}.csv", rows[at :: len(SITES)]) for at, site in enumerate(SITES))]:
        with open(file, "w", newline="", encoding="utf-8") as out:
            writer = csv.DictWriter(out, rows[0])
            writer.writeheader()
            writer.writerows(own)
    return rows


def served(size: Size, kind: str, model: str, rows: list[dict[str, Any]], warm: float) -> None:
    port = free_port()
    with running(PROGRAM, "serve", "--model", model, "--port", port):
        wait_for(lambda: http(port, "/predict", rows[0]))
        size.note(f"{kind}PredictHttp", call(lambda: [http(port, "/predict", some) for some in itertools.batched(rows, ROWS_OF_A_REQUEST, strict=False)]), warm)


def classifier(size: Size, kind: str, rows: list[dict[str, Any]], draft: list[str], fit: Timed, predicted: Callable[[], Timed]) -> None:
    """Every step of a predictor's life, for the data in KIND/ and KIND.csv."""
    job, data, run = f"{kind}.yaml", f"{kind}.csv", f"{kind}-run"
    described, predict = peer("describe", kind), predicted()
    size.note(f"{kind}Draft", command("job", "new", "--from", kind, "--out", job, *draft), described.seconds)
    write_federation(free_port(), {"all": data if kind == "table" else f"{{path: {data}, text: text, label: label}}"})
    size.note(f"{kind}Check", command("client", "data", "--config", "all.yaml", "--job", job), described.seconds)
    size.note(f"{kind}Simulate", command("simulate", "--job", job, "--data", kind, "--out", run), fit.seconds)
    size.note(f"{kind}Evaluate", command("evaluate", "--model", run, "--data", data), predict.seconds)
    size.note(f"{kind}Predict", command("predict", "--model", run, "--data", data, "--out", f"{kind}-answers.csv"), predict.seconds)
    size.note(f"{kind}PredictJava", java("predict", run, f"{kind}.json"), predict.seconds)
    calls = python("", simulate=f"run = tributary.simulate({job!r}, data={kind!r}, quiet=True)", predict=f"run.predict(pandas.read_csv({data!r}))")
    size.note(f"{kind}SimulatePython", calls["simulate"], fit.json()["imported"])
    size.note(f"{kind}PredictPython", calls["predict"], predict.json()["imported"])
    served(size, kind, run, rows, predict.json()["loaded"])


def tables(size: Size, data: Path) -> None:
    rows = deal(list(data.glob("readmission/sites/*.csv")), size.rows, "table")
    fit = peer("fit_table", "table", "table.pickle")
    classifier(size, "table", rows, ["--label", LABEL], fit, lambda: peer("predict_table", "table.csv", "table.pickle"))


def texts(size: Size, data: Path) -> None:
    rows = deal(list(data.glob("sentiment/*.csv")), size.texts, "text")
    draft = ["--model", ENCODER, "--set", "model.tuning.kind=head-only"]
    classifier(size, "text", rows, draft, peer("fit_head", "text", ENCODER), lambda: peer("encode", "text.csv", ENCODER))


def analyses(size: Size, data: Path) -> None:
    deal(list(data.glob("readmission/sites/*.csv")), size.rows, "study")
    for name, work, draft in [
        ("tableOne", "describe", ["table-one"]),
        ("logistic", "odds_ratios", ["logistic", "--label", LABEL, "--covariates", ",".join(COVARIATES)]),
        ("trees", "trees", ["trees", "--label", LABEL]),
    ]:
        command("job", "new", "--from", "study", "--sites", len(SITES), "--out", f"{name}.yaml", "--analysis", *draft)
        size.note(name, command("simulate", "--job", f"{name}.yaml", "--data", "study"), peer(work, "study").seconds)


def prompts(size: Size, data: Path) -> None:
    lines = (data / "commands/six-sites/test.jsonl").read_text().splitlines(keepends=True)[: size.prompts]
    Path("prompts.jsonl").write_text("".join(lines))
    Path("prompts.json").write_text(f"[{','.join(lines)}]")
    answered = peer("answer", "prompts.jsonl", WRITER)
    size.note("promptPredict", command("predict", "--model", WRITER, "--data", "prompts.jsonl", "--max-tokens", MAX_TOKENS), answered.seconds)
    size.note("promptPredictJava", java("answer", WRITER, "prompts.json", MAX_TOKENS), answered.seconds)


def exports(size: Size, data: Path) -> None:
    """The small model is an encoder, and the large one a language model of six times its size."""
    base = ENCODER if size == SMALL else WRITER
    deal(list(data.glob("sentiment/*.csv")), 30, "few")
    job = {"name": "few", "rounds": 0, "model": {"from": base}, "data": {"classes": ["negative", "positive"]} if size == SMALL else {}}
    calls = python(f"run = tributary.simulate({job!r}, data='few', out='few-run', quiet=True)", export="run.export('by-python', format='safetensors')")
    saved = peer("save", "by-peer", base)
    size.note("export", command("model", "export", "--model", "few-run", "--format", "safetensors", "--out", "by-command"), saved.seconds)
    size.note("exportJava", java("export", "few-run", "by-java"), saved.seconds)
    size.note("exportPython", calls["export"], saved.json()["imported"])


def write_federation(admin_port: int, sites: dict[str, str]) -> None:
    """Writes the files of a coordinator, and of sites with their data."""
    port = free_port()
    command("certs", "init")
    Path("coordinator.yaml").write_text(
        textwrap.dedent(f"""
            listen: {{host: 127.0.0.1, port: {port}}}
            admin: {{port: {admin_port}}}
            home: coordinator
            tls: {{certificate: pki/coordinator.pem, key: pki/coordinator-key.pem, ca: pki/ca.pem}}""")
    )
    for site, data in sites.items():
        command("certs", "issue", "--site", site)
        Path(f"{site}.yaml").write_text(
            textwrap.dedent(f"""
                coordinator: {{host: 127.0.0.1, port: {port}}}
                home: {site}
                tls: {{certificate: pki/sites/{site}/site.pem, key: pki/sites/{site}/site-key.pem, ca: pki/sites/{site}/ca.pem}}
                policy: {{require: nothing}}
                data: {data}""")
        )


def federation(size: Size, data: Path) -> None:
    """A running coordinator with three sites. The baseline of a job is its simulation, and that of a page a saved report."""
    deal(list(data.glob("readmission/sites/*.csv")), size.rows, "real")
    command("job", "new", "--from", "real", "--label", LABEL, "--name", "real", "--sites", len(SITES), "--out", "real.yaml")
    draft, port, config = Path("real.yaml").read_text(), free_port(), "--config=coordinator.yaml"

    def job(name: str, more: str = "") -> Path:
        Path(f"{name}.yaml").write_text(draft.replace("name: real", f"name: {name}") + more)
        return Path(f"{name}.yaml")

    def api(path: str, body: object = None) -> Any:
        return http(port, f"/v1/{path}", body, Path("coordinator/admin-token").read_text().strip())

    def over_http(file: Path) -> None:
        api("jobs", file.read_text())
        wait_for(lambda: api(f"jobs/{file.stem}")["job"]["state"] in ("completed", "failed"))

    simulated = command("simulate", "--job", job("simulated"), "--data", "real").seconds
    steps = job("steps", f"rounds: {size.rounds}\nlocal: {{steps: 2, learning-rate: 0.05}}\n")
    in_steps = command("simulate", "--job", steps, "--data", "real").seconds
    described = peer("describe", "real")
    write_federation(port, {site: f"real/{site}.csv" for site in SITES})
    sites = [f"--config={site}.yaml" for site in SITES]
    with running(PROGRAM, "coordinator", "start", config), running(PROGRAM, "client", "start", *sites):
        wait_for(lambda: json.dumps(api("sites")).count('"connected": true') == len(SITES))
        size.note("jobCheck", command("job", "check", config, "--job", job("checked")), described.seconds)
        size.note("jobCheckHttp", call(lambda: api("plan", job("planned").read_text())), described.json()["imported"])
        size.note("job", command("job", "submit", config, "--job", job("by-command"), "--wait"), simulated)
        size.note("jobJava", java("submit", "coordinator", job("by-java")), simulated)
        joined = f"all = tributary.Federation('http://127.0.0.1:{port}', token=open('coordinator/admin-token').read().strip())"
        size.note("jobPython", python(joined, job=f"all.follow(all.submit('{job('by-python')}'), quiet=True)")["job"], simulated)
        size.note("jobHttp", call(lambda: over_http(job("by-http"))), simulated)
        size.note("rounds", command("job", "submit", config, "--job", steps, "--wait"), in_steps)
        size.note("report", command("job", "report", "steps", config, "--out", "report.html"), command("job", "list", config).seconds)
        pages(size, port, link_of(command("coordinator", "page", config)), link_of(command("client", "page", sites[0])))


def link_of(printed: Timed) -> str:
    return str(re.findall(r"http://\S+", printed.printed)[0])


def pages(size: Size, port: int, of_coordinator: str, of_site: str) -> None:
    serving = free_port()
    with running(PROGRAM, "serve", "--model", "coordinator/runs/steps/models", "--port", serving), browser() as show:
        wait_for(lambda: http(serving, "/health"))
        report = min(show(Path("report.html").resolve().as_uri(), "svg").seconds for _ in range(2))
        size.note("jobsPage", show(of_coordinator, "#view-jobs tbody tr"), report)
        size.note("jobPage", show(f"http://127.0.0.1:{port}/#job=steps", "#view-sheet svg"), report)
        size.note("sitePage", show(of_site, "main table"), report)
        size.note("servePage", show(f"http://127.0.0.1:{serving}/", "#model form"), report)


def main() -> None:
    parts = {part.__name__: part for part in (tables, texts, analyses, prompts, exports, federation)}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("data", type=Path, help="a directory with readmission/sites, sentiment and commands/six-sites")
    parser.add_argument("--only", nargs="+", choices=parts, default=list(parts))
    parser.add_argument("--quick", action="store_true", help="take the small input in place of the large one")
    options = parser.parse_args()
    data = options.data.resolve()
    os.environ |= {"PYTHONPATH": str(ROOT / "python"), "PATH": f"{PROGRAM.parent}{os.pathsep}{os.environ['PATH']}"}
    for name, size in itertools.product(options.only, [SMALL] if options.quick else [SMALL, LARGE]):
        with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
            parts[name](size, data)
    print(json.dumps({row: {"large": sizes["small"]} | sizes for row, sizes in figures.items()}))


if __name__ == "__main__":
    main()
