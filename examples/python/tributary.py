"""Tributary from Python: simulate a federation, steer a real one, or train at a site. See docs/how-to/python.md.

    class MyTrainer:
        def model(self): ...                     # a torch Module, a scikit-learn estimator, or a dict of arrays
        def train(self, model, data, task): ...  # changes the model; task.batches(), task.learning_rate
        def evaluate(self, model, data): ...     # the mean loss, or {"loss": ..., "accuracy": ...}

    run = tributary.simulate({"rounds": 10}, 20, trainer=MyTrainer, data=(x, y))

This file needs the standard library only. Trainers, and models as arrays, need NumPy.
"""

import base64
import contextlib
import copy
import csv
import dis
import functools
import gc
import hashlib
import http.client
import importlib.metadata
import importlib.util
import inspect
import io
import itertools
import json
import math
import mmap
import operator
import os
import queue
import random
import re
import select
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import traceback
import urllib.parse
import warnings
import weakref
from pathlib import Path
from typing import Any, Callable, Iterator, Optional

__all__ = ["simulate", "serve", "save", "Federation", "Run", "Task", "Error", "TrainerError", "ServerError", "Refused"]

_ANSWER_SECONDS = 20  # of a coordinator
_AWAY_SECONDS = 120  # for which `follow` waits for a coordinator that restarts
_MOST_CLASSES = 2000  # more labels are dealt as numbers: by their tenths
_MOST_WORKERS = 256
_MOST_SHARED_BYTES = 64 << 20  # of a round's updates in shared memory
# A short run is over before Java's optimizing compiler pays for itself.
_SHORT_RUN = "-XX:TieredStopAtLevel=1 -XX:+UnlockDiagnosticVMOptions -XX:ArchiveRelocationMode=0 "
_ROW = "row of the call"  # a column that `Run.predict` adds to its input
_IS_COPY = not __name__.endswith("tributary._core")
_NEEDS_PACKAGE = "needs the installed package, and this is the one-file copy: see docs/how-to/installing.md"


class Error(Exception):
    """Says what is wrong, and what to do."""


class TrainerError(Error):
    """The trainer failed. The text has its own traceback; `site` and `round` say where."""

    def __init__(self, message, site=None, round=None):
        super().__init__(message)
        self.site, self.round = site, round


class ServerError(Error):
    """An aggregation rule, a server step or an observer failed. The text has its own traceback; `round` says when."""

    def __init__(self, message: str, round: "int | None" = None):
        super().__init__(message)
        self.round = round


class Refused(Exception):
    """A trainer raises it to refuse a task. The reason travels to the coordinator: put no data in it."""


class _Cancelled(BaseException):
    pass


def _numpy():
    try:
        import numpy
    except ImportError:
        raise Error("models are NumPy arrays, and NumPy is missing: pip install numpy") from None
    return numpy


def _environment(library="peft"):
    """The program's variables. Its PyTorch engine runs on this Python, if this one has the library."""
    own = not os.environ.get("TRIBUTARY_PYTHON") and importlib.util.find_spec(library)
    return {**os.environ, **({"TRIBUTARY_PYTHON": sys.executable} if own else {})}


def _launchers():
    """Where the program may be: first in the package, then in the archive or checkout that this file is from."""
    package = Path(__file__).absolute().parent
    places = [Path(__file__).resolve()] + ([package] if __package__ else [])
    with contextlib.suppress(ImportError, TypeError):  # pip notes where the wheel lay
        url = json.loads(importlib.metadata.distribution("tributary").read_text("direct_url.json"))["url"]
        places.append(Path(urllib.parse.unquote(urllib.parse.urlsplit(url).path)))
    homes = [place.parent.parent for place in places if place.parent.name == "python"]
    homes = [home.parent if home.name == "examples" else home for home in homes]
    homes = [package / "_program"] + [home / below for home in homes for below in ("", "cli/target/tributary")]
    return [home / "bin" / ("tributary.cmd" if os.name == "nt" else "tributary") for home in homes]


def _command():
    stated = os.environ.get("TRIBUTARY")
    for candidate in [stated] if stated else _launchers() + ["tributary"]:
        if found := shutil.which(str(candidate)):
            return found
    raise Error(
        f"the command {stated or 'tributary'} is not found. Unpack Tributary's archive, or build it in a checkout"
        " by `mvn -DskipTests package` (into cli/target/tributary). Then put its bin/ on PATH, or set TRIBUTARY"
        " to its bin/tributary"
    )


def _complaint(errors: str) -> str:
    """The error among what the command wrote to its standard error."""
    return re.split(r"(?m)^tributary: ", errors.strip())[-1].split("\nUsage:")[0]


def _flags(options: dict) -> "list[str]":
    """Python's max_tokens=5 is the command's --max-tokens=5. A list repeats its flag, and only --think has a --no-."""
    return [
        f"--{flag}" if value is True else f"--no-{flag}" if value is False else f"--{flag}={value}"
        for flag, values in ((name.replace("_", "-"), values) for name, values in options.items())
        for value in (values if isinstance(values, (list, tuple)) else [values])
        if value is not None and (value is not False or flag == "think")
    ]


def _call(words: "list[str]", environment: "dict | None" = None, result: "Path | None" = None) -> str:
    """Returns a command's output. One that has written `result` has not failed. For warnings, see `_submitted`."""
    done = subprocess.run(
        [_command(), *words],
        env=environment or _environment(),
        stdin=subprocess.DEVNULL,
        capture_output=True,
        encoding="utf-8",
        errors="replace",
    )
    if done.returncode and not (result and result.exists()):
        complaint = _in_python_terms(re.sub(r"\S+/data\.jsonl", "the data", _complaint(done.stderr)), False)
        raise Error(complaint or f"`tributary {words[0]}` ended with exit code {done.returncode}")
    for warning in re.findall(r"(?m)^(?:warning|tributary): (.*)", done.stderr) if words[1] != "submit" else []:
        warnings.warn(_in_python_terms(warning, False), stacklevel=3)
    return done.stdout


def _in_python_terms(text: str, job_is_dict: bool) -> str:
    """Flags become keywords, except in commands. A dict has no lines, and its JSON is not what the user wrote."""
    if job_is_dict:
        text = re.sub(r"\n *\d* \| .*", "", re.sub(r"\bthe job,? line \d+", "the job", text))
    text = text.replace("`tributary simulate --help`", "help(tributary.simulate)")
    text = re.sub(r"unknown option --callbacks?\b", r"\g<0> (did you mean --on-round?)", text)
    return re.sub(
        r"`\w[^`\n]*`|pip install(?: --\S+)+|(?<![\w'])--([a-z-]+)",
        lambda found: found[1].replace("-", "_") + "=" if found[1] else found[0],
        text,
    )


# ---- a trainer, its model and its data ----


def _seed(seed):
    random.seed(seed)
    _numpy().random.seed(seed % 2**32)
    if torch := sys.modules.get("torch"):
        (torch if torch.cuda.is_initialized() else torch.default_generator).manual_seed(seed)


def _seed_task(order, public):
    """A real site sends a secret. It fills each generator's whole state: a seed of 32 bits could be guessed."""
    if "secret" not in order:
        return _seed(public)
    with _seedings.mixed_with(None):
        for generator in ("random", "numpy.random", "torch"):
            _seed_secretly(generator, order["secret"])


def _seed_secretly(generator: str, secret: str) -> None:
    np, torch = _numpy(), sys.modules.get("torch")
    words = np.frombuffer(hashlib.shake_256(secret.encode()).digest(4 * 4 * 624), "<u4").reshape(4, 624)
    if generator == "random":
        random.seed(words[0].tobytes())
    elif generator == "numpy.random":
        np.random.seed(words[1])
    elif torch and generator == "torch.cuda":
        torch.cuda.manual_seed_all(int(words[2].view("<u8")[0]))
    elif torch:
        torch.manual_seed(int(words[2].view("<u8")[0]))  # a GPU uses all 64 bits, the CPU only 32
        twister = (state := torch.get_rng_state()).numpy()[24 : 24 + 8 * 624].view("u8")
        if len(twister) != 624 or twister[0] != words[2][0]:
            raise Refused(f"PyTorch {torch.__version__} cannot be seeded secretly: upgrade Tributary's package")
        twister[:] = words[3]
        torch.set_rng_state(state)


def _replace_everywhere(replacements: dict[int, Any]) -> None:
    """Replaces objects, known by their ids, in all modules, also where one was imported under another name."""
    for module in list(sys.modules.values()) if replacements else ():
        if issubclass(type(module), type(sys)):
            names = object.__getattribute__(module, "__dict__")  # vars() would load a lazy module
            names.update({key: replacements[id(old)] for key, old in list(names.items()) if id(old) in replacements})


class _SeededShuffles:
    """Lets a data function's seed decide one generator's shuffles. Its other draws may be noise, and stay secret."""

    FUNCTIONS = {
        "random": ("getstate", "setstate", "shuffle", "sample"),
        "numpy.random": ("get_state", "set_state", "shuffle", "permutation", "choice"),
        "torch": ("get_rng_state", "set_rng_state", "randperm"),
    }

    def __init__(self, generator: str) -> None:
        module, (get, put, *names) = sys.modules[generator], self.FUNCTIONS[generator]
        self.get, self.put = getattr(module, get), getattr(module, put)
        self.public: Any = None
        self.untouched = ""
        stand_ins = {name: self._stand_in(name, getattr(module, name)) for name in names}
        self.pairs = [(getattr(module, name), stand_ins[name]) for name in names]
        if generator == "numpy.random":  # scikit-learn calls the object behind NumPy's functions
            methods = {name: staticmethod(each) for name, each in stand_ins.items()}
            shared = module.mtrand._rand
            self.pairs.append((shared, type("RandomState", (module.RandomState,), methods)(shared._bit_generator)))
        _replace_everywhere({id(old): new for old, new in self.pairs})

    def _stand_in(self, name: str, function: Callable[..., Any]) -> Callable[..., Any]:
        def shuffle(*arguments: Any, **keywords: Any) -> Any:
            replaces = name == "choice" and (arguments[2] if len(arguments) > 2 else keywords.get("replace", True))
            if self.public is None or replaces:
                return function(*arguments, **keywords)
            secret = self.get()
            self.put(self.public)
            try:
                return function(*arguments, **keywords)
            finally:
                self.public = self.get()
                self.put(secret)

        return shuffle

    def state(self) -> str:
        return json.dumps(self.get(), default=lambda array: array.tolist())

    def drew_secretly(self) -> bool:
        return self.public is not None and self.state() != self.untouched

    def close(self) -> None:
        self.public = None
        _replace_everywhere({id(new): old for old, new in self.pairs})


