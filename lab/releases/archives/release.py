"""Runs one release's build in the current directory, and collects what it stores and answers."""
import json
import os
import shutil
import signal
import socket
import subprocess
import time
import urllib.error
import urllib.request
import zipfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[3]
COMMANDS = ROOT / "lab/src/test/java/io/tributary/lab/ReleaseCommands.java"
RELEASES = [line for line in (ROOT / "packaging/bom/releases").read_text().splitlines() if line and not line.startswith("#")]
QUICK_START = "-XX:TieredStopAtLevel=1"
PATIENCE = 600  # seconds; it only turns a hang into a failure
SERVED = "--config coordinator.yaml"
# For a release that has no default for one of these keys.
REQUIRED = {"rounds": "5", "local": "{learning-rate: 0.02, batch-size: 8, steps: 3}"}


def wait_for(what: str, condition: Callable[[], object], pause: float = 0.5) -> None:
    deadline = time.monotonic() + PATIENCE
    while not condition():
        if time.monotonic() > deadline:
            raise SystemExit(f"never came true: {what}")
        time.sleep(pause)


def has_committed(directory: str) -> bool:
    rounds = Path(directory, "rounds.jsonl")
    return rounds.exists() and '"committed"' in rounds.read_text()


def get(route: str) -> Any:
    """Asks the coordinator, which costs far less than a command. Returns None while it is busy."""
    port = json.loads(Path("home/endpoint.json").read_text())["adminPort"]
    request = urllib.request.Request(f"http://127.0.0.1:{port}{route}",
                                     headers={"Authorization": "Bearer " + Path("home/admin-token").read_text().strip()})
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as answer:
            return json.load(answer)
    except urllib.error.HTTPError as error:
        if error.code != 503:
            raise
        return None


