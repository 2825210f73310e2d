"""Runs the commands of one distribution in the current directory."""
import json
import os
import select
import site
import subprocess
import venv
import zipfile
from pathlib import Path

WARM = Path(__file__).resolve().parents[3] / "cli/src/test/java/io/tributary/cli/WarmCommands.java"
QUICK_START = "-XX:TieredStopAtLevel=1"
PATIENCE = 1200  # seconds; it only turns a hang into a failure, so it is several times the longest step on a slow machine


def install(distribution: Path, directory: Path) -> Path:
    """Returns the bin/ of a Python with the distribution's package and this one's libraries. Sites drop PYTHONPATH."""
    venv.create(directory, symlinks=True)
    (wheel,), (packages,) = distribution.glob("python/*.whl"), directory.glob("lib/*/site-packages")
    with zipfile.ZipFile(wheel) as package:
        package.extractall(packages)
    (packages / "libraries.pth").write_text("\n".join(site.getsitepackages()))
    return directory / "bin"


class Program:
    def __init__(self, distribution: Path, scratch: Path) -> None:
        self.launcher = str(distribution / "bin/tributary")
        self.out, self.err = scratch / "out", scratch / "err"
        self.out.touch()
        self.err.touch()
        self.background: list[subprocess.Popen[bytes]] = []
        self.env = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        self.env["TRIBUTARY_REQUIRE"] = "nothing"  # the upgrade step for the sites of guides up to 0.5.0
        self.env |= {"HF_HUB_OFFLINE": "1", "HF_HOME": str(scratch / "hub"), "HOME": str(scratch / "user"),
                     "TRIBUTARY_THREADS": "1", "TRIBUTARY_JAVA_OPTS": f"{QUICK_START} -Duser.home={scratch}/user"}
        self.env |= {"PATH": f"{install(distribution, scratch / 'venv')}:{self.env['PATH']}", "TRIBUTARY": self.launcher,
                     "CLASSPATH": f"{distribution}/lib/*:{distribution}/lib/engine/*:.",
                     "FLWR_TELEMETRY_ENABLED": "0", "OMP_NUM_THREADS": "1"}
        classes = str(scratch / "classes")
        subprocess.run(["javac", "-J" + QUICK_START, "-proc:none", "-cp", f"{distribution}/lib/*", "-d", classes, WARM], check=True)
        self.warm = subprocess.Popen(
            [self.launcher], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
            env=self.env | {"TRIBUTARY_MAIN": "io.tributary.cli.WarmCommands", "TRIBUTARY_CLASSES": classes,
                            "TRIBUTARY_LIMITS": "-Xmx1g -XX:+UseSerialGC -XX:ReservedCodeCacheSize=160m"})

    def run(self, words: list[str]) -> int:
        """Uses one JVM for all commands, which saves seconds on each."""
        assert self.warm.stdout
        print(json.dumps([str(self.out), str(self.err), *words[1:]]), file=self.warm.stdin, flush=True)
        if not select.select([self.warm.stdout], [], [], PATIENCE)[0] or not (code := self.warm.stdout.readline()):
            raise SystemExit(f"no exit code came from {' '.join(words)}\n{self.err.read_text()}")
        return int(code)

    def parse(self, words: list[str]) -> int:
        return self.run([words[0], "only-parse", *words[1:]])

    def last_lines(self) -> str:
        said = (self.out.read_text(errors="replace") + self.err.read_text(errors="replace")).splitlines()
        said = [line for line in said if not line.startswith("\tat ")]  # the frames of a Java exception
        return "".join("\n    > " + line[:500] for line in said[-6:])

    def launch(self, words: list[str]) -> int:
        return self.process([self.launcher, *words[1:]], self.out)

    def process(self, command: list[str], output: Path) -> int:
        with output.open("w") as out, self.err.open("w") as err:
            return subprocess.run(command, input=b"Hello\n", stdout=out, stderr=err, env=self.env,
                                  timeout=PATIENCE, check=False).returncode

    def start(self, words: list[str]) -> None:
        command = [self.launcher, *words[1:]] if words[0] == "tributary" else words
        with open("background.log", "a") as log:
            self.background.append(subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=self.env))

    def wait(self) -> int:
        """Returns the exit code of the process that was started last."""
        code = self.background[-1].wait(PATIENCE)
        self.background.pop()
        return code

    def stop(self) -> None:
        self.background[-1].terminate()
        self.wait()

    def close(self) -> None:
        for process in self.background:
            process.kill()
            process.wait()
        self.warm.terminate()
        self.warm.wait()