class _Seedings:
    """Mixes a real site's secret into the seeds that a trainer sets, as transformers' Trainer does with 42."""

    FUNCTIONS = {
        "random": ("seed",),
        "numpy.random": ("seed",),
        "torch": ("manual_seed",),
        "torch.random": ("manual_seed",),
        "torch.cuda": ("manual_seed", "manual_seed_all"),
    }
    NOTICE = (
        "the trainer or one of its libraries sets a seed. This site mixes a secret into it, or its noise would be"
        " public. Only a data function's shuffles follow the seed. Any other split of the data needs a generator of"
        " its own, such as np.random.default_rng(42)"
    )

    def __init__(self) -> None:
        self.secret: Optional[str] = None
        self.watched: set[str] = set()
        self.shuffles: Optional[dict[str, _SeededShuffles]] = None  # only while a data function runs
        self.told, self.process, self.lock = False, os.getpid(), threading.RLock()

    @contextlib.contextmanager
    def mixed_with(self, secret: Optional[str]) -> Iterator[None]:
        before, self.secret = self.secret, secret
        try:
            yield
        finally:
            self.secret = before

    @contextlib.contextmanager
    def preparing_data(self) -> Iterator[None]:
        self.shuffles = {}
        try:
            yield
        finally:
            for shuffles in self.shuffles.values():
                if shuffles.drew_secretly():
                    self._tell()
                shuffles.close()
            self.shuffles = None

    def call(self, task: Callable[[dict], Any], order: dict) -> Any:
        if "secret" not in order:
            return task(order)
        self._watch()
        with self.mixed_with(order["secret"]):
            answer = task(order)
        # PyTorch had no secret if the task itself imported it.
        return self.call(task, order) if sys.modules.get("torch") and "torch" not in self.watched else answer

    def _watch(self) -> None:
        importlib.import_module("numpy.random")
        stand_ins = {}
        for generator in self.FUNCTIONS.keys() - self.watched:
            if module := sys.modules.get(generator):
                self.watched.add(generator)
                for function in (getattr(module, name) for name in self.FUNCTIONS[generator]):
                    stand_ins[id(function)] = self._stand_in(generator, function)
        _replace_everywhere(stand_ins)

    def _stand_in(self, generator: str, function: Callable[..., Any]) -> Callable[..., Any]:
        @functools.wraps(function)
        def seed(*arguments: Any, **keywords: Any) -> Any:
            with self.lock:
                secret = self.secret
                shuffles = self._shuffles_of(generator) if secret else None
                if shuffles and shuffles.drew_secretly():
                    self._tell()
                with self.mixed_with(None):
                    result = function(*arguments, **keywords)
                    if shuffles:
                        shuffles.public = shuffles.get()
                    stated = next(iter((*arguments, *keywords.values())), None)
                    if secret and stated is not None:
                        # Within a call, equal seeds still give equal numbers: code shuffles x and y alike by that.
                        _seed_secretly(generator, f"{secret} {stated}")
                        if self.shuffles is None:
                            self._tell()
                        elif shuffles:
                            shuffles.untouched = shuffles.state()
                    elif shuffles:
                        shuffles.public = None
            return result

        return seed

    def _shuffles_of(self, generator: str) -> Optional[_SeededShuffles]:
        if self.shuffles is None or generator == "torch.cuda":
            return None
        generator = generator.replace("torch.random", "torch")
        if generator not in self.shuffles:
            self.shuffles[generator] = _SeededShuffles(generator)
        return self.shuffles[generator]

    def _tell(self) -> None:
        if not self.told and os.getpid() == self.process:  # each worker of a DataLoader seeds itself
            self.told = True
            print(self.NOTICE, file=sys.stderr, flush=True)


_seedings = _Seedings()


@contextlib.contextmanager
def _repeatable(threads):
    """Fixes the number of threads, on which the bits depend. The caller gets his generators back."""
    with contextlib.ExitStack() as undo:
        undo.callback(random.setstate, random.getstate())
        undo.callback(_numpy().random.set_state, _numpy().random.get_state())
        if torch := sys.modules.get("torch"):
            undo.callback(torch.set_rng_state, torch.get_rng_state())
            undo.callback(torch.set_num_threads, torch.get_num_threads())
            torch.set_num_threads(threads)
        with contextlib.suppress(ImportError):
            undo.enter_context(importlib.import_module("threadpoolctl").threadpool_limits(threads))
        yield


def _copy_module(module, overwritten=()):
    """A deep copy of a torch Module. Parameters that are about to be overwritten take no second memory."""
    torch, copies = sys.modules["torch"], {}
    for name, tensor in module.named_parameters():
        if name in overwritten and type(tensor) is torch.nn.Parameter:
            copies[id(tensor)] = torch.nn.Parameter(tensor.data, tensor.requires_grad)
    for value in (value for layer in module.modules() for value in vars(layer).values()):
        if torch.is_tensor(value) and not value.is_leaf:  # of pruning or weight norm: deepcopy refuses it
            copies[id(value)] = value.detach().clone()
    return copy.deepcopy(module, copies)


def _real(array):
    """A view of complex numbers as pairs of real and imaginary part, along a new last axis."""
    if hasattr(array, "is_complex"):
        return sys.modules["torch"].view_as_real(array.resolve_conj()) if array.is_complex() else array
    if not _numpy().iscomplexobj(array):
        return array
    array = _numpy().asarray(array, order="C")
    return array[..., None].view(array.real.dtype)


def _takes_state(evaluate):
    """One with a default is the trainer's own, such as state="val"."""
    further = [one for one in list(evaluate.parameters.values())[2:] if one.default is one.empty]
    return any(one.name == "state" and one.kind in (one.POSITIONAL_OR_KEYWORD, one.KEYWORD_ONLY) for one in further)


class _Model:
    """A trainer's model as float32 arrays by name, whichever library holds it."""

    def __init__(self, trainer, seed, shares=()):
        _seed(seed)
        self.trainer = trainer() if isinstance(trainer, type) else trainer
        for method in ("model(self)", "train(self, model, data, task)", "evaluate(self, model, data)"):
            try:
                signature = inspect.signature(getattr(self.trainer, method.split("(")[0]))
                state = {"state": {}} if method.startswith("evaluate") and _takes_state(signature) else {}
                signature.bind(*range(method.count(",")), **state)
            except (AttributeError, TypeError):
                raise Error(f"the trainer {type(self.trainer).__name__} needs a method {method}") from None
        self.first = model = self.trainer.model()
        self.torch = sys.modules["torch"] if hasattr(model, "state_dict") else None
        np, self.frozen, self.buffers = _numpy(), set(), set()
        if self.torch:
            self.first = model = _copy_module(model)  # the caller's own module stays as it is
            state = {n: t for n, t in model.state_dict(keep_vars=True).items() if self.torch.is_tensor(t)}
            still = {name for name, tensor in state.items() if not tensor.requires_grad}
            self.frozen = {name for name in still if isinstance(state[name], self.torch.nn.Parameter)}
            self.buffers = still - self.frozen
        elif hasattr(model, "get_params"):
            self.first = model = copy.deepcopy(model)
            self._shape_estimator(model, [share for share in shares if isinstance(share, tuple)])
        elif isinstance(model, dict):
            if nested := [name for name, value in model.items() if hasattr(value, "items") and np.ndim(value) == 0]:
                raise Error(
                    f"model() returned a nested dict under {nested[0]!r}: return a flat one, such as"
                    ' {"layer/w": array}. For Flax, flax.traverse_util.flatten_dict(params, sep="/") makes it, and'
                    ' unflatten_dict(model, sep="/") nests it again in train and evaluate'
                )
            self.first = model = {
                name: np.array(value, "c8" if np.iscomplexobj(value) else "f4", order="C")
                for name, value in model.items()
            }
        self.shapes = {}  # of what can travel. A mask of infinities cannot, and every site has it already
        for name, tensor in self._tensors(model).items():
            values = self._float32(tensor)
            if values.size and np.isfinite(values).all():
                self.shapes[name] = values.shape
            elif np.isnan(values).any() and name not in self.buffers:
                raise Error(f"{name} holds NaN as model() returns it: give it first values")
        if not self.shapes:
            raise Error(
                f"model() returned a {type(model).__name__} without parameters that can be averaged: return a torch"
                " Module, a dict of arrays, or a scikit-learn estimator that has coef_ or coefs_ (with (x, y) as data)"
            )

    def _shape_estimator(self, model, shares):
        """An estimator has parameters only after a fit. One on zeros tells it the shapes and the classes."""
        np = _numpy()
        if shares and not self._tensors(model):
            labels = np.concatenate([np.asarray(share[-1]) for share in shares])
            classifies = sys.modules["sklearn.base"].is_classifier(model)
            labels = np.unique(labels) if classifies else np.zeros((2, *labels.shape[1:]))
            with warnings.catch_warnings():
                warnings.simplefilter("ignore")
                model.fit(_take(shares[0][0], np.zeros(len(labels), int)) * 0, labels)
        if hasattr(model, "warm_start") and not hasattr(model, "coefs_"):
            model.warm_start = True  # or fit() would forget the round's model

    def _tensors(self, model):
        """The model's own arrays: to write into them changes it."""
        if self.torch:
            state = {n: _real(t) for n, t in model.state_dict().items() if self.torch.is_tensor(t)}
            return {name: tensor for name, tensor in state.items() if tensor.is_floating_point()}
        if isinstance(model, dict):
            return {name: _real(array) for name, array in model.items()}
        tensors = {}
        for name, value in sorted(getattr(model, "__dict__", {}).items()):
            if name in ("coefs_", "intercepts_"):
                tensors.update((f"{name}{layer}", array) for layer, array in enumerate(value))
            elif name in ("coef_", "intercept_"):
                tensors[name] = vars(model)[name] = _numpy().asarray(value)
        return tensors

    def takes_one_row(self):
        """Batch norm cannot. A layer of the user's own is taken for one if the model has buffers."""
        return not self.torch or not (self.buffers or any(hasattr(m, "running_mean") for m in self.first.modules()))

    def _float32(self, tensor):
        return _numpy().asarray(tensor.cpu().float() if self.torch else tensor, "<f4")

    def _values(self, tensors, name):
        if name in tensors:
            return self._float32(tensors[name])
        if f"{name}_orig" in tensors and f"{name}_mask" in tensors:  # torch.nn.utils.prune
            return self._float32(tensors[f"{name}_orig"] * tensors[f"{name}_mask"])
        raise Error(f"the model has no {name} after train(): change its layers in model(), or undo the change")

    def require_constant(self, model, sent):
        """Training must leave alone what does not travel: the change would be lost."""
        np, tensors = _numpy(), self._tensors(model)
        for name, first in self._tensors(self.first).items():
            if name not in sent and not np.array_equal(self._float32(first), self._values(tensors, name), True):
                advice = (
                    "the job leaves it out as a constant: start the job from tributary.save"
                    if name in self.shapes
                    else "it starts empty or not finite, and cannot be averaged: start it with numbers such as -1e4"
                )
                raise Error(f"train() has changed {name}, but {advice}")

    def arrays(self, model):
        np, tensors, arrays = _numpy(), self._tensors(model), {}
        for name, shape in self.shapes.items():
            array = arrays[name] = self._values(tensors, name)
            if array.shape != shape:
                raise Error(
                    f"{name} has the shape {array.shape} but had {shape}. If a site lacks a class, use partial_fit"
                )
            if not np.isfinite(array).all():
                raise Error(f"{name} holds NaN or infinity: lower the learning rate, or scale the data")
        return arrays

    def holding(self, arrays, training=False):
        """The model with these values, and with nothing of the task before."""
        model = _copy_module(self.first, arrays) if self.torch else copy.deepcopy(self.first)
        tensors = self._tensors(model)
        for name, array in arrays.items():
            values = array.reshape(self.shapes[name])
            tensors[name][...] = self.torch.from_numpy(values) if self.torch else values
        if self.torch:
            model.zero_grad(set_to_none=True)
            model.train(training)
        return model

    def scores(self, model, data, state):
        """What the trainer's `evaluate` says. `state` is called only if that takes one."""
        more = {"state": state()} if _takes_state(inspect.signature(self.trainer.evaluate)) else {}
        with self.torch.no_grad() if self.torch else contextlib.nullcontext():
            return _numbers("evaluate", self.trainer.evaluate(model, data, **more))

    def layout(self, program, job=None):
        tensors = [{"name": n, "shape": s or (1,), "trainable": n not in self.frozen} for n, s in self.shapes.items()]
        if job and re.search(r"""\b(server|algorithm)["']? *:""", _job_text(job)):
            for tensor in tensors:  # FedAvg and batch norm need no such key
                if tensor["name"] in self.buffers and not tensor["name"].endswith((".running_mean", ".running_var")):
                    tensor["buffer"] = True
        return {"program": program, "tensors": tensors}

    def save(self, directory, program):
        weights = b"".join(array.tobytes() for array in self.arrays(self.first).values())
        digest = hashlib.sha256(weights).hexdigest()
        directory.mkdir(parents=True)
        (directory / f"{digest}.f32").write_bytes(weights)
        about = {"format-version": 1, "run": "python", "round": 0, "digest": digest, "external": self.layout(program)}
        (directory / "model.json").write_text(json.dumps(about))
        return digest


