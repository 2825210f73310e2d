"""Fine-tunes MiniLM at two sites on the stand-in, kills one, and compares the result with the CPU's.

Usage: federation.py PROGRAM DIRECTORY. lab/cuda/rehearse calls it with a CUDA build.
"""

import json
import os
import socket
import subprocess
import sys
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

MESSAGES = Path(__file__).resolve().parents[2] / "examples" / "messages"
MAX_WAIT_SECONDS = 600
JOB = {
    "name": "rehearsal",
    "rounds": 2,
    "sites": ["north", "south"],
    "model": {"from": "sentence-transformers/all-MiniLM-L6-v2"},
    "data": {"classes": ["visit", "bill"], "held-out-share": 0.25},
    "local": {"steps": 3, "batch-size": 8},
    "round": {"quorum": 2},
}


class Federation(ExitStack[bool | None]):
    """A coordinator with the job. Leaving the context ends all processes."""

    def __init__(self, program: str, directory: Path, pki: Path) -> None:
        super().__init__()
        self.program, self.directory, self.pki = program, directory, pki
        directory.mkdir()
        with socket.create_server(("127.0.0.1", 0)) as free:
            self.address = {"host": "127.0.0.1", "port": free.getsockname()[1]}
        (directory / "job.yaml").write_text(json.dumps(JOB))
        settings = {"listen": self.address, "admin": {"port": 0}, "tls": {"directory": str(pki)}}
        self.coordinator = self.start("coordinator", settings, "coordinator start --job job.yaml --output json", {})

    def start(self, name: str, settings: dict[str, dict[str, object]], command: str, variables: dict[str, str]) -> subprocess.Popen[bytes]:
        (self.directory / f"{name}.yaml").write_text(json.dumps({"home": name, **settings}))
        with (self.directory / f"{name}.log").open("a") as log:
            words = [self.program, *command.split(), "--config", f"{name}.yaml"]
            process = subprocess.Popen(words, cwd=self.directory, env=os.environ | variables, stdout=log, stderr=log)
        self.callback(process.wait)
        self.callback(process.kill)
        return process

    def site(self, name: str, precision: str = "auto", **variables: str) -> subprocess.Popen[bytes]:
        keys = self.pki / "sites" / name
        settings: dict[str, dict[str, object]] = {
            "coordinator": self.address,
            "tls": {"certificate": f"{keys}/site.pem", "key": f"{keys}/site-key.pem", "ca": f"{keys}/ca.pem"},
            "data": {"path": str(MESSAGES / f"{name}.csv"), "text": "text", "label": "topic"},
            "policy": {"require": "nothing"},
            "training": {"precision": precision},
        }
        return self.start(name, settings, "client start", variables)

    def log(self, name: str) -> str:
        return (self.directory / f"{name}.log").read_text()

    def wait(self, what: str, condition: Callable[[], bool]) -> None:
        deadline = time.monotonic() + MAX_WAIT_SECONDS
        while not condition():
            logs = "\n".join(f"{file.name}:\n{file.read_text()[-3000:]}" for file in self.directory.glob("*.log"))
            over = self.coordinator.poll() is not None or "CUDA stand-in:" in logs or time.monotonic() > deadline
            if over and not condition():
                sys.exit(f"{logs}\nERROR waited in vain for {what}")
            time.sleep(0.05)  # Nothing announces a new line in another process's log.

    def expect(self, name: str, text: str) -> None:
        self.wait(f"{name} to log '{text}'", lambda: text in self.log(name))

    def losses(self) -> tuple[float, float]:
        """The validation loss before and after the job."""
        self.wait("the job to complete", lambda: self.coordinator.poll() == 0)
        summary = json.loads(self.log("coordinator").splitlines()[-1])
        return summary["heldOutLossInitial"], summary["heldOutLossFinal"]


def main() -> None:
    program, directory = sys.argv[1], Path(sys.argv[2]).resolve()
    pki = directory / "pki"
    for words in (["init"], ["issue", "--site", "north"], ["issue", "--site", "south"]):
        subprocess.run([program, "certs", *words, "--dir", pki], check=True, capture_output=True)

    with Federation(program, directory / "gpu", pki) as gpus:
        gpus.site("north")
        south = gpus.site("south", STAND_IN_CAPABILITY="75")
        gpus.expect("north", "bfloat16 on tensor cores")
        gpus.expect("south", "scaled float16 on tensor cores")
        gpus.expect("south", "trained: update")
        south.kill()
        south.wait()
        gpus.site("south", STAND_IN_CAPABILITY="75")
        before, found = gpus.losses()
    with Federation(program, directory / "cpu", pki) as cpus:
        for name in ("north", "south"):
            cpus.site(name, "float32", TRIBUTARY_BACKEND="cpu")  # A reference must not round, and auto takes int8.
        _, expected = cpus.losses()
    print(f"With a killed site, the validation loss fell from {before:.4f} to {found:.4f}; on the CPU, to {expected:.4f}")
    if not abs(found - expected) < 0.05 * (before - expected):
        sys.exit("ERROR these differ by more than 5 % of the gain")

    with Federation(program, directory / "unfit", pki) as unfit:
        unfit.site("north", STAND_IN_CAPACITY_BYTES=str(64 << 20))
        unfit.site("south")
        unfit.expect("coordinator", "the GPU is full")
    print("A site with a full GPU told the coordinator so.")


if __name__ == "__main__":
    main()
