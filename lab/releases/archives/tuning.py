"""Two sites with texts fine-tune tiny pretrained models."""
import json
import struct
from pathlib import Path

import tiny_models
from release import Release

SITES = ["north", "south"]
CLASSES = "data: {classes: [drought, flood]}\n"
STEPS = "local: {learning-rate: 0.02, batch-size: 4, steps: 2}\n"
WRITER = "model: {from: decoder}\n"


def write_texts() -> None:
    for site, count in zip([*SITES, "new"], [40, 20, 2], strict=True):
        Path(f"{site}.csv").write_text("text,label\n" + "".join(
            f"the {site} river rose by {n} inches,flood\nno rain in the {site} for {n} days,drought\n" for n in range(count)))


def record(release: Release) -> None:
    write_texts()
    tiny_models.encoder(Path("encoder"), [])
    coarsen(Path("encoder/model.safetensors"))
    if release.since("e71cf6d4"):
        from_bases(release)
    else:
        from_imported_weights(release)


def coarsen(file: Path) -> None:
    """Every home keeps copies of a base model, and weights with few distinct values compress well."""
    data = file.read_bytes()
    start = 8 + int.from_bytes(data[:8], "little")
    file.write_bytes(data[:start] + b"".join(
        struct.pack("<f", round(weight * 4) / 4) for (weight,) in struct.iter_unpack("<f", data[start:])))


def site_files(more: str = "") -> dict[str, str]:
    return {site: f"data: {{path: {site}.csv, format: csv, text: text, label: label}}\n{more}" for site in SITES}


def from_bases(release: Release) -> None:
    tiny_models.decoder(Path("decoder"))
    coarsen(Path("decoder/model.safetensors"))
    release.federate(site_files())
    release.finish("classifier", "model: {from: encoder}\n" + CLASSES)
    release.finish("writer", WRITER + STEPS + "rounds: 2")
    release.restart()
    unfinished = {"half-classifier": "model: {from: encoder, tuning: {kind: lora}}\n" + CLASSES + STEPS + "rounds: 10",
                  "half-writer": WRITER}
    # Only these two releases have the key `defaults`.
    if release.commit in ("faa16011", "6c9dd12d1"):
        unfinished["half-pinned"] = WRITER + "defaults: 0.3.0"
        # Stated rounds keep a job on free text under the rule for prose of 0.4.0.
        unfinished["half-prose"] = WRITER + "rounds: 20" + ("\ndefaults: 0.4.0" if release.since("6c9dd12d1") else "")
    for name, keys in unfinished.items():
        release.begin(name, keys)
    release.crash(*unfinished)

    data = "--data north.csv --text text --label label --sites 2"
    simulation = f"simulate --job classifier.yaml {data} --out simulated"
    release.run(simulation)
    simulations = [release.crash_simulation(f"--job {job}.yaml {data}", f"{job}-simulated")
                   for job in unfinished if job != "half-classifier"]
    for job, form in [("classifier", "safetensors"), ("writer", "safetensors"), ("writer", "peft")]:
        release.run(f"model export --model home/runs/{job}/models --format {form} --out {job}-{form}")
    release.keep()

    release.ask(simulation)
    for job in ["classifier", "writer", *unfinished]:
        release.ask(f"model show --model home/runs/{job}/models")
    at_site = {job: str(next(Path("south-home/finished").glob(f"{job}.*"))) for job in ("classifier", "writer")}
    for model in ["home/runs/classifier/models", "home/runs/half-classifier/models", at_site["classifier"], "simulated"]:
        release.ask_to_predict(model, "new.csv --text text")
    for model in ["home/runs/writer/models", at_site["writer"]]:
        release.ask(f"generate --model {model} --prompt the --max-tokens 8 --temperature 0 --repetition-penalty 9")
    if release.since("d3dfaffe"):
        release.ask("evaluate --model home/runs/writer/models --data north.csv --text text")
    release.ask_about_jobs()
    release.resume(list(unfinished), simulations)


def from_imported_weights(release: Release) -> None:
    """Before `model.from`, a job named the digest of an imported model."""
    release.federate(site_files("tokenizer: encoder/tokenizer.json"))
    release.run("model import --from encoder --head classification --classes 2 --context-length 48 --out home/imported/encoder")
    imported = json.loads(Path("home/imported/encoder/model.json").read_text())
    model = imported["model"] | {"initial-weights": imported["digest"],
                                 "tuning": {"kind": "lora", "rank": 2, "alpha": 4, "targets": ["attention.input"]}}
    keys = f"model: {json.dumps(model)}\n{CLASSES}{STEPS}"
    release.finish("classifier", keys + "rounds: 2")
    release.begin("half-classifier", keys + "rounds: 10")
    release.crash("half-classifier")
    release.run("model export --model home/runs/classifier/models --format safetensors --tokenizer encoder/tokenizer.json"
                " --out classifier-safetensors")
    release.keep()

    named = "--model " if release.since("b3dad301") else ""
    release.ask(f"model show {named}home/runs/classifier/models")
    if release.since("b3dad301"):
        release.ask_to_predict("home/runs/classifier/models", "new.csv --text text")
    release.ask_about_jobs()
    release.resume(["half-classifier"], [])