def _unflatten(flat, tensors):
    sizes = [math.prod(tensor["shape"]) for tensor in tensors]
    ends = itertools.accumulate(sizes)
    return {t["name"]: flat[end - size : end].reshape(t["shape"]) for t, size, end in zip(tensors, sizes, ends)}


def _count(data):
    if isinstance(data, tuple):
        counts = [_count(part) for part in data]
        if len(set(counts)) != 1:
            raise Error(f"the parts of the data have {counts} rows: give each as many")
        return counts[0]
    if isinstance(data, (str, dict)) or not hasattr(data, "__getitem__"):
        raise Error(f"the data is a {type(data).__name__}: give a tuple of arrays such as (x, y), or a torch Dataset")
    return data.shape[0] if hasattr(data, "shape") else len(data)


def _take(data, rows):
    if isinstance(data, tuple):
        return tuple(_take(part, rows) for part in data)
    if hasattr(data, "shape"):
        return getattr(data, "iloc", data)[rows]
    if isinstance(data, list) or "torch" not in sys.modules:
        return [data[row] for row in rows]
    return sys.modules["torch"].utils.data.Subset(data, rows.tolist())


@functools.lru_cache(1)
def _lots(seed, count):
    return _numpy().random.default_rng(seed % 2**64).random(count)


def _split(data, job, rows=None):
    """What a site trains on, and what it holds out: by seed and row number, so alike in all partitions."""
    if isinstance(data, dict) and set(data) == {"train", "test"}:
        return data["train"], data["test"]
    rows = _numpy().arange(_count(data)) if rows is None else _numpy().array(rows, int)
    if job["data"]["held-out-share"] == 0:  # the job evaluates on a test set, so no site does
        return (_take(data, rows),) * 2
    if len(rows) < 2:
        raise Refused("a site needs 2 examples: one to train on, one to evaluate")
    lots = _lots(job["seed"], _count(data))[rows]
    held = lots < job["data"]["held-out-share"]
    held[lots.argmin()], held[lots.argmax()] = True, False
    return _take(data, rows[~held]), _take(data, rows[held])


def _noisy(data, deviation, random):
    """The data with Gaussian noise on its first part."""
    x = data[0] if isinstance(data, tuple) else data
    if "float" not in str(getattr(x, "dtype", "")):
        raise Refused("the partition noise:S needs data such as (x, y), where x is an array or tensor of floats")
    noise = random.normal(0, deviation, tuple(x.shape))
    x = x + (x.new_tensor(noise) if hasattr(x, "new_tensor") else noise.astype(x.dtype))
    return (x, *data[1:]) if isinstance(data, tuple) else x


def _correcting_algorithm(job):
    """The name of the job's algorithm, if it corrects gradients by what the site keeps."""
    name = job.get("algorithm", {}).get("name")
    return name if name in ("scaffold", "feddyn", "ditto") else None


