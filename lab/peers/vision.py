"""Measures a site's memory against its number of image files."""

import argparse
import csv
import importlib
import json
import os
import random
import subprocess
import sys
import tempfile
from pathlib import Path

Image = importlib.import_module("PIL.Image")


def simulate(options: argparse.Namespace, job: dict[str, object], data: Path, out: Path) -> list[str]:
    out.with_suffix(".yaml").write_text(json.dumps({"name": "images", **job}))
    one_site = ["--sites", "1", "--threads", str(os.cpu_count())]
    return [options.tributary, "simulate", "--job", f"{out}.yaml", "--data", str(data), "--out", str(out), *one_site]


def memory(options: argparse.Namespace, scratch: Path) -> None:
    """The heap is fixed below the size of the pixels, and the garbage collector's log gives what stays alive."""
    chance = random.Random(0)
    for count in (10_000, 100_000):
        data = scratch / f"files-{count}"
        data.mkdir()
        with (data / "labels.csv").open("w", newline="") as table:
            rows = csv.writer(table)
            rows.writerow(["file", "patient", "label"])
            for index in range(count):
                Image.frombytes("RGB", (4, 4), chance.randbytes(48)).resize((64, 64), 0).save(data / f"{index}.png")
                rows.writerow([f"{index}.png", index // 4, "ab"[index % 2]])
        job = {"rounds": 1, "model": {"from": options.model}, "data": {"classes": ["a", "b"], "held-out-share": 0.01}}
        log = scratch / f"gc-{count}"
        java = f"-Xmx400m -Xlog:gc:file={log}"
        command = simulate(options, job, data / "labels.csv", scratch / f"run-{count}")
        process = subprocess.Popen(command, env={**os.environ, "TRIBUTARY_JAVA_OPTS": java}, stdout=subprocess.DEVNULL)
        _, status, usage = os.wait4(process.pid, 0)
        if status:
            sys.exit(f"the run on {count} files failed")
        alive = max(int(line.split("->")[1].split("M")[0]) for line in log.read_text().splitlines() if "M->" in line)
        print(
            f"{count:,} files with {count * 64 * 64 * 3 >> 20:,} MiB of pixels: "
            f"at most {alive} MiB of heap after a collection, {usage.ru_maxrss >> 10} MiB resident"
        )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--model", default="facebook/dinov2-small")
    parser.add_argument("--tributary", default="tributary")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as scratch:
        memory(options, Path(scratch))


main()
