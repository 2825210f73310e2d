"""Three sites with a table: models, analyses, secure aggregation, a steward and a privacy budget."""
import random
from pathlib import Path

from release import Release

SITES = ["north", "south", "west"]
TABLE = """data:
  features:
    - {name: age, kind: number, range: [20, 90]}
    - {name: smoker, kind: category, values: [never, daily]}
  label: {name: disease, classes: [healthy, ill]}
model: {preset: logistic-regression}
"""
STEPS = "local: {learning-rate: 0.05, batch-size: 32, steps: 3}\n"
COVARIATES = "covariates: [age, {name: smoker, values: [never, daily]}]"
DISEASE = "{name: disease, values: [healthy, ill]}"
ANALYSES = {
    "odds": f"analysis: {{method: logistic, outcome: {DISEASE}, {COVARIATES}}}",
    "hazards": f"analysis: {{method: cox, time: months, event: {DISEASE}, {COVARIATES}}}",
    "trees": f"analysis: {{method: trees, outcome: {DISEASE}, {COVARIATES}, trees: {{count: 2, max-depth: 2}}}}\n"
             "privacy: {masked: true}",
}


def write_patients(name: str, count: int) -> None:
    draw, lines = random.Random(name), ["age,smoker,months,disease"]
    for _ in range(count):
        age, smokes = draw.randint(30, 80), draw.random() < 0.5
        ill = draw.random() < age / 150 + smokes / 5
        lines.append(f"{age},{'daily' if smokes else 'never'},{draw.randint(1, 60)},{'ill' if ill else 'healthy'}")
    Path(f"{name}.csv").write_text("\n".join(lines) + "\n")


def record(release: Release) -> None:
    for site in SITES:
        write_patients(site, 300)
    write_patients("new", 4)
    release.federate({site: f"data: {site}.csv" for site in SITES})
    release.finish("table", TABLE)
    release.finish("masked", TABLE + STEPS + "rounds: 2\nprivacy: {masked: true}")
    release.finish("together", f"objective: statistics\ndata: {{columns: [age, {DISEASE}]}}")
    analyses = ANALYSES if release.since("e71cf6d4") else {}
    for name, keys in analyses.items():
        release.finish(name, keys)

    # A site with a budget takes only private jobs, so it gets its budget now.
    release.kill("north")
    with Path("north.yaml").open("a") as file:
        file.write("privacy: {epsilon: 8, delta: 1.0e-5}\npolicy: {approval: steward}\n")
    release.start_sites("north")
    private = "privacy: {protect: record, epsilon: 2, delta: 1.0e-5"
    release.finish("private", TABLE + private + "}", "north")
    release.restart()
    release.begin("half", TABLE + STEPS + private + ", masked: true}\nrounds: 8", "north")
    release.crash("half")

    simulation = f"simulate --job {'odds' if analyses else 'table'}.yaml --data north.csv --sites 3 --out simulated"
    release.run(simulation)
    release.run("model export --model home/runs/table/models --format onnx --out table.onnx")
    if analyses:
        release.run("model export --model home/runs/trees/models --format xgboost --out trees.json")
    release.keep()

    release.ask(simulation, "client budget --config north.yaml", "client budget --config south.yaml")
    for job in ["table", "masked", "private", "together", *analyses]:
        release.ask(f"model show --model home/runs/{job}/models")
    for job in ["table", "masked", "private", *(name for name in analyses if name != "hazards")]:
        release.ask_to_predict(f"home/runs/{job}/models", "new.csv")
    release.ask_to_predict(str(next(Path("south-home/finished").glob("table.*"))), "new.csv")
    release.ask_about_jobs()
    release.resume(["half"], [])