class Task:
    """One training at one site: `site`, `round`, `seed`, `learning_rate`, `batch_size`, `steps`, and the whole `job`."""

    def __init__(self, site, job, order, data, steps, progress, single_rows=True):
        self.site, self.job, self.steps, self.batch_size = site, job, steps, job["local"]["batch-size"]
        self.round, self.seed, self.learning_rate = order["round"], order["seed"], order["learning-rate"]
        self._data, self._progress, self._single_rows = data, progress, single_rows
        self._correction = self._states = None

    @functools.cached_property
    def state(self) -> dict:
        """What this site keeps from round to round. A repeated task starts from the same state."""
        return self._states().before(self.round)

    def correct(self, model: object, gradients: object = None) -> None:
        """Adds the term of FedProx, SCAFFOLD, FedDyn or Ditto to a Module's gradients, or to a dict of gradients.

        Call it once before each step. A torch optimizer does it for you; for FedProx, only with `auto_proximal_term`.
        """
        if self._correction:
            self._correction.by_hand(model, gradients)
        elif self.job["local"].get("proximal-mu"):
            raise Error(f"task.correct {_NEEDS_PACKAGE}")

    def _epoch(self, rows):
        batches = [rows[at : at + self.batch_size] for at in range(0, len(rows), self.batch_size)]
        if not self._single_rows and len(batches[-1]) == 1 < len(batches[0]):  # batch norm cannot train on one row
            both = rows[-self.batch_size - 1 :]
            batches[-2:] = both[: (len(both) + 1) // 2], both[-max(2, len(both) // 2) :]
        return batches

    def batches(self):
        """The job's steps or epochs over this site's data. Each epoch has a new order."""
        count, order = _count(self._data), _numpy().random.default_rng(self.seed)
        epochs = map(order.permutation, itertools.repeat(count))
        batches = itertools.chain.from_iterable(map(self._epoch, epochs))
        for step, rows in zip(range(self.steps), batches):
            self.progress(step)
            batch = _take(self._data, rows)
            if type(batch).__name__ == "Subset":
                batch = sys.modules["torch"].utils.data.default_collate([batch[i] for i in range(len(rows))])
            yield batch

    def progress(self, done):
        """For a loop of your own: says how many of `steps` are done, and leaves a cancelled task."""
        self._progress(min(int(done), self.steps), self.steps)


class _Pipes:
    """A trainer's end of the process protocol (docs/design/trainer-protocol.md)."""

    def __init__(self, incoming, outgoing, model, shares, heard=lambda *event: None):
        self.incoming, self.outgoing, self.model, self.shares, self.heard = incoming, outgoing, model, shares, heard
        self.site = self.round = self.state_directory = None
        self.pending, self.spoke = bytearray(), 0

    def hear(self):
        while b"\n" not in self.pending:
            self.pending += self.incoming(True) or b'{"bye":{}}\n'
        line, _, self.pending = self.pending.partition(b"\n")
        return json.loads(line).popitem()

    def say(self, word, body):
        os.write(self.outgoing, json.dumps({word: body}, allow_nan=False).encode() + b"\n")
        self.spoke = time.monotonic()

    def progress(self, done, total):
        if time.monotonic() - self.spoke > 0.1:
            if self.pending or self.incoming(False):  # during a task only `cancel` comes, or the end
                raise _Cancelled()
            self.say("progress", {"done": done, "total": total})

    def serve(self, software):
        for word, body in iter(self.hear, ("bye", {})):
            self.round = body.get("round")
            try:
                if word == "hello":
                    self.files = body
                    self.say("hello", {"version": 1, "software": software[:100]})
                elif word != "cancel":
                    task = {"plan": self.plan, "train": self.train, "evaluate": self.evaluate}[word]
                    word, answer = _seedings.call(task, body)
                    if _seedings.told and "secret" in body and "metrics" in answer:
                        answer["metrics"]["mixed-seed"] = 1
                    self.say(word, answer)
            except Refused as refusal:
                self.say("refused", {"reason": str(refusal).strip()[:150] or "no reason given"})
            except _Cancelled:
                self.say("cancelled", {})

    def plan(self, body):
        self.job, self.tensors, self.site = body["job"], body["tensors"], body.get("site", {}).get("name")
        offered = {tensor["name"]: tuple(tensor["shape"]) for tensor in self.tensors}
        constant = self.model.buffers - offered.keys()
        if offered != {name: shape or (1,) for name, shape in self.model.shapes.items() if name not in constant}:
            raise Refused("the job's tensors are not those of this trainer's model")
        if "secret" in body:  # a function may give the data, and add noise to it
            _seed_task(body, None)
        with _seedings.preparing_data():
            self.training, self.held_out = self.shares(self.job, body.get("site"))
        noise = {"noisy": True} if "noise" in body.get("site", {}) else {}
        if noise:
            random = _numpy().random.default_rng([self.job["seed"] % 2**64, body["site"]["index"]])
            self.training = _noisy(self.training, body["site"]["noise"], random)
            self.held_out = _noisy(self.held_out, body["site"]["noise"], random)
        count, local = _count(self.training), self.job["local"]
        if not count or not _count(self.held_out):
            raise Refused("a site needs examples to train on, and others to evaluate")
        self.steps = local.get("steps") or local["epochs"] * math.ceil(count / local["batch-size"])
        planned = {"examples": count, "steps": self.steps, "held-out": _count(self.held_out), **noise}
        if algorithm := _correcting_algorithm(self.job):
            if _IS_COPY:
                raise Refused(f"{algorithm} {_NEEDS_PACKAGE}")
            planned["corrects"] = True
        return "planned", planned

    def correction(self, order, model, old):
        """What the job adds to the gradients of this task, if anything."""
        if not self.job["local"].get("proximal-mu") and not _correcting_algorithm(self.job):
            return None
        if _IS_COPY:
            warnings.warn(f"train() must add FedProx's term itself: adding it for you {_NEEDS_PACKAGE}", stacklevel=1)
            return None
        from ._correction import Correction

        return Correction(self, order, model, old)

    def site_states(self):
        if _IS_COPY:
            raise (Error if self.site else Refused)(f"a site's state {_NEEDS_PACKAGE}")
        from ._site_state import SiteStates

        return SiteStates(self.state_directory or Path(self.files["parameters"]).parent, self.job, self.site)

    def parameters(self):
        return _unflatten(_numpy().fromfile(self.files["parameters"], "<f4"), self.tensors)

    def train(self, order):
        old = self.parameters()
        model = self.model.holding(old, training=True)
        _seed_task(order, order["seed"])
        task = Task(self.site, self.job, order, self.training, self.steps, self.progress, self.model.takes_one_row())
        task._states = self.site_states
        if correction := self.correction(order, model, old):
            task.job, task._correction = correction.job, correction
        try:
            with correction.applied() if correction else contextlib.nullcontext():
                loss = self.model.trainer.train(model, self.training, task)
        except ValueError as failure:
            if "more than 1 value per channel" not in str(failure):
                raise
            raise Error(
                "batch norm cannot train on a batch of one row: a site needs 2 training rows, local.batch-size must"
                " be 2 or more, and a DataLoader of your own needs drop_last=True"
            ) from failure
        if isinstance(loss, type(model)) and (not isinstance(loss, dict) or loss.keys() == model.keys()):
            model, loss = loss, None
        new = self.model.arrays(model)
        self.model.require_constant(model, old)
        with open(self.files["update"], "r+b") as update:
            for name in (tensor["name"] for tensor in self.tensors if tensor["trainable"]):
                update.write((new[name] - old[name]).tobytes())
        if "state" in vars(task):
            self.site_states().keep(task.round, task.state)
        self.heard(self.site, self.round, None)
        metrics = {} if loss is None else {"training-loss": _numbers("train", loss)["loss"]}
        metrics.update(correction.metrics(new) if correction else {})
        return "trained", {"examples": _count(self.training), "metrics": metrics}

    def evaluate(self, order):
        model = self.model.holding(self.parameters())
        _seed_task(order, order["round"])
        means = self.model.scores(model, self.held_out, lambda: self.site_states().before(order["round"] + 1))
        loss, count = means["loss"], _count(self.held_out)
        if loss < 0:
            raise Error(f"evaluate returned the loss {loss}, but a loss is 0 or more: add a constant")
        self.heard(self.site, self.round, means)
        return "evaluated", {"loss-total": loss * count, "examples": count}


def _numbers(method, result):
    with contextlib.suppress(TypeError, ValueError, KeyError, RuntimeError):
        named = result if isinstance(result, dict) else {"loss": result}
        numbers = {str(name): float(value.item() if hasattr(value, "item") else value) for name, value in named.items()}
        if math.isfinite(numbers["loss"]):
            return numbers
    raise Error(
        f'{method} returned {result!r:.200}: return a finite mean loss, or numbers by name with "loss" among them'
    )


def _standard_streams():
    """Takes standard input and output for the protocol, as the two ends that `_Pipes` needs."""
    outgoing, lines = os.dup(1), queue.SimpleQueue()
    os.dup2(2, 1)  # whatever anybody prints must not get between the messages

    def read():
        for piece in iter(lambda: os.read(0, 1 << 16), b""):
            lines.put(piece)
        os._exit(0)  # the site is gone: nobody wants what is being computed

    threading.Thread(target=read, daemon=True).start()
    return (lambda wait: lines.get() if wait else not lines.empty()), outgoing


def _adapted(trainer):
    """Whether it adapts another framework's code, and so has a _simulate, _serve and _submit of its own."""
    is_app = isinstance(trainer, (str, os.PathLike)) or type(trainer).__name__ == "ClientApp"
    if is_app or (hasattr(trainer, "to_client") and not hasattr(trainer, "train")):
        raise Error("Flower's code needs tributary.flower.trainer(...) around it: see docs/how-to/from-flower.md")
    return type(trainer).__module__.startswith("tributary.flower.") and not isinstance(trainer, _Model)


def serve(trainer, data=None):
    """Trains for the real site that has started this process. `data` may be a function of the job."""
    if _adapted(trainer):
        return trainer._serve(data)
    if data is None:
        raise Error("data is missing: give this site's (x, y), or a torch Dataset")
    _Pipes(
        *_standard_streams(),
        _Model(trainer, 0, [data]),
        lambda job, site: _split(data(job) if callable(data) else data, job, site and site.get("rows")),
    ).serve(Path(sys.argv[0]).stem)


def _program(trainer):
    try:
        file = inspect.getfile(trainer if isinstance(trainer, type) else type(trainer))
        return hashlib.sha256(Path(file).read_bytes()).hexdigest()
    except (TypeError, OSError):
        raise Error("real sites agree on the file of a trainer: move the class into a file, and import it") from None


def save(trainer, directory, seed=0):
    """Writes the trainer's first model as a model directory. Returns its digest, for `model.initial-weights`."""
    with _repeatable(1):
        return _Model(trainer, seed).save(Path(directory), _program(trainer))


# ---- jobs and results ----


def _keys(value):
    """Python's learning_rate is the job's learning-rate."""
    if isinstance(value, dict):
        named = {str(key).replace("_", "-"): part for key, part in value.items()}
        return {key: part if key == "class-weights" else _keys(part) for key, part in named.items()}
    if isinstance(value, (list, tuple)):
        return [_keys(part) for part in value]
    return value.tolist() if hasattr(value, "tolist") else value


def _job_text(job, model=None, **defaults):
    if not isinstance(job, dict):
        try:
            text = Path(job).read_text(encoding="utf-8")
        except (OSError, TypeError) as failure:
            raise Error(f"the job is a dict, or the name of a YAML file: {failure}") from None
        if model and re.search(r"(?m)^model\s*:", text):
            raise Error(f"{job} sets a model, and the trainer has one too: leave one of them out")
        return text + (f"\nmodel: {json.dumps(model)}\n" if model else "")
    job = _keys(job)
    if model:
        defaults["local"] = {"learning-rate": 0.1, "batch-size": 32}
        if "steps" not in job.get("local", {}):
            defaults["local"]["epochs"] = 1
        if isinstance(job.get("algorithm"), dict) and _correcting_algorithm(job) == "scaffold":
            defaults["local"]["optimizer"] = "sgd"
        job["model"] = {**job.get("model", {}), **model}
    for key, default in defaults.items():
        stated = job.setdefault(key, default)
        job[key] = {**default, **stated} if isinstance(default, dict) and isinstance(stated, dict) else stated
    return json.dumps(job)


def _names_pretrained(text: str) -> bool:
    """Whether a job, as JSON or YAML, has `model.from` or `compare`. The standard library parses no YAML."""
    with contextlib.suppress(ValueError, LookupError, TypeError):
        job = json.loads(text)
        return "compare" in job or "from" in job["model"]  # a purpose may hold a # or "from:"
    bare = re.sub(r"(?m)(^|\s)#.*", "", text)
    if re.search(r"""(?m)(^|[{,] *)["']?compare["']? *:""", bare):
        return True
    block = re.search(r"""(?m)^["']?model["']? *:.*(\n([ }].*)?)*""", bare)
    return bool(re.search(r"""[\s{,]["']?from["']? *:""", block[0] if block else bare))


def _scores(part, metrics=None):
    """`metrics` has the measures by name. `scores` adds figures such as the threshold."""
    scores = {name: value for name, value in part.get("scores", {}).items() if isinstance(value, float)}
    named = {re.sub("[A-Z]", r"_\g<0>", k).lower(): v for k, v in scores.items()}
    return {"loss": part.get("loss"), **named, **(metrics or {})}


def _held_out(record):
    part = record.get("heldOut", {})
    compares = any("comparison" in site for site in part.get("sites", []))
    return {} if compares or "statistics" in part else part  # neither has a loss


def _site_rows(record, own):
    at, sites = record["round"], _held_out(record).get("sites", [])
    return [
        {
            **_scores(s, record.get("siteMetrics", {}).get(s["site"])),
            **own.get((s["site"], at), {}),
            **{"round": at, "site": s["site"], "examples": s.get("exampleCount")},
        }
        for s in sites
        if "loss" in s or s.get("state") == "summed"  # or such a site's last row would be of the untrained model
    ]


def _update_row(record, site):
    row = {"round": record["round"], "site": site["site"], "state": site["state"], "examples": site.get("weight")}
    return {**row, "training_loss": site.get("metrics", {}).get("training-loss")}


def _row(record, own):
    states = [site["state"] for site in record["sites"]]
    row = {"round": record["round"], "updates": states.count("folded"), "dropped": states.count("dropped")}
    row.update(_scores(_held_out(record), record.get("metrics")))
    means = {}
    for site in _site_rows(record, own):
        for name, value in own.get((site["site"], site["round"]), {}).items():
            means.setdefault(name, []).append((value, site["examples"]))
    for site in record["sites"]:
        if "training-loss" in site.get("metrics", {}):
            means.setdefault("training_loss", []).append((site["metrics"]["training-loss"], site["weight"]))
    for name, pairs in means.items():
        pairs = [pair for pair in pairs if not math.isnan(pair[0])] or pairs
        if name not in ("round", "updates", "dropped"):  # a simulation's loss is the trainer's: no liar needs bounds
            row[name] = sum(value * count for value, count in pairs) / sum(count for _, count in pairs)
    central = own.get(("", record["round"]), {})  # on a test set that no site has
    return {**row, **{name: value for name, value in central.items() if name not in ("round", "updates", "dropped")}}


def _full_row(record, own):
    """Also names a test set's scores test_…, so that a script finds them whatever the job's evaluate.on is."""
    row = _row(record, own)
    if _held_out(record).get("reason") == "on the test data":
        for name in [name for name in row if name not in ("round", "updates", "dropped", "training_loss")]:
            row.setdefault(f"test_{name}", row[name])
    return row


def _line(row):
    return "  ".join(
        f"{name} {value:.4f}" if isinstance(value, float) else f"{name} {value}"
        for name, value in row.items()
        if value is not None
    )


def _duration(seconds: float) -> str:
    """Whole seconds, in the units of the command line."""
    whole = round(seconds)
    if whole < 100:
        return f"{whole} s"
    sixtieths, large, small = (whole, "min", "s") if whole < 6000 else (round(whole / 60), "h", "min")
    return f"{sixtieths // 60} {large}" + (f" {sixtieths % 60} {small}" if sixtieths % 60 else "")


def _plain(value: Any) -> Any:
    """NumPy's numbers and arrays are Python's, and anything else, such as a date, is its text."""
    return value.tolist() if hasattr(value, "tolist") else str(value)


def _records(frame: Any) -> "list[dict]":
    """A data frame's rows, with None for what is missing."""
    names = list(frame.columns)
    return [dict(zip(names, row)) for row in frame.astype(object).where(frame.notna(), None).to_numpy().tolist()]


def _answers(file: Path, given: "list[dict] | None") -> "list[dict]":
    """The rows that `tributary predict` has written, as JSON Lines or as CSV. The given inputs keep their types."""
    with open(file, encoding="utf-8", newline="") as lines:
        header = lines.readline()
        lines.seek(0)
        if header.rstrip().endswith("}"):
            answers = [json.loads(line) for line in lines]
            for answer, row in zip(answers, given if given and len(given) == len(answers) else []):
                answer.pop(_ROW, None)
                answer.update({f"input {k}" if f"input {k}" in answer else k: v for k, v in row.items()})
            return answers
        names, *rows = csv.reader(lines, delimiter=header.rstrip()[-len(",note")])
    at = len(names) - 1 - names[::-1].index("prediction")
    renamed = {name: f"input {name}" for name in names[:at] if name in names[at:]}
    names[:at] = [renamed.get(name, name) for name in names[:at]]
    has_classes = names[at + 1].startswith("probability of ")

    def value(column: int, cell: str) -> "str | float | None":
        if column >= at and (names[column].startswith("probability of ") or (column == at and not has_classes)):
            return float(cell.replace(",", ".")) if cell else None
        return re.sub(r"^'(?=\s*[-+=@])", "", cell)  # the apostrophe was for spreadsheets

    if not given or len(given) != len(rows):
        return [{names[column]: value(column, cell) for column, cell in enumerate(row)} for row in rows]
    absent = dict.fromkeys((name for name in names[:at] if name != _ROW), "")
    inputs = ({renamed.get(name, name): cell for name, cell in own.items()} for own in given) if renamed else given
    return [absent | own | {names[c]: value(c, row[c]) for c in range(at, len(row))} for own, row in zip(inputs, rows)]


class Run:
    """What a job has done.

    rounds: a dict for each round, from 0. by_site: a dict for each site and round. records: all that the
    coordinator wrote down. digest: SHA-256 of the model. model: the trainer's own, trained (of `simulate`).
    statistics: a dict for each column, of `objective: statistics`. updates: a dict for each round and selected site.
    job: the job as a dict, with its defaults. model_history: the model's origin, its jobs and its privacy.
    comparison: the scores and differences of a job with `compare`, or of the comparison that has followed a job.
    predict, generate and export use the model, unless it is your own trainer's.
    """

    job: "dict | None" = None
    model_history: "dict | None" = None
    comparison: "dict | None" = None
    _models: "Path | None" = None  # the model's directory
    _own_models: "Path | None" = None  # has one for each site, if they are personal
    _columns: "dict[str, Any]" = {}  # the options that named the columns of the training data
    _download: "Callable[[Path], Any] | None" = None

    def __init__(self, records, own, digest, fetch):
        self.records, self.digest, self.model, self._fetch = records, digest, None, fetch
        self.statistics = [c for r in records for c in r.get("heldOut", {}).get("statistics", {}).get("columns", [])]
        self.rounds = [_full_row(record, own) for record in records if record["outcome"] != "aborted"]
        self.by_site = [row for record in records for row in _site_rows(record, own)]

    @property
    def updates(self):
        return [_update_row(r, site) for r in self.records if r["outcome"] != "aborted" for site in r["sites"]]

    def _kept(self):
        """The row of the round whose model this is: the last, or the best."""
        kept = [record["round"] for record in self.records if record.get("modelDigest") == self.digest]
        return next((row for row in reversed(self.rounds) if [row["round"]] == kept[-1:]), self.rounds[-1])

    def __getitem__(self, column):
        """One column of `rounds` as a list: run["loss"]."""
        columns = {name: None for row in self.rounds for name in row}
        if self.rounds and column not in columns:
            raise KeyError(f"{column!r} is none of {', '.join(columns)}")
        return [row.get(column) for row in self.rounds]

    def frame(self, by_site=False, updates=False, comparison=False):
        """`rounds`, `by_site`, `updates` or the comparison's rows as a data frame, or without pandas as a list."""
        rows = self.updates if updates else self.by_site if by_site else self.rounds
        if comparison:
            rows = [{**row, "site": row["site"] or "all sites"} for row in (self.comparison or {}).get("rows", [])]
        try:
            import pandas
        except ImportError:
            return rows
        index = ["score", "site", "model"] if comparison else ["round", "site"] if by_site or updates else ["round"]
        return pandas.DataFrame(rows, columns=None if rows else index).set_index(index)

    @functools.cached_property
    def weights(self):
        """The model as NumPy arrays by name."""
        weights, tensors = self._fetch()
        if hashlib.sha256(weights).hexdigest() != self.digest:
            raise Error(
                f"the weights are not those of model {self.digest}: their file is damaged, or the job has moved on"
            )
        return _unflatten(_numpy().frombuffer(weights, "<f4").copy(), tensors)

    def predict(self, data: Any, *, site: "str | None" = None, **options: Any) -> Any:
        """Returns each row with its `prediction`, as dicts, or as a data frame if `data` is one.

        data     a file or folder, a data frame, or a list of dicts or of texts.
        site     whose personal model answers. Default: the shared model.
        options  those of `tributary predict`: threshold=0.9, explain=True, max_tokens=50.
        """
        models = self._directory(site)
        with tempfile.TemporaryDirectory() as scratch:
            file, rows = data, None
            if not isinstance(data, (str, os.PathLike)):
                rows = _records(data) if hasattr(data, "columns") else list(data)
                if any(isinstance(row, str) for row in rows):
                    column = {**self._columns, **options}.get("text") or ("prompt" if self._chats(models) else "text")
                    rows = [{column: row} if isinstance(row, str) else row for row in rows]
                if not rows or not all(isinstance(row, dict) for row in rows) or isinstance(data, dict):
                    raise Error(f"data is {data!r:.80} but must be a file, a data frame, or a list of dicts or of texts")
                file, encode = Path(scratch, "data.jsonl"), json.JSONEncoder(default=_plain, separators=(",", ":")).encode
                plain = rows if hasattr(data, "columns") else ({k: None if v != v else v for k, v in row.items()} for row in rows)
                lines = (encode({**row, _ROW: number}) + "\n" for number, row in enumerate(plain))  # no row is all empty
                file.write_text("".join(lines), encoding="utf-8")
            out, flags = Path(scratch, "answers.jsonl"), _flags({**self._columns, **options})
            _call(["predict", f"--model={models}", f"--data={file}", f"--out={out}", *flags], result=out)
            answers = _answers(out, rows)
        return type(data)(answers, index=data.index) if hasattr(data, "columns") else answers

    def generate(self, prompt: "str | list[str]", *, site: "str | None" = None, **options: Any) -> Any:
        """Returns a language model's text for a prompt, or a list of texts for a list.

        options  those of `tributary generate`: temperature=0, max_tokens=50, system="…". A chat model answers,
                 and with chat=False it continues the text. With tools=FILE, an answer has "text" and "tool_calls".
        """
        models = self._directory(site)
        prompts = [prompt] if isinstance(prompt, str) else list(prompt)
        flags = _flags({"chat": self._chats(models), **options, "prompt": prompts, "output": "json"})
        said = _call(["generate", f"--model={models}", *flags])
        written = json.loads(said.rstrip("\n").rpartition("\n")[2])["texts"]
        texts = [
            {"text": each["text"], "tool_calls": each["toolCalls"]} if "toolCalls" in each else each["text"]
            for each in written
        ]
        return texts[0] if isinstance(prompt, str) else texts

    def export(
        self, out: "str | os.PathLike[str]", format: str = "tributary", *, site: "str | None" = None, **options: Any
    ) -> Path:
        """Writes the model in a format of `tributary model export`, such as "peft" or "gguf", and returns its path."""
        _call(["model", "export", f"--model={self._directory(site)}", *_flags({**options, "format": format, "out": out})])
        return Path(out)

    def _chats(self, models: Path) -> bool:
        base = json.loads(_call(["model", "show", f"--model={models}", "--output=json"]))["summary"].get("base") or {}
        return bool(base.get("chatFormat")) or any("answer_accuracy" in row for row in self.rounds + self.by_site)

    def _temporary_directory(self) -> Path:
        """A directory that lasts as long as this run."""
        undo = contextlib.ExitStack()
        weakref.finalize(self, undo.close)
        scratch = _scratch(tempfile.gettempdir()) if hasattr(os, "fork") else tempfile.TemporaryDirectory()
        return Path(undo.enter_context(scratch))

    def _directory(self, site: "str | None") -> Path:
        if site is not None:
            sites = sorted(path.name for path in self._own_models.glob("*")) if self._own_models else []
            if self._own_models is None or site not in sites:
                raise Error(f"site is {site!r}, but the personal models here are those of: {', '.join(sites) or 'no site'}")
            self._directory(None)
            return self._own_models / site
        if self._models is None and self._download:
            models = self._temporary_directory() / "model"
            self._download(models)
            self._models = models
        if self._models is None:
            raise Error("the model of this run is your own trainer's: use run.model or run.weights")
        try:
            digest = json.loads((self._models / "model.json").read_bytes())["digest"]
        except OSError:
            raise Error(f"the model in {self._models} is gone: out= or export() keeps one for later") from None
        if digest != self.digest:
            raise Error(f"the job has moved on from model {self.digest[:12]} to {digest[:12]}: use its newer Run")
        return self._models

    def __repr__(self):
        return f"<Run {_line(self._kept()) if self.rounds else 'without rounds'}  model {str(self.digest)[:12]}>"


def _state(job):
    """Returns a job's state for people. To programs, a waiting job is running."""
    waits = job.get("waiting") or job.get("waitsForSites")
    return "waiting" if job.get("state") == "running" and waits else job.get("state", "completed")


class Federation:
    """A running coordinator.

    Federation("https://HOST:7443", identity=DIR) with the directory of `tributary certs issue --operator NAME`;
    by default $TRIBUTARY_IDENTITY, or ~/.tributary. On its machine also Federation("http://127.0.0.1:7444", token=…),
    with config=, the coordinator's YAML file, to submit jobs with `model.from`.
    The URL may also be an ingress's. If your own CA has signed that proxy's certificate, name its file by https_ca=.
    """

    def __init__(
        self,
        url,
        identity=None,
        token=None,
        config: "str | os.PathLike[str] | None" = None,
        https_ca: "str | os.PathLike[str] | None" = None,
    ):
        self._remote = None
        self.url, parts = url, urllib.parse.urlsplit(url)
        self._headers = {"Authorization": f"Bearer {token.strip()}"} if token else {}
        if parts.scheme == "https" and parts.hostname:
            own = Path(identity or os.environ.get("TRIBUTARY_IDENTITY") or "~/.tributary").expanduser()
            try:
                tls = ssl.create_default_context(cafile=own / "ca.pem")
                tls.load_cert_chain(own / "person.pem", own / "person-key.pem")
            except OSError as failure:
                raise Error(
                    f"{own} is no identity ({failure}): `tributary certs issue --operator NAME` makes the directory"
                ) from None
            tls.set_alpn_protocols(["http/1.1"])
            self._dial = functools.partial(http.client.HTTPSConnection, parts.hostname, parts.port or 7443, context=tls)
            self._options = [f"--coordinator={parts.netloc}", f"--identity={own.resolve()}"]
            if not _IS_COPY:
                from ._remote import Remote

                self._remote = Remote(parts, tls, https_ca)
        elif parts.scheme == "http" and parts.hostname in ("127.0.0.1", "localhost", "::1"):
            self._dial = functools.partial(http.client.HTTPConnection, parts.hostname, parts.port or 7444)
            self._options = [f"--config={Path(config).resolve()}"] if config else []
        else:
            raise Error(f"the address is {url} but must be https://HOST:PORT[/PATH], or http:// for this machine")

    def _ask(self, method, *path, body=None):
        target = "/v1/" + "/".join(urllib.parse.quote(str(part), safe="") for part in path)
        try:
            ask = self._remote.ask if self._remote else self._ask_once
            status, content = ask(method, target, body and body.encode())
            answer = json.loads(content)
            if status == 503:
                raise ConnectionError(answer["error"])
        except (OSError, ValueError, http.client.HTTPException) as failure:
            advice = "does it run, and is the identity its own?"
            if _IS_COPY and self.url.startswith("https"):
                advice += f" An ingress {_NEEDS_PACKAGE}"
            raise Error(f"no answer from {self.url} ({failure}): {advice}") from failure
        if status >= 300:
            raise Error(f"{answer['error']} (status {status})")
        return answer

    def _ask_once(self, method: str, target: str, body: Optional[bytes]) -> "tuple[int, bytes]":
        with contextlib.closing(self._dial(timeout=_ANSWER_SECONDS)) as connection:
            connection.request(method, target, body, self._headers)
            response = connection.getresponse()
            return response.status, response.read()

    def jobs(self):
        """A dict for each job, oldest first."""
        return self._ask("GET", "jobs")

    def sites(self):
        """A dict for each site that is connected or ejected."""
        return self._ask("GET", "sites")

    def submit(self, job, trainer=None):
        """Submits a dict or a YAML file, and returns the job's name. A trainer gives it its `model`."""
        if _adapted(trainer):
            return trainer._submit(self, job)
        block = None
        if trainer is not None:
            with _repeatable(1):
                model = _Model(trainer, 0)
            block = {"external": model.layout(_program(trainer), job)}
            if not (isinstance(job, dict) and "initial-weights" in _keys(job).get("model", {})):
                with _repeatable(1):
                    other = _Model(trainer, 1) if model.buffers else model
                tensors, redrawn = block["external"]["tensors"], other.arrays(other.first)
                for tensor, values in zip(list(tensors), model.arrays(model.first).values()):
                    if not tensor["trainable"]:
                        raise Error(
                            f"{tensor['name']} is frozen, and would be drawn anew: see tributary.save in docs/reference/python.md"
                        )
                    if (values == 1).all():
                        tensor["initial"] = "ones"
                    elif values.any() and tensor["name"] in model.buffers and (values == redrawn[tensor["name"]]).all():
                        tensors.remove(tensor)  # a mask or a table must not be drawn: each site keeps its own
                    elif values.any():
                        tensor["deviation"] = float(f"{(values**2).mean() ** 0.5:.3g}")
                print("The first weights are drawn anew. tributary.save keeps pretrained ones.", file=sys.stderr)
        text = _job_text(job, block)
        if block or not _names_pretrained(text):
            return self._submit_text(text)
        if not isinstance(job, dict):
            return self._submit_pretrained(Path(job))
        with tempfile.TemporaryDirectory() as scratch:
            Path(scratch, "job.yaml").write_text(text, encoding="utf-8")
            return self._submit_pretrained(Path(scratch, "job.yaml"))

    def _submit_text(self, text: str) -> str:
        """A request without an answer may still start the job. It is repeated, since a name is taken only once."""
        earlier = None
        unanswered, deadline = False, time.monotonic() + _AWAY_SECONDS
        while True:
            try:
                if earlier is None:
                    earlier = {job["job"] for job in self.jobs()}
                job = self._ask("POST", "jobs", body=text)
                break
            except Error as failure:
                taken = re.match(r"this state directory already has a job (\S+),", str(failure))
                if unanswered and taken and taken[1] not in (earlier or ()):
                    return taken[1]
                late = time.monotonic() > deadline
                busy = type(failure.__cause__) is ConnectionError  # the status 503
                if failure.__cause__ is None or (earlier is None and (late or not busy)):
                    raise
                if late:
                    raise Error(
                        f"{self.url} has stopped answering, and may have taken the job: jobs() tells. Submit it again"
                        " only under the same name, so that it cannot run twice"
                    ) from failure
                unanswered = earlier is not None
                time.sleep(1)
        return self._submitted(job)

    @staticmethod
    def _submitted(job: dict) -> str:
        """Names the job's unknown sites. It prints them, since a filter could turn a warning into a failure."""
        for site, why in job.get("missingSites", {}).items():
            if why.startswith("no site of this name"):
                print(f"warning: {site}: {why}", file=sys.stderr)
        return str(job["job"])

    def _submit_pretrained(self, file: Path) -> str:
        """The admin API takes resolved jobs only. The command resolves `model.from`, and uploads the base model."""
        said = self._job_command("a job with model.from or compare cannot go to", "submit", f"--job={file}", "--output=json")
        return self._submitted(json.loads(said))

    def _job_command(self, otherwise: str, *words: str) -> str:
        if not self._options:
            raise Error(
                f"{otherwise} {self.url} by the token alone: give Federation the coordinator's"
                " YAML file as config=, or its https:// address and an identity"
            )
        options, environment = self._options, _environment()
        if self._remote:
            self.jobs()  # finds out whether the URL is an ingress's
        if self._remote and (ingress := self._remote.ingress_options()):
            options = [*ingress, *options[1:]]
        else:
            others = os.environ.get("NO_PROXY") or os.environ.get("no_proxy")  # the hub may need a proxy
            direct = ",".join(filter(None, [others, urllib.parse.urlsplit(self.url).hostname]))
            environment.update(NO_PROXY=direct, no_proxy=direct)
        return _call(["job", *words, *options], environment)

    def pause(self, job):
        """Holds a job back."""
        return self._ask("POST", "jobs", job, "pause")

    def resume(self, job):
        """Lets a paused job go on."""
        return self._ask("POST", "jobs", job, "resume")

    def stop(self, job):
        """Ends a job for good."""
        return self._ask("POST", "jobs", job, "stop")

    def _records(self, job, first):
        records = []
        while more := self._ask("GET", "jobs", job, "rounds", first + len(records)):
            records += more
        return records

    def follow(self, job, quiet=False):
        """Prints each round until the job ends, and returns its `Run`. Ctrl-C leaves the job running."""
        seen, heard, last = 0, None, None
        said: list[str] = []
        while True:
            try:
                about = self._ask("GET", "jobs", job)
                state, status, heard = about["job"]["state"], about["status"], time.monotonic()
                for record in self._records(job, seen):
                    seen += 1
                    if not quiet and record["outcome"] != "aborted":
                        print(_line(_row(record, {})), flush=True)
                for note in about.get("notes", []):
                    if not quiet and note not in said:
                        print(note, flush=True)
                said = about.get("notes", [])
                news = status.get("reason") or state
                if _state(about["job"]) == "waiting":
                    news = f"waiting ({status.get('reason') or 'waits for sites'})"
            except Error as failure:
                if not failure.__cause__ or heard is None or time.monotonic() - heard > _AWAY_SECONDS:
                    raise
                state, news = None, f"no answer; trying for {_AWAY_SECONDS} s"
            if state == "failed":
                raise Error(f"job {job} failed: {news}")
            if news != last and not quiet:
                print(f"job {job}: {news}", flush=True)
            if state in ("completed", "stopped"):
                return self.results(job)
            last = news
            time.sleep(1)

    def results(self, job):
        """The job's `Run` so far. Its weights are fetched when they are read."""

        def fetch():
            tensors, weights = self._ask("GET", "jobs", job, "tensors"), bytearray()
            while piece := self._ask("GET", "jobs", job, "weights", len(weights)):
                weights += base64.b64decode(piece)
            return weights, tensors

        about = self._ask("GET", "jobs", job)
        run = Run(self._records(job, 0), {}, about["job"].get("modelDigest"), fetch)
        run.summary, run.comparison = about["job"], about.get("modelComparison")
        run._download = lambda out: self._job_command("a model cannot come from", "fetch", job, f"--out={out}")
        run.job = self._ask("GET", "jobs", job, "spec")
        run.model_history = self._ask("GET", "jobs", job, "history") or None
        return run


# ---- simulations ----

# Tributary starts this as a trainer. It hands its pipes to a worker, which has the caller's classes and data
# already, also those of a notebook; and it lives as long as that worker serves.
_HANDOVER = (
    "import os,socket,sys;os.chdir(sys.argv[1]);s=socket.socket(socket.AF_UNIX);s.connect('s');"
    "socket.send_fds(s,[b'.'],[0,1]);s.recv(1)"
)
# A socket's path has about 100 bytes at most, so both ends name it from within its directory. A child binds it,
# because the caller's working directory is not ours to change.
_BIND = "import socket;socket.socket(fileno=0).bind('s')"


def _fingerprint(thing, digest, modules, seen):
    """Hashes arrays, plain values, and the trainer's code with what it names: `out` must not mix two studies."""
    if thing is None or isinstance(thing, (int, float, str, bytes, Path)):
        return digest.update(repr(thing).encode() + b",")
    if id(thing) in seen:
        return None
    seen[id(thing)], parts = thing, ()
    if isinstance(thing, (dict, list, tuple, set, frozenset)):
        parts = (
            thing.items() if isinstance(thing, dict) else thing if hasattr(thing, "index") else sorted(thing, key=repr)
        )
    elif inspect.iscode(thing):
        parts = thing.co_code, thing.co_names, thing.co_consts
    elif inspect.isfunction(thing) and thing.__module__ in modules:
        codes = [thing.__code__]
        for code in codes:
            codes += filter(inspect.iscode, code.co_consts)
        steps = [step for code in codes for step in dis.get_instructions(code) if step.opname == "LOAD_GLOBAL"]
        parts = [thing.__globals__.get(step.argval) for step in steps]
        names = [name for code in codes for name in code.co_names]
        settings = [vars(part).get(name) for part in parts if inspect.ismodule(part) for name in names]  # config.RATE
        parts += [value for value in settings if isinstance(value, (int, float, str))]
        parts += [codes[0], thing.__defaults__, thing.__kwdefaults__, inspect.getclosurevars(thing).nonlocals]
    elif inspect.isclass(thing) and thing.__module__ in modules:
        parts = [*thing.__bases__, *(v for k, v in vars(thing).items() if callable(v) or not k.startswith("__"))]
    elif inspect.isclass(thing) or inspect.isroutine(thing) or inspect.ismodule(thing):
        parts = getattr(thing, "__name__", None), None if inspect.ismodule(thing) else getattr(thing, "__func__", None)
    elif hasattr(thing, "__array__"):
        if hasattr(thing, "detach"):
            thing = (thing.float() if thing.is_floating_point() else thing).detach().cpu()
        array = _numpy().ascontiguousarray(thing)
        parts = array.shape, array.tolist() if array.dtype.hasobject else hashlib.sha256(array.view("u1")).digest()
    elif type(thing).__module__ in modules or any(hasattr(thing, name) for name in ("__getitem__", "forward", "fit")):
        parts = type(thing), getattr(thing, "__dict__", None)
    elif isinstance(thing, functools.partial):
        parts = thing.func, thing.args, thing.keywords
    elif type(thing).__name__.endswith("Namespace") or hasattr(thing, "__dataclass_fields__"):
        parts = type(thing), getattr(thing, "__dict__", None)
    for part in parts:
        _fingerprint(part, digest, modules, seen)


@contextlib.contextmanager
def _scratch(parent):
    """A temporary directory, locked while it is used. Those that killed runs have left are deleted."""
    import fcntl

    def lock(path, undo):
        undo.callback(os.close, descriptor := os.open(path, os.O_RDONLY | os.O_DIRECTORY))
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)

    prefix = f"tributary-{hashlib.sha256(socket.gethostname().encode()).hexdigest()[:6]}-"  # a lock is one machine's
    for old in Path(parent).glob(prefix + "*"):
        with contextlib.suppress(OSError), contextlib.ExitStack() as undo:
            if old.stat().st_uid == os.getuid() and any(old.iterdir()):  # an empty one may not be locked yet
                lock(old, undo)
                shutil.rmtree(old)
    with contextlib.ExitStack() as undo, tempfile.TemporaryDirectory(None, prefix, parent) as path:
        with contextlib.suppress(OSError):  # where nobody can lock, nobody deletes
            lock(path, undo)
        yield path