class Release:
    def __init__(self, commit: str, distribution: Path, scratch: Path) -> None:
        self.commit, self.scratch = commit, scratch
        self.launcher = str(distribution / "bin/tributary")
        self.out, self.err, self.stored = scratch / "out", scratch / "err", scratch / "stored"
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.sites: list[str] = []
        # The cache is left out of the archive, as a user may delete it.
        self.env = os.environ | {"TRIBUTARY_REQUIRE": "nothing",
                                 "TRIBUTARY_CACHE": str(scratch / "cache"), "TRIBUTARY_JAVA_OPTS": QUICK_START,
                                 "TRIBUTARY_THREADS": "1", "OMP_NUM_THREADS": "1", "HF_HUB_OFFLINE": "1"}
        self.warm = subprocess.Popen(
            ["java", QUICK_START, "-XX:+UseSerialGC", "-Djava.awt.headless=true", f"-Dtributary.dist={distribution}",
             "-cp", f"{distribution}/lib/*:{distribution}/lib/engine/*", COMMANDS, self.out, self.err],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=self.env)

    def since(self, commit: str) -> bool:
        return RELEASES.index(self.commit) >= RELEASES.index(commit)

    def succeeds(self, command: str) -> bool:
        assert self.warm.stdout
        print(command, file=self.warm.stdin, flush=True)
        return int(self.warm.stdout.readline()) == 0

    def run(self, command: str) -> str:
        if not self.succeeds(command):
            raise SystemExit(f"{command}\n{self.out.read_text()}{self.err.read_text()}")
        return self.out.read_text()

    def json(self, command: str) -> Any:
        return json.loads(self.run(command + " --output json").splitlines()[-1])

    def start(self, name: str, command: str) -> None:
        with (self.scratch / f"{name}.log").open("a") as log:
            self.processes[name] = subprocess.Popen(
                [self.launcher, *command.split()], stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=self.env)

    def kill(self, *names: str) -> None:
        for name in names:
            self.processes[name].kill()
        for name in names:
            self.processes.pop(name).wait()

    def federate(self, sites: dict[str, str]) -> None:
        """Starts a coordinator and these sites, each with the given rest of its file."""
        with socket.create_server(("127.0.0.1", 0)) as free:
            address = f"{{host: 127.0.0.1, port: {free.getsockname()[1]}}}"
        Path("coordinator.yaml").write_text(
            f"listen: {address}\nadmin: {{port: 0}}\nhome: home\nlimits: {{max-running-jobs: 8}}\n"
            "tls: {certificate: pki/coordinator.pem, key: pki/coordinator-key.pem, ca: pki/ca.pem}\n")
        self.run("certs init --dir pki --host 127.0.0.1 --days 3640")
        self.sites = list(sites)
        for site, rest in sites.items():
            self.run(f"certs issue --dir pki --site {site} --days 3630")
            keys = f"pki/sites/{site}"
            Path(f"{site}.yaml").write_text(
                f"coordinator: {address}\nreconnect: {{first-millis: 100, longest-millis: 500}}\nhome: {site}-home\n"
                f"tls: {{certificate: {keys}/site.pem, key: {keys}/site-key.pem, ca: {keys}/ca.pem}}\n{rest}\n")
        self.start_sites(*sites)
        self.serve()

    def start_sites(self, *sites: str) -> None:
        for site in sites:
            self.start(site, f"client start --config {site}.yaml")

    def serve(self) -> None:
        endpoint = Path("home/endpoint.json")
        endpoint.unlink(missing_ok=True)
        self.start("coordinator", f"coordinator start {SERVED}")
        wait_for("the coordinator serves", lambda: endpoint.exists() and endpoint.stat().st_size)
        wait_for("the coordinator answers", lambda: get("/v1/jobs") is not None)

    def restart(self) -> None:
        """A coordinator that stops empties its write-ahead log, which would be most of the archive."""
        self.processes["coordinator"].terminate()
        self.processes["coordinator"].wait()
        self.serve()

    def write_job(self, name: str, keys: str) -> None:
        Path(f"{name}.yaml").write_text(
            f"name: {name}\n{keys}\n"
            f"round: {{cohort: {len(self.sites)}, start-wait-millis: 120000, rejoin-grace-millis: 120000}}\n")

    def submit(self, name: str, keys: str, steward: str = "") -> None:
        self.write_job(name, keys)
        while not self.succeeds(f"job submit --job {name}.yaml {SERVED}"):
            missing = [key for key in REQUIRED if f": {key} is missing" in self.err.read_text()]
            if not missing:
                raise SystemExit(self.err.read_text())
            keys += f"\n{missing[0]}: {REQUIRED[missing[0]]}"
            self.write_job(name, keys)
        if steward:
            wait_for(f"{steward} is asked", lambda: self.succeeds(f"client explain {name} --config {steward}.yaml"))
            self.run(f"client approve {name} --config {steward}.yaml")

    def state(self, job: str) -> str:
        view = next((view for view in get("/v1/jobs") or [] if view["job"] == job), {"state": "unknown"})
        if view["state"] in ("failed", "stopped"):
            raise SystemExit(str(view))
        return str(view["state"])

    def await_end(self, job: str) -> None:
        wait_for(f"{job} completes", lambda: self.state(job) == "completed")

    def finish(self, name: str, keys: str, steward: str = "") -> None:
        self.submit(name, keys, steward)
        self.await_end(name)

    def begin(self, name: str, keys: str, steward: str = "") -> None:
        """Holds the job after its first rounds, until `crash`."""
        self.submit(name, keys, steward)
        wait_for(f"{name} commits a round", lambda: has_committed(f"home/runs/{name}"), 0.02)
        self.run(f"job pause {name} {SERVED}")
        wait_for(f"{name} pauses", lambda: self.state(name) == "paused")

    def crash(self, *jobs: str) -> None:
        """Kills every process while the jobs wait for one site."""
        self.processes[self.sites[-1]].send_signal(signal.SIGSTOP)
        for job in jobs:
            self.run(f"job resume {job} {SERVED}")
        wait_for("the jobs run", lambda: all(self.state(job) == "running" for job in jobs))
        self.kill(*self.processes)

    def crash_simulation(self, options: str, out: str) -> str:
        command = f"simulate {options} --out {out}"
        self.start(out, command)
        wait_for(f"{out} commits a round", lambda: has_committed(out), 0.02)
        self.kill(out)
        return command

    def keep(self) -> None:
        """Sets aside what is stored now, because asking and resuming change it."""
        shutil.copytree(".", self.stored)

    def note(self, file: str, question: str, answer: object) -> None:
        text = json.dumps(answer, separators=(",", ":")).replace(f"{Path.cwd()}/", "")
        with (self.stored / file).open("a") as answers:
            print(question, text, sep="\t", file=answers)

    def ask(self, *questions: str) -> None:
        for question in questions:
            self.note("answers.tsv", question, self.json(question))

    def ask_to_predict(self, model: str, data: str) -> None:
        question = f"predict --model {model} --data {data}"
        self.note("answers.tsv", question, [line.split(",") for line in self.run(question).splitlines()])

    def ask_about_jobs(self) -> None:
        jobs = sorted(run.name for run in Path("home/runs").iterdir())
        named = "" if self.since("b3dad301") else "--run "
        logs = [f"log verify {named}{job} {SERVED}" for job in jobs]
        stored = [self.json(log) for log in logs]
        self.serve()
        self.ask(*logs, *(f"job show {job} {SERVED}" for job in jobs))
        if stored != [self.json(log) for log in logs]:
            raise SystemExit("the restart committed a round, so the answers do not describe what was stored: record again")
        for site in self.sites:
            self.ask(f"client receipts list --config {site}.yaml")

    def resume(self, jobs: list[str], simulations: list[str]) -> None:
        """Notes the last round with which the release itself ends each unfinished thing."""
        self.start_sites(*self.sites)
        for job in jobs:
            self.await_end(job)
            self.note_last_round(job, f"home/runs/{job}")
        self.kill(*self.processes)
        for command in simulations:
            self.run(command)
            self.note_last_round(command, command.split()[-1])

    def note_last_round(self, what: str, directory: str) -> None:
        self.note("endings.tsv", what, json.loads(Path(directory, "rounds.jsonl").read_text().splitlines()[-1]))

    def pack(self, archive: Path) -> None:
        with zipfile.ZipFile(archive, "x", zipfile.ZIP_DEFLATED, compresslevel=9) as packed:
            for path in sorted(self.stored.rglob("*")):
                packed.write(path, path.relative_to(self.stored))

    def close(self) -> None:
        self.kill(*self.processes)
        self.warm.kill()
        self.warm.wait()
