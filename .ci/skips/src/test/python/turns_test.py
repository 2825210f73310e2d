"""Tests turns.py in a small repository of its own. The script prepare runs it."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path

import turns
from inventory import Test


def slow(name, *tags):
    return Test(Path("module"), name, "junit", {"slow", *tags}, set())


class TurnsTest(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.addCleanup(os.chdir, Path.cwd())
        os.chdir(directory.name)
        Path(".ci").mkdir()
        self.git("init")
        self.commit("first")
        turns.CORE.write_text("ReadmeIT#runs\n")
        self.tests = [slow("ReadmeIT#runs"), slow("BenchIT#runs", "measures"), *(slow(f"A{n}Test#runs") for n in range(5 * turns.TURNS))]
        self.record({test.name: ("passed", 60_000) for test in self.tests})
        turns.balance(self.tests, Path("outcomes"))
        self.begin(1)

    def git(self, *words):
        subprocess.run(["git", "-c", "user.name=a", "-c", "user.email=a@example.org", "-c", "commit.gpgsign=false", *words],
                       check=True, capture_output=True)

    def commit(self, name):
        with Path(name + ".java").open("a") as file:
            file.write("more")
        self.git("add", name + ".java")
        self.git("commit", "-m", name)

    def begin(self, turn):
        turns.TURN.write_text(f"{turn} {turns.git('rev-parse', 'HEAD')[0]}\n")

    def record(self, outcomes):
        Path("outcomes/stage").mkdir(parents=True, exist_ok=True)
        Path("outcomes/stage/1.tsv").write_text("".join(f"{end}\t{name}\t{millis}\t\n" for name, (end, millis) in outcomes.items()))

    def chosen(self):
        return {test.name for test in turns.chosen_for("change", turns.taking_turns(self.tests), turns.lines_of(Path("failed")))}

    def others(self):
        return sorted({test.name for test in turns.taking_turns(self.tests)} - self.chosen())

    def test_the_turns_run_every_test_but_the_benchmarks_and_each_runs_the_core(self):
        self.tests.append(slow("UnlistedTest#runs"))
        runs = []
        for turn in range(1, turns.TURNS + 1):
            self.begin(turn)
            self.assertIn(len(self.chosen()), (6, 7))
            runs += self.chosen()
        self.assertCountEqual(runs, ["ReadmeIT#runs"] * turns.TURNS + [test.name for test in self.tests[2:]])

    def test_a_retry_runs_all_that_the_first_try_ran(self):
        others = [name.partition("#")[0] for name in self.others()]
        self.commit(others[-1])
        before = self.chosen()
        self.assertIn(others[-1] + "#runs", before)
        for name in others:
            self.commit(name)
        self.tests.insert(0, slow("NewTest#runs"))
        self.commit("NewTest")
        self.assertEqual(self.chosen(), before | {others[0] + "#runs", others[1] + "#runs", "NewTest#runs"})

    def test_a_failed_test_runs_in_every_turn_until_it_passes(self):
        name = self.others()[0]
        for outcomes, runs in ({name: ("failed", 1)}, True), ({"ReadmeIT#runs": ("passed", 1)}, True), ({name: ("passed", 1)}, False):
            self.record(outcomes)
            turns.remember(Path("outcomes"), Path("failed"))
            self.assertEqual(name in self.chosen(), runs)

    def test_a_forgotten_turn_is_refused(self):
        for _ in range(turns.MAX_COMMITS + 1):
            self.commit("first")
        self.assertRaisesRegex(SystemExit, "run .ci/next-turn", self.chosen)

    def test_a_renamed_test_does_not_leave_the_core_unnoticed(self):
        self.tests[0] = slow("ReadmeIT#renamed")
        self.assertRaisesRegex(SystemExit, "names ReadmeIT#runs", self.chosen)


if __name__ == "__main__":
    unittest.main(buffer=True)