def _flush_files():
    for thing in gc.get_objects():
        if issubclass(type(thing), io.IOBase):
            with contextlib.suppress(Exception):
                thing.flush()


class _Simulation:
    """One `tributary simulate`, and the workers that train for it. Whatever ends it ends them all."""

    def __init__(self, scratch, out, quiet):
        self.scratch, self.out, self.quiet = scratch, Path(out or scratch / "out").absolute(), quiet
        self.model, self.java, self.forks, self.workers = None, None, [], None
        self.state_directory, self.is_short = self.out if out else scratch, False
        self.resumed = (self.out / "rounds.jsonl").exists()
        with open(scratch / "done", "a+b") as counts:
            counts.truncate(8 * _MOST_WORKERS)
            self.done = memoryview(mmap.mmap(counts.fileno(), 0)).cast("q")  # tasks of each worker
        self.records, self.own, self.read, self.job_is_dict = [], {}, {}, False
        self.server = None  # calls the user's functions, such as aggregate

    def goes_on(self, millis=0):
        """Whether Tributary still runs after so long. Its calls of the user's functions are answered."""
        if self.workers:
            self.workers.listen()
        if self.server:
            self.server.serve(millis)
        else:
            time.sleep(millis / 1000)
        return self.java.poll() is None

    def receive(self, incoming):
        if self.server and self.java:  # the caller's process is the only worker
            self.server.serve(until_readable=incoming)
        return os.read(incoming, 1 << 16)

    def deal(self, sites, data, labels, options):
        """Tributary deals rows by a table of their labels or sites. The data itself stays in this process."""
        np, table, split = _numpy(), None, {}
        if isinstance(sites, (dict, list)):
            if data is not None or options["partition"] != "iid":
                raise Error("the sites have their own data: leave out data= and partition=")
            given = list(sites.values()) if isinstance(sites, dict) else sites
            if isinstance(sites, dict):
                table, options["site_column"] = [(f"{name}-", 0) for name in sites], "site"  # "na" is no gap
        elif data is None:
            raise Error("data= is missing: give (x, y) or a torch Dataset, or a dict with each site's data as sites")
        else:
            given, count = [data], _count(data)
            if count < 2 * sites:
                raise Error(f"the data has {count} rows, but {sites} sites need 2 each. Arrays go in a tuple: (x, y)")
            if options["partition"].split(":")[0] in ("iid", "quantity", "noise"):
                labels = np.zeros(count)
            elif labels is None:
                labels = data[-1] if isinstance(data, tuple) else getattr(data, "targets", None)
            labels = np.squeeze(np.asarray([data[row][-1] for row in range(count)] if labels is None else labels))
            if labels.shape != (count,):
                raise Error(f"the labels have the shape {labels.shape}: give labels= with one for each of {count} rows")
            classes, ranks = np.unique(labels, return_inverse=True)
            whole = labels.dtype.kind != "f" or (classes % 1 == 0).all()
            prefix = "c" if whole and len(classes) <= _MOST_CLASSES else ""
            table = [(0, f"{prefix}{rank}") for rank in ranks.tolist()]
        if table:
            options["data"] = self.scratch / "data.csv"
            with open(options["data"], "w", newline="", encoding="utf-8") as file:
                csv.writer(file).writerows([("site", "label"), *table])

        def shares(job, site):
            if site["name"] not in split:
                whole = data if data is not None else given[site["rows"][0] if table else site["index"]]
                split[site["name"]] = _split(whole, job, None if data is None else site["rows"])
            return split[site["name"]]

        self.shares = shares
        return given

    def note(self, site, at, means):
        with open(self.out / "metrics.jsonl", "a") as file:
            file.write(f"\n{json.dumps([site, at, means])}\n")  # a kill may have cut the line before

    def work(self, listener, worker, goes_on):
        """Serves whoever hands pipes over. Returns the trainer's failure, if there is one."""

        def heard(site, at, means):
            self.done[worker] += 1
            if means:
                self.note(site, at, means)
            if self.java is None:
                sys.stdout.flush()

        while goes_on():
            try:
                handover, _ = listener.accept()
            except socket.timeout:
                continue
            with handover, contextlib.ExitStack() as undo:
                incoming, outgoing = socket.recv_fds(handover, 1, 2)[1]
                undo.callback(os.close, incoming)
                undo.callback(os.close, outgoing)
                waiting = select.poll()
                waiting.register(incoming, select.POLLIN)
                pipes = getattr(self.model, "pipes", _Pipes)(
                    lambda wait: self.receive(incoming) if wait else waiting.poll(0),
                    outgoing,
                    self.model,
                    self.shares,
                    heard,
                )
                pipes.state_directory = self.state_directory
                try:
                    pipes.serve("python")
                except ServerError:
                    raise
                except (Exception, SystemExit) as failure:
                    told = traceback.TracebackException.from_exception(failure)
                    told.stack[:] = [frame for frame in told.stack if frame.filename != __file__]
                    if (isinstance(failure, BrokenPipeError) and not told.stack) or (self.scratch / "over").exists():
                        continue  # Tributary has ended, and says why
                    where = "before round 0" if pipes.round is None else f"in round {pipes.round}"
                    text = f"site {pipes.site} failed {where}:\n{''.join(told.format()).rstrip()}"
                    (self.scratch / f"{worker}.new").write_text(json.dumps([text, pipes.site, pipes.round]))
                    (self.scratch / f"{worker}.new").replace(self.scratch / "failure")
                    return failure

    def fork(self, listener, worker):
        """The one-file copy's worker. The package starts new processes instead."""
        parent = os.getpid()

        def end_with_parent():
            while os.getppid() == parent:
                time.sleep(0.2)
            os.killpg(0, signal.SIGKILL)

        if not worker:
            _flush_files()  # or each worker would write again what is waiting in them
        if pid := os.fork():
            return self.forks.append(pid)
        try:
            os.setsid()  # so that what the trainer starts ends with it
            threading.Thread(target=end_with_parent, daemon=True).start()
            self.work(listener, worker, lambda: not (self.scratch / "over").exists())
            _flush_files()
        finally:
            os._exit(0)

    def end(self):
        def kill(pid):
            for send in (os.kill, os.killpg):
                with contextlib.suppress(ProcessLookupError, PermissionError):
                    send(pid, signal.SIGKILL)  # a simulation loses nothing by it

        with contextlib.suppress(OSError):  # a full disk must not keep them alive
            (self.scratch / "over").touch()
        finished = bool(self.java) and self.java.poll() == 0
        if self.java and self.java.poll() is None:
            kill(self.java.pid)
            self.java.wait()
        self.statuses = self.workers.end(finished) if self.workers else []
        deadline = time.monotonic() + (20 if finished else 1)
        try:
            for pid in self.forks:
                while not (ended := os.waitpid(pid, os.WNOHANG))[0]:
                    time.sleep(0.01) if time.monotonic() < deadline else kill(pid)
                self.statuses.append(os.waitstatus_to_exitcode(ended[1]))
        finally:
            for pid in self.forks:  # and what they have started
                with contextlib.suppress(ProcessLookupError, PermissionError):
                    os.killpg(pid, signal.SIGKILL)

    def news(self, name):
        with contextlib.suppress(FileNotFoundError, NotADirectoryError), open(self.out / name, "rb") as file:
            file.seek(self.read.setdefault(name, 0))
            for line in itertools.takewhile(lambda line: line.endswith(b"\n"), file):
                self.read[name] += len(line)
                with contextlib.suppress(ValueError):
                    yield json.loads(line)

    def look(self):
        new = list(self.news("rounds.jsonl"))
        self.own.update(((site, at), means) for site, at, means in self.news("metrics.jsonl"))
        self.records += new
        return [record for record in new if record["outcome"] != "aborted"]

    def progress(self):
        tasks = f", {done} tasks done in all" if (done := sum(self.done)) else ""
        if not self.records:
            return f"evaluating the first model{tasks}" if done else "starting the coordinator and the sites"
        newest, rounds = self.records[-1], json.loads((self.out / "simulation.json").read_text())["job"]["rounds"]
        ended = newest["round"] - (newest["outcome"] == "aborted")
        if ended >= rounds:
            return "writing the results"
        seconds = (rounds - ended) * newest.get("wallSeconds", 0) if ended else 0
        left = f", about {_duration(seconds)} left" if seconds >= 1 else ""
        return f"running round {ended + 1} of {rounds}{tasks}{left}"

    def show(self, over):
        """Prints rounds as they end, and progress between them: outside a terminal, only if there is news."""
        live = sys.stdout.isatty() or "ipykernel" in sys.modules
        began = spoke = time.monotonic()
        wipe, told, last = "", "", False
        while not last:
            last = over.wait(0.2)
            accepted = "virtual sites" in (self.scratch / "said").read_text(
                errors="replace"
            )  # else `out` may be another's
            for record in self.look() if accepted else []:
                print(wipe + _line(_row(record, self.own)), flush=True)
                wipe, spoke = "", time.monotonic()
            if not last and time.monotonic() - spoke > (2 if live else 10):
                text = self.progress()
                if live:
                    text += f" ({_duration(time.monotonic() - began)} so far)"
                elif text == told:
                    continue
                spoke, told = time.monotonic(), text
                print(wipe + text, end="" if live else "\n", flush=True)
                wipe = f"\r{' ' * len(text)}\r" if live else ""
        print(wipe, end="")

    def run(self, options, in_own_process=False):
        words = [_command(), "simulate", f"--out={self.out}", "--output=json", f"--stop-with-parent={os.getpid()}"]
        stated = {
            name.replace("_", "-"): value for name, value in options.items() if value is not None and value is not False
        }
        words += [f"--{name}" if value is True else f"--{name}={value}" for name, value in stated.items()]
        failure, over = None, threading.Event()
        java = f"-Djava.io.tmpdir={self.scratch} " if " " not in str(self.scratch) else ""
        java += _SHORT_RUN if self.is_short else ""
        environment = {**_environment(), "TRIBUTARY_JAVA_OPTS": java + os.environ.get("TRIBUTARY_JAVA_OPTS", "")}
        shower = threading.Thread(target=(lambda: None) if self.quiet else lambda: self.show(over), daemon=True)
        with contextlib.ExitStack() as undo:
            undo.callback(self.end)
            if self.model:
                listener = undo.enter_context(socket.socket(socket.AF_UNIX))
                subprocess.run([sys.executable, "-I", "-S", "-c", _BIND], stdin=listener, cwd=self.scratch, check=True)
                listener.listen(_MOST_WORKERS)
                listener.settimeout(0.05)
                words += ["--trainer", sys.executable, "-I", "-S", "-c", _HANDOVER, str(self.scratch)]
                if _IS_COPY:
                    for worker in range(options["workers"] if options["workers"] > 1 else 0):
                        self.fork(listener, worker)
                elif not in_own_process:
                    from ._workers import trainers_of

                    self.workers = trainers_of(self, listener, options["workers"], options["threads"])
            with open(self.scratch / "said", "w") as said, open(self.scratch / "errors", "w") as errors:
                self.java = subprocess.Popen(
                    words, stdin=subprocess.DEVNULL, stdout=said, stderr=errors, env=environment, start_new_session=True
                )
            shower.start()
            undo.callback(shower.join)
            undo.callback(over.set)
            stranded = self.workers and not self.workers.await_start()
            if self.model and not self.forks and not self.workers:
                failure = self.work(listener, 0, self.goes_on)
            while not stranded and not (self.scratch / "failure").exists() and self.goes_on(20):
                pass
        if stranded:  # nothing has been trained or written yet
            self.java = self.workers = None
            for name in ("s", "over"):
                (self.scratch / name).unlink()
            return self.run({**options, "workers": 1}, in_own_process=True)
        if (self.scratch / "failure").exists():
            error = TrainerError(*json.loads((self.scratch / "failure").read_text()))
            raise error.with_traceback(failure and failure.__traceback__)  # for a debugger
        return self.result()

    def result(self):
        said, errors = ((self.scratch / name).read_text(errors="replace").strip() for name in ("said", "errors"))
        if not said.endswith("}"):
            text = _complaint(errors)
            if died := re.match(r"site (\S+) failed in round (\d+)", text):
                how = next((code for code in self.statuses if code not in (0, -signal.SIGKILL)), "-9: out of memory?")
                raise TrainerError(
                    f"{died[0]}: its worker died (exit code {how}). Try workers=1", died[1], int(died[2])
                )
            text = re.sub(re.escape(str(self.scratch / "job")) + r"(, line \d+|:\d+)?", "the job", text)
            text = re.sub(
                r"job\.model\.external\.program is \w+ but was \w+ there", "the trainer or the data differ", text
            )
            text = re.sub(
                r"((job\.\w+\.function|select) is [^;]*? there(; )?)+",
                "the code, settings or first state of your functions differ (an object that has run is no longer new)",
                text,
            )
            text = _in_python_terms(text, self.job_is_dict)
            raise Error(text if self.java.returncode > 0 else "tributary was killed. With out=, the same call goes on")
        summary = json.loads(said.rpartition("\n")[2])
        self.look()
        reasons = [
            (r["round"], s["site"], s["reason"]) for r in self.records for s in r["sites"] if s["state"] == "refused"
        ]
        refusals = "".join("\n  round %d, %s: %s" % reason for reason in list(dict.fromkeys(reasons))[-3:])
        if summary["outcome"] != "completed":
            raise Error(f"the job failed: {'sites refused' + refusals if refusals else summary.get('reason')}")
        is_first = summary["modelDigest"] == self.records[0]["modelDigest"]
        if summary["rounds"] and is_first:
            text = "training has not changed the model: does train() change the one that it is given?"
            if any(record.get("modelDigest") not in (None, summary["modelDigest"]) for record in self.records):
                text = "round 0 was kept, so the result is the untrained model: no later round was better"
            warnings.warn(text, stacklevel=4)
        if self.resumed:
            print(f"Rounds that {self.out} held already were not trained again.", file=sys.stderr)
        doubts = re.findall(r"(?m)^(?:warning: |\S+ WARN +(?:Simulation|TaskHead|TrainedTokens) )(.*)", errors)
        for warning in dict.fromkeys(doubts):
            warnings.warn(warning, stacklevel=4)
        if refusals:
            warnings.warn(f"sites refused tasks, such as:{refusals}", stacklevel=4)
        models = self.out / "coordinator/runs" / summary["job"] / "models"
        if self.model:
            tensors = [{"name": name, "shape": shape} for name, shape in self.model.shapes.items()]
        else:
            describe = [_command(), "model", "show", f"--model={models}", "--output=json"]
            shown = json.loads(subprocess.run(describe, capture_output=True, check=True).stdout)
            whole = "base" not in shown["summary"]  # else the frozen tensors are in the base model's file
            tensors = [tensor for tensor in shown["tensors"] if whole or tensor["trainable"]]
        weights = (models / f"{summary['modelDigest']}.f32").read_bytes()
        run = Run(self.records, self.own, summary["modelDigest"], functools.partial(tuple, (weights, tensors)))
        run.summary, run.model = summary, self.model and self.model.holding(run.weights)
        run.comparison = summary.get("modelComparison")
        stated = json.loads((self.out / "simulation.json").read_bytes())
        run.job, run._parameters = stated["job"], {key: stated[key] for key in ("select",) if key in stated}
        run._description = (models / "model.json").read_bytes()
        with contextlib.suppress(FileNotFoundError):  # statistics have none
            run.model_history = json.loads((models / "tributary_history.json").read_bytes())
        if summary.get("testLoss") is not None and run.job.get("evaluate", {}).get("on") != "test":
            tested = _scores({"loss": summary["testLoss"], "scores": summary.get("testScores") or {}}, summary.get("testMetrics"))
            run._kept().update({f"test_{name}": value for name, value in tested.items()})
        if not self.model:
            kept = self.out if self.state_directory == self.out else self.out.rename(run._temporary_directory() / "run")
            run._models, run._own_models = kept / models.relative_to(self.out), kept / "finished"
        if not self.quiet:
            out = self.out if self.state_directory == self.out else None
            print("\n".join(_ending(run, 0 if is_first else run._kept()["round"], out)), flush=True)
        return run


