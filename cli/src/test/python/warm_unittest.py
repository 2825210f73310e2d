"""Runs unittest with one JVM for all simulations of a trainer, since starting Java is most of what a small one costs.

Every other command still gets a process of its own.
"""

import json
import os
import select
import subprocess
import unittest
from pathlib import Path

CLASSES = Path(__file__).resolve().parents[3] / "target" / "test-classes"


class WarmSimulation:
    """Stands for the process of one simulation. Killing it kills the shared JVM, and the next one starts another."""

    java = None

    def __init__(self, words, stdout, stderr):
        if self.java is None or self.java.poll() is not None:
            WarmSimulation.java = start_java(words[0])
        self.pid, self.returncode = self.java.pid, None
        self.java.stdin.write(json.dumps([stdout.name, stderr.name, *words[1:]]).encode() + b"\n")

    def poll(self):
        if self.returncode is None and select.select([self.java.stdout], [], [], 0)[0]:
            line = self.java.stdout.readline()
            self.returncode = int(line) if line else self.java.wait()
        return self.returncode

    def wait(self):
        """The package waits only for a simulation that it has killed."""
        self.returncode = self.java.wait()
        return self.returncode


def start_java(launcher):
    environment = {
        **os.environ,
        "TRIBUTARY_MAIN": "io.tributary.cli.WarmCommands",
        "TRIBUTARY_CLASSES": str(CLASSES),
        "TRIBUTARY_LIMITS": "-XX:+UseSerialGC -Xmx1g -Dtributary.client.log.level=ERROR",
        "TRIBUTARY_LOG_LEVEL": "WARN",
    }
    pipe = subprocess.PIPE
    return subprocess.Popen([launcher], 0, stdin=pipe, stdout=pipe, cwd=CLASSES, env=environment, start_new_session=True)


class Popen(subprocess.Popen):
    def __new__(cls, args, *others, **options):
        # With a trainer, the package names all files by absolute paths.
        if isinstance(args, list) and args[1:2] == ["simulate"] and "--trainer" in args:
            return WarmSimulation(args, options["stdout"], options["stderr"])
        return super().__new__(cls)


if __name__ == "__main__":
    subprocess.Popen = Popen
    unittest.main(module=None)
