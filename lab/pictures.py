#!/usr/bin/env python3
"""Makes the pictures in docs/pictures anew, from real runs of this checkout. Needs Chromium.

Each run's files and output stay in lab/target/runs, where the text that the manual quotes can be read.
"""

import argparse
import os
import re
import shutil
import subprocess
from collections.abc import Callable
from functools import partial
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
PICTURES = ROOT / "docs/pictures"
RUNS = ROOT / "lab/target/runs"


def run(name: str, commands: str) -> Path:
    """Runs them in an empty directory that has the examples."""
    directory = RUNS / name
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    (directory / "examples").symlink_to(ROOT / "examples")
    log = directory / "output.txt"
    with log.open("w") as output:
        failed = subprocess.call(["bash", "-e", "-c", commands], cwd=directory, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
    if failed:
        raise SystemExit(f"{name} failed: read {log}")
    return directory


def screenshot(report: Path, name: str, parts: list[str], height: int) -> None:
    """Shows those parts of a report whose headings begin with one of these words. The empty word keeps all."""
    script = f"""<script>for (const part of document.querySelectorAll('section')) {{
        const heading = part.querySelector('h1, h2')?.textContent ?? '';
        if (!{parts!r}.some(start => heading.startsWith(start))) part.remove(); }}</script>"""
    page = report.with_name("screenshot.html")
    page.write_text(re.sub(r"<meta http-equiv[^>]*>", "", report.read_text()) + script)  # a report forbids scripts
    offline = ["--disable-background-networking", "--host-resolver-rules=MAP * ~NOTFOUND"]
    window = [f"--window-size=1100,{height}", "--hide-scrollbars", f"--screenshot={PICTURES / name}.png"]
    subprocess.run(["chromium", "--headless", "--no-sandbox", *offline, *window, page.as_uri()], check=True, capture_output=True)


def tutorial(name: str, report: str, parts: list[str], height: int) -> None:
    blocks = re.findall(r"(?ms)^```sh\n(.*?)^```$", (ROOT / f"docs/tutorials/{name}.md").read_text())
    screenshot(run(name, "".join(blocks)) / report, name, parts, height)


def demo() -> None:
    directory = run("demo", "tributary demo --home home\ntributary job report demo --config home/coordinator/coordinator.yaml --out report.html")
    screenshot(directory / "report.html", "demo", ["Validation loss"], 525)


def page() -> None:
    tests = ["-Dit.test=OverviewIT,StewardPageIT", "-Dtest=none", "-Dsurefire.failIfNoSpecifiedTests=false", "-Dfailsafe.failIfNoSpecifiedTests=false"]
    subprocess.run(["mvn", "-q", "-Pslow", "-pl", "lab", "-am", *tests, "verify"], cwd=ROOT, check=True)
    for taken, name in ("overview", "page"), ("predictor", "new-job"), ("steward-jobs", "site"):
        shutil.copy(ROOT / f"lab/target/pictures/{taken}.png", PICTURES / f"{name}.png")


MAKERS: dict[str, Callable[[], None]] = {
    "demo": demo,
    "fine-tune-a-model": partial(tutorial, "fine-tune-a-model", "clinic/run/report.html", [""], 757),
    "classify-images": partial(tutorial, "classify-images", "scans/run/report.html", [""], 800),
    "hospitals": partial(tutorial, "hospitals", "hospitals/odds.html", ["Forest"], 300),
    "simulate-an-experiment": partial(tutorial, "simulate-an-experiment", "experiment/study/report.html", ["loss", "accuracy"], 430),
    "page": page,
}

if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", help=f"of {', '.join(MAKERS)}. Default: all")
    parser.add_argument("--distribution", type=Path, default=ROOT / "cli/target/tributary")
    options = parser.parse_args()
    os.environ["PATH"] = f"{options.distribution / 'bin'}{os.pathsep}{os.environ['PATH']}"
    for each in options.names or MAKERS:
        print(f"making {each}", flush=True)
        MAKERS[each]()