def _ending(run: Run, kept_round: int, out: "Path | None") -> "list[str]":
    """The last lines of a simulation: its result, the warnings on its training, and what to do next."""
    if "compare" in run.job:
        return ["completed", "The Run has the scores in .frame(comparison=True), and their caveats in .comparison."]
    rounds = run.summary["rounds"]
    lines = [f"completed after {rounds} round{'' if rounds == 1 else 's'}"]
    before, after = run.rounds[0].get("loss"), run._kept().get("loss")
    is_noisy = run.job.get("privacy", {}).get("protect") == "record"  # then a loss of 0 is noise that was cut off
    if rounds and None not in (before, after) and not (is_noisy and 0 in (before, after)):
        lines[0] += f": loss {before:.4f} before, {after:.4f} after"
    if is_noisy and run.job.get("evaluate", {}).get("on") != "test":
        lines.append("The sites' losses have the noise of differential privacy, which is large at small sites.")
    if run.job.get("keep") == "best":
        lines.append(f"kept the model of round {kept_round}, the best")
    lines += re.findall(r"(?m)^warning: .*", run.summary.get("remark") or "")
    writes = ", .generate()" if run.job.get("objective") in ("language-model", "infilling") else ""
    uses = f"can .predict(){writes} and .export()," if run._models else "has the model in .weights"
    files = f"the report is {out / 'report.html'}" if out else "out= would keep the model and a report on disk"
    return [*lines, f"The Run {uses} and has the rounds in .frame(); {files}."]


