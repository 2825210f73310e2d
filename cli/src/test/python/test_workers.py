"""A simulation's workers are new processes, yet have the script's code and settings. PythonIT runs these."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import tempfile
import textwrap
import unittest
from pathlib import Path
from unittest import mock

ROOT = Path(__file__).resolve().parents[4]

# Runs `task` in two workers, without Java.
IN_WORKERS = """
import pathlib, tributary._workers
pathlib.Path("scratch").mkdir()
workers = tributary._workers.Workers(pathlib.Path("scratch").absolute(), 2, 1, lambda index, goes_on: task(index), [])
print("started", workers.await_start())
workers.end(True)
"""


class Workers(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def script(self, text: str, end: str = IN_WORKERS, modules: str = "python") -> list[str]:
        """Runs a script without a guard of its main part, and gives the lines that it prints, sorted."""
        (self.folder / "study.py").write_text(textwrap.dedent(text) + end)
        environment = {**os.environ, "PYTHONPATH": str(ROOT / modules)}
        done = subprocess.run(
            [sys.executable, "study.py"], cwd=self.folder, env=environment, capture_output=True, text=True, check=False
        )
        self.assertEqual(done.returncode, 0, done.stderr)
        self.errors = done.stderr
        return sorted(done.stdout.splitlines())

    def test_a_scripts_classes_and_functions_of_every_kind_arrive(self) -> None:
        said = self.script("""
            import abc, collections, dataclasses, enum, functools, typing, xml.dom.minidom
            T = typing.TypeVar("T")
            class Kind(enum.Enum):
                SLOW, FAST = 1, 2
                def twice(self): return 2 * self.value
            class Pair(typing.NamedTuple):
                a: int
                b: int = 4
            @dataclasses.dataclass(frozen=True)
            class Config:
                kind: Kind = Kind.FAST
                sizes: list = dataclasses.field(default_factory=list)
            class Base(abc.ABC, typing.Generic[T]):
                __slots__ = ("x",)
                def __init__(self): self.x = 1
                @abc.abstractmethod
                def size(self): ...
            class Net(Base[int]):
                def __init__(self): super().__init__()
                def size(self): return fibonacci(10) + self.x
                @property
                def name(self): return self.made().__class__.__name__
                @classmethod
                def made(cls): return cls()
                @functools.cached_property
                def once(self): return 7
            @functools.lru_cache
            def fibonacci(n): return n if n < 2 else fibonacci(n - 1) + fibonacci(n - 2)
            def counter():
                count = 0
                def add():
                    nonlocal count
                    count += 1
                return add, lambda: count
            add, read = counter()
            net, config, tally = Net(), Config(), collections.defaultdict(lambda: 9)
            def task(index):
                add()
                changed = dataclasses.replace(config, sizes=[1])
                print(net.size(), net.name, net.once, read(), changed.kind.twice(), dataclasses.asdict(changed)["sizes"],
                      Config().sizes, Pair(3), tally[0], xml.dom.minidom.parseString("<a/>").firstChild.tagName)
            """)
        self.assertEqual(said, ["56 Net 7 1 4 [1] [] Pair(a=3, b=4) 9 a"] * 2 + ["started True"])

    def test_a_module_has_what_the_script_set_in_it_and_its_code_as_it_was_imported(self) -> None:
        module = (
            "RATE, NONE = 1, object()\nclass Net:\n    width = 1\ndef rate(x=NONE): return RATE, x is NONE, 'old'\n"
        )
        (self.folder / "mine.py").write_text(module)
        said = self.script("""
            import mine, pathlib, torch
            mine.RATE, mine.Net.width = 2, 3
            pathlib.Path("mine.py").write_text(pathlib.Path("mine.py").read_text().replace("old", "edited"))
            torch.set_default_dtype(torch.float64)
            def task(index): print(mine.rate(), mine.Net.width, torch.ones(1).dtype)
            """)
        self.assertEqual(said, ["(2, True, 'old') 3 torch.float64"] * 2 + ["started True"])

    def test_a_scripts_objects_can_be_kept_in_a_sites_state(self) -> None:
        said = self.script("""
            import pickle
            class Moments:
                count = 3
            def task(index): print(type(pickle.loads(pickle.dumps(Moments()))) is Moments)
            """)
        self.assertEqual(said, ["True", "True", "started True"])

    def test_a_module_that_simulates_while_it_is_imported_does_not_run_again(self) -> None:
        (self.folder / "mine.py").write_text("print('once')\nRATE = 2\ndef task(index): print(RATE)" + IN_WORKERS)
        self.assertEqual(self.script("import mine", ""), ["2", "2", "once", "started True"])

    def test_views_of_a_tensor_share_one_copy_of_it(self) -> None:
        said = self.script("""
            import torch
            parts = torch.arange(1000.0).chunk(100)
            def task(index): print(len({part.storage().data_ptr() for part in parts}), parts[99][0].item())
            """)
        self.assertEqual(said, ["1 990.0"] * 2 + ["started True"])

    def test_workers_hash_texts_alike_in_every_run(self) -> None:
        for stated, used in (("random", "0"), ("7", "7")):
            with mock.patch.dict(os.environ, PYTHONHASHSEED=used):
                expected = subprocess.check_output([sys.executable, "-c", "print(hash('a'))"], text=True).strip()
            with mock.patch.dict(os.environ, PYTHONHASHSEED=stated):
                said = self.script("def task(index): print(hash('a'))")
            self.assertEqual(said, [expected] * 2 + ["started True"])
            shutil.rmtree(self.folder / "scratch")

    def test_a_workers_import_does_not_empty_a_modules_log(self) -> None:
        module = "import logging\nlog = logging.getLogger('mine')\nlog.addHandler(logging.FileHandler('log', 'w'))\n"
        (self.folder / "mine.py").write_text(module)
        self.script("""
            import mine
            mine.log.warning("before")
            def task(index): mine.log.warning("worker")
            """)
        self.assertEqual((self.folder / "log").read_text(), "before\nworker\nworker\n")

    def test_a_library_whose_threads_have_started_works_in_each_worker(self) -> None:
        (self.folder / "target/threaded.dist-info").mkdir(parents=True)
        (self.folder / "target/threaded.dist-info/RECORD").write_text("threaded.py,,\n")
        pool = "import concurrent.futures as c\npool = c.ThreadPoolExecutor(1)\npool.submit(int).result()\n"
        (self.folder / "target/threaded.py").write_text(pool)
        said = self.script("""
            import sys; sys.path.append("target")
            import threaded
            threaded.running = (each for each in "a library's own state")
            def task(index): print(index, threaded.pool.submit(abs, -5).result(60))
            """)
        self.assertEqual(said, ["0 5", "1 5", "started True"])

    def test_files_logs_exit_handlers_and_a_notebooks_cell_get_all_lines(self) -> None:
        end = textwrap.indent(IN_WORKERS, "    ").join(
            ["with contextlib.redirect_stdout(cell):", "print(cell.getvalue(), end='')"]
        )
        said = self.script(
            """
            import atexit, contextlib, io, logging
            logging.basicConfig(filename="log", filemode="w", level=logging.INFO, format="%(name)s %(message)s")
            table, cell = open("table", "w"), io.StringIO()
            table.write("head\\n")
            def task(index):
                global kept_open
                print("größe", index, file=table)
                print("printed", index)
                logging.getLogger("mine").info("logged %d", index)
                kept_open = open("own", "a")
                kept_open.write("buffered\\n")
                atexit.register(lambda: kept_open.write("at exit\\n") and kept_open.close())
            """,
            end,
        )
        self.assertEqual(said, ["printed 0", "printed 1", "started True"])
        lines = {name: sorted((self.folder / name).read_text().splitlines()) for name in ("table", "log", "own")}
        self.assertEqual(lines["table"], ["größe 0", "größe 1", "head"])
        self.assertEqual(lines["log"], ["mine logged 0", "mine logged 1"])
        self.assertEqual(lines["own"], ["at exit"] * 2 + ["buffered"] * 2)

    def test_no_line_is_lost_if_a_trainer_cannot_be_copied_or_the_one_file_forks(self) -> None:
        study = """
            import csv, numpy as np, tributary
            class Trainer:
                def model(self): return {"w": np.zeros(2)}
                def train(self, model, data, task):
                    model["w"] += 1
                    table.writerow([task.round, task.site])
                def evaluate(self, model, data): return 1.0
            with open("tasks.csv", "w") as file:
                table = csv.writer(file)
                table.writerow(["round", "site"])
                tributary.simulate({"rounds": 2}, 3, Trainer, data=(np.zeros((60, 2)), np.zeros(60)), workers=2)
            """
        for modules in ("python", "examples/python"):
            self.script(study, "", modules)
            self.assertEqual(len((self.folder / "tasks.csv").read_text().splitlines()), 7)
            self.assertEqual("your own process is the only worker" in self.errors, modules == "python")
