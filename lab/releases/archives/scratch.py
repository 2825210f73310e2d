"""Two sites train a tiny language model from scratch."""
import json
from pathlib import Path

import tuning
from release import SERVED, Release, get

JOB = """model: {vocabulary-size: 256, width: 4, layers: 1, heads: 1, feed-forward-width: 8, context-length: 16}
local: {learning-rate: 0.02, batch-size: 4, steps: 3}
"""


def record(release: Release) -> None:
    tuning.write_texts()
    Path("texts").mkdir()
    for site in tuning.SITES:
        Path(f"texts/{site}.txt").write_text(Path(f"{site}.csv").read_text())
    release.federate(tuning.site_files())
    release.finish("done", JOB + "rounds: 2")
    release.begin("half", JOB + "rounds: 20")
    release.crash("half")
    simulation = "simulate --job done.yaml --data texts --sites 4 --out simulated"
    release.run(simulation)
    release.crash_simulation("--job half.yaml --data texts --sites 4", "half-simulated")
    release.run("model export --model home/runs/done/models --format safetensors --out exported")
    release.run("model import --from exported --out imported")
    release.keep()

    release.ask(simulation, "model show --model home/runs/done/models", "model show --model imported",
                f"log show half {SERVED}", "client receipts verify --config north.yaml",
                "generate --model home/runs/done/models --prompt the --max-tokens 8 --temperature 0")
    release.ask_about_jobs()
    release.note("answers.tsv", "GET /v1/jobs/done/spec", get("/v1/jobs/done/spec"))
    summary = json.dumps(release.json(f"job wait done {SERVED}"))
    (release.stored / "summary.json").write_text(summary.replace(f"{Path.cwd()}/", ""))