def simulate(job, sites=None, trainer=None, *, data=None, labels=None, out=None, quiet=False, **options):
    """Runs a federation on this machine, and returns its `Run`.

    job      a dict or a YAML file (docs/reference/jobs.md). With a trainer it has no `model`.
    sites    how many; or each site's own data, as a list, or as a dict by name. For a directory, None makes
             a site of each table, or of each file or folder of texts.
    trainer  a class or an object with model, train and evaluate. Without one, `data` names a file.
    data     (x, y), or a torch Dataset. It is dealt to the sites.
    labels   what a partition by classes deals by. Default: the last part of the data.
    test     a central test set, in the form of `data`. With a trainer, each round is evaluated on it.
    out      a directory for report, rounds and model. After a kill the same call goes on.
    options  those of `tributary simulate`: partition="dirichlet:0.3", dropout=0.1, cohort=10, seed=1, workers=2.

    These keywords take your own functions (docs/reference/python.md#server-functions):
    select(sites)                 returns the sites that train this round. Each has name, examples and loss.
    on_updates(updates)           sees each site's update: site, examples, loss, vector, arrays.
    aggregate(updates)            returns the one update that they become.
    server_step(weights, update)  returns the new weights.
    on_round(scores)              sees each round's row of `Run.rounds`.
    """
    if os.environ.get("TRIBUTARY_WORKER") == "importing":
        raise Error('a module of yours calls simulate when it is imported: put that below if __name__ == "__main__"')
    if not hasattr(os, "fork"):
        raise Error("simulate needs Linux or macOS: on Windows, use WSL")
    if _adapted(trainer):
        return trainer._simulate(job, sites, data=data, labels=labels, out=out, quiet=quiet, **options)
    options = {"partition": None if trainer is None else "iid", "threads": 1, **options}
    try:
        if sites is not None or trainer is not None:
            options["sites"] = len(sites) if isinstance(sites, (dict, list)) else operator.index(sites)
    except TypeError:
        raise Error(f"sites is {sites!r:.80}: give their number, or a list or dict with each site's data") from None
    if options.get("sites", 1) < 1:
        raise Error(f"there are {options['sites']} sites, but a federation needs at least 1")
    with _scratch(tempfile.gettempdir()) as scratch, contextlib.ExitStack() as undo:
        simulation, block = _Simulation(Path(scratch), out, quiet), None
        keywords = ["select", "on_updates", "aggregate", "server_step", "on_round"] + ["test"] * (trainer is not None)
        functions = {name: options.pop(name, None) for name in keywords}
        functions["follower"] = getattr(trainer, "follower", None) if isinstance(trainer, _Model) else None
        in_own_process = options.get("workers") == 1
        if functions := {name: function for name, function in functions.items() if function is not None}:
            if _IS_COPY:
                raise Error(f"{min(functions)}= {_NEEDS_PACKAGE}")
            undo.enter_context(_repeatable(options["threads"]))
            from ._server import Server

            simulation.server = Server(functions, simulation, bool(out), undo)
            options["server_functions"] = simulation.server.description
        if trainer is None:
            named = all(isinstance(each, (str, os.PathLike, type(None))) for each in (data, options.get("test")))
            if not named or isinstance(sites, (dict, list)):
                raise Error("trainer= is missing. Without one, data= and test= name a file or a directory")
            options["data"] = data
        else:
            torch = sys.modules.get("torch")
            forks = sys.platform == "linux" and options["threads"] == 1 and not (torch and torch.cuda.is_available())
            if _IS_COPY and "jax" in sys.modules and options.setdefault("workers", 1) != 1:
                raise Error(f"a fork of JAX would hang: pass workers=1. More than one {_NEEDS_PACKAGE}")
            workers = options.setdefault(
                "workers", min(len(os.sched_getaffinity(0)), options["sites"], 32) if forks else 1
            )
            if workers not in range(1, _MOST_WORKERS + 1) or (workers > 1 and options["threads"] != 1):
                raise Error(f"workers is {workers} but must be 1 to {_MOST_WORKERS}, and 1 with several threads")
            undo.enter_context(_repeatable(options["threads"]))
            given = simulation.deal(sites, data, labels, options)
            if options.get("seed") is None:
                stated = re.search(r"(?m)^seed: *(-?\d+)", _job_text(job))
                options["seed"] = job.get("seed", 0) if isinstance(job, dict) else int(stated[1]) if stated else 0
            training = [share.get("train") if isinstance(share, dict) else share for share in given]
            model = trainer if isinstance(trainer, _Model) else _Model(trainer, operator.index(options["seed"]), training)
            simulation.model = model
            digest = hashlib.sha256()
            if out:
                modules = {"__main__", type(model.trainer).__module__, type(model.first).__module__} - {"builtins"}
                modules = {name for name in modules if name.split(".")[0] not in ("torch", "sklearn")}
                _fingerprint([model.trainer, model.first, given], digest, modules, {})
            spools = 4 * (options["sites"] + 8) * sum(map(math.prod, model.shapes.values()))
            rounds = options.get("rounds") or (job.get("rounds", 10) if isinstance(job, dict) else None)
            simulation.is_short = isinstance(rounds, int) and rounds * (spools + 4096 * options["sites"]) < 16 << 20
            if not out and spools < _MOST_SHARED_BYTES and os.access("/dev/shm", os.W_OK):
                if (
                    shutil.disk_usage("/dev/shm").free > 16 * _MOST_SHARED_BYTES
                ):  # nothing is kept, so no disk is waited for
                    simulation.out = Path(undo.enter_context(_scratch("/dev/shm")))
            options["initial_weights"] = Path(scratch, "first")
            first = model.save(options["initial_weights"], digest.hexdigest())
            stepped = {"server": {}} if "server_step" in functions else job  # its buffers are marked
            block = {"external": model.layout(digest.hexdigest(), stepped), "initial-weights": first}
        options["job"], simulation.job_is_dict = Path(scratch, "job"), isinstance(job, dict)
        names_sites = isinstance(job, dict) and job.get("sites") is not None  # then the cohort is their number
        cohort = {"cohort": options["sites"]} if "sites" in options and not names_sites else {}
        compares = isinstance(job, dict) and "compare" in job
        defaults = {"name": "simulation", "rounds": 0 if compares else 10, "round": cohort}
        if "test" in functions and isinstance(job, dict) and (job.get("evaluate") or {}).get("on", "test") == "test":
            defaults.update(evaluate={"on": "test"}, data={"held-out-share": 0})
        options["job"].write_text(_job_text(job, block, **defaults), encoding="utf-8")
        if trainer is None and not isinstance(job, dict):
            options["job"] = job  # model.from may name a directory beside it
        try:
            run = simulation.run(options, in_own_process)
            run._columns = {name: options[name] for name in ("text", "prompt_column") if options.get(name)}
            return run
        except KeyboardInterrupt:
            if out:
                print(f"Interrupted. The same call resumes from the rounds in {out}.", file=sys.stderr)
            raise
