"""Plays one job at real sites, of which one may come late and one may be lost."""
from __future__ import annotations

import json
import shutil
import signal
import subprocess
import time
import urllib.request
from collections.abc import Callable
from enum import Enum, auto
from pathlib import Path
from typing import Any, NamedTuple

from outcomes import Outcome, observe
from program import PATIENCE, Program

HERE = Path("federation")
CONFIG = str(HERE / "coordinator.yaml")
JOB = "job.yaml"  # beside the models
# Users have half a minute. It decides no outcome here, because no lost site comes back.
GRACE = "round: {rejoin-grace-millis: 1000}\n"
STALL_SECONDS = 30


class Fate(Enum):
    PRESENT = auto()
    LATE = auto()  # the coordinator has met it, but it is away until the job has begun
    LOST = auto()  # for good, as the job begins


class Site(NamedTuple):
    name: str
    data: str
    fate: Fate = Fate.PRESENT
    policy: str = ""  # PIN stands for the job's digest


class Inputs(NamedTuple):
    """What the release itself wrote."""
    job: str
    pin: str


class Federation(NamedTuple):
    name: str
    job: str | None
    suffix: str
    sites: list[Site]
    simulated: bool = False

    def inputs(self, program: Program) -> Inputs:
        self.write_data(program)
        first = self.sites[0]
        if self.job is None:
            run(program, f"job new --from {HERE}/data/{first.name}{self.suffix} --label outcome --out {HERE}/draft.yaml")
        job = (self.job or (HERE / "draft.yaml").read_text().replace("name: outcome\n", "name: job\n", 1)) + GRACE
        Path(JOB).write_text(job)
        if not any("PIN" in site.policy for site in self.sites):
            return Inputs(job, "")
        # Up to 0.3.0, a pin covers only a stated cohort.
        job = job.replace(GRACE, GRACE.replace("{", f"{{cohort: {len(self.sites)}, quorum: 2, "))
        Path(JOB).write_text(job)
        self.write_site(first, 1, "")
        explained = run(program, f"client explain --config {HERE}/{first.name}.yaml --job {JOB} --output json")
        return Inputs(job, json.loads(explained.splitlines()[-1])["job-digest"])

    def write_data(self, program: Program) -> None:
        shutil.rmtree(HERE, ignore_errors=True)
        (HERE / "data").mkdir(parents=True)
        Path("background.log").write_text("")
        run(program, f"certs init --dir {HERE}/pki")
        for site in self.sites:
            (HERE / "data" / (site.name + self.suffix)).write_text(site.data)
            run(program, f"certs issue --dir {HERE}/pki --site {site.name}")

    def write_site(self, site: Site, port: int, pin: str) -> None:
        keys = f"pki/sites/{site.name}"
        columns = ", text: text, label: label" if site.data.startswith("text,") else ""
        (HERE / f"{site.name}.yaml").write_text(
            f"coordinator: {{host: 127.0.0.1, port: {port}}}\nhome: {site.name}-home\nadmin: {{port: 0}}\n"
            f"tls: {{certificate: {keys}/site.pem, key: {keys}/site-key.pem, ca: {keys}/ca.pem}}\n"
            f"data: {{path: data/{site.name}{self.suffix}{columns}}}\npolicy: {{{site.policy.replace('PIN', json.dumps(pin))}}}\n")

    def play(self, program: Program, inputs: Inputs) -> Outcome:
        self.write_data(program)
        Path(JOB).write_text(inputs.job)
        if self.simulated:
            code = program.run(f"tributary simulate --job {JOB} --data {HERE}/data --out {HERE}/run".split())
            return observe("failed" if code else "completed", HERE / "run/rounds.jsonl")
        try:
            return observe(self.play_at_sites(program, inputs.pin), HERE / "home/runs/job/rounds.jsonl")
        finally:
            while program.background:
                kill(program.background.pop())

    def play_at_sites(self, program: Program, pin: str) -> str:
        Path(CONFIG).write_text("listen: {host: 127.0.0.1, port: 0}\nadmin: {port: 0}\nhome: home\ntls: {directory: pki}\n")
        program.start(["tributary", "coordinator", "start", "--config", CONFIG])
        wait((HERE / "home/endpoint.json").exists)
        for site in self.sites:
            self.write_site(site, endpoint()["port"], pin)
        processes = {fate: self.start(program, fate) for fate in Fate if self.named(fate)}
        wait(lambda: all(f"site={site.name} connected from" in log() for site in self.sites))
        if Fate.LATE in processes:
            # The site must have had its say. Only a job that is checked shows that in every release.
            program.run(f"tributary job check --config {CONFIG} --job {JOB}".split())
            kill(processes[Fate.LATE])
            wait(lambda: all(f"site={name} disconnected" in log() for name in self.named(Fate.LATE)))
        run(program, f"job submit --config {CONFIG} --job {JOB}")
        wait(lambda: listed()["state"] != "queued")
        # A tiny job would be over before a late site has started.
        processes[Fate.PRESENT].send_signal(signal.SIGSTOP)
        if Fate.LOST in processes:
            kill(processes[Fate.LOST])
        if Fate.LATE in processes:
            self.start(program, Fate.LATE)
            wait(lambda: all(has_answered(name) for name in self.named(Fate.LATE)))
        processes[Fate.PRESENT].send_signal(signal.SIGCONT)
        return end()

    def named(self, fate: Fate) -> list[str]:
        return [site.name for site in self.sites if site.fate == fate]

    def start(self, program: Program, fate: Fate) -> subprocess.Popen[bytes]:
        program.start(["tributary", "client", "start", *(f"--config={HERE}/{name}.yaml" for name in self.named(fate))])
        return program.background[-1]


def run(program: Program, command: str) -> str:
    if program.run(["tributary", *command.split()]):
        raise SystemExit(f"{command} failed:\n{program.out.read_text()}{program.err.read_text()}")
    return program.out.read_text()


def kill(process: subprocess.Popen[bytes]) -> None:
    process.kill()
    process.wait()


def log() -> str:
    return Path("background.log").read_text(errors="replace")


def wait(condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + PATIENCE
    while not condition():
        if time.monotonic() > deadline:
            raise SystemExit(f"a federation hangs:\n{log()[-3000:]}")
        time.sleep(0.02)


def endpoint() -> Any:
    return json.loads((HERE / "home/endpoint.json").read_text())


def listed() -> Any:
    request = urllib.request.Request(f"http://127.0.0.1:{endpoint()['adminPort']}/v1/jobs",
                                     headers={"Authorization": "Bearer " + (HERE / "home/admin-token").read_text().strip()})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=PATIENCE) as answer:
        return next(job for job in json.load(answer) if job["job"] == "job")


def has_answered(site: str) -> bool:
    return not (listed().get("missingSites") or {}).get(site, "").startswith(("not connected", "no answer yet"))


def end() -> str:
    """Returns the job's last state, or "stalled" once it has lacked its quorum for long."""
    deadline = time.monotonic() + PATIENCE
    advanced = time.monotonic()
    while time.monotonic() < min(deadline, advanced + STALL_SECONDS):
        job = listed()
        if job["state"] in ("completed", "failed", "stopped"):
            return str(job["state"])
        if not job.get("waitsForSites"):
            advanced = time.monotonic()
        time.sleep(0.25)
    return "stalled"
