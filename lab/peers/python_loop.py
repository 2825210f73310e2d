"""`tributary.simulate` against the bare Python loop of the same trainer: python_loop.py tasks | torch MNIST-DIRECTORY

All times of Tributary include the start of its JVM. Ends with 1 if a bound is missed.
"""

import gzip
import sys
import time
from pathlib import Path
from types import SimpleNamespace

import numpy as np

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "examples/python"))
import tributary


class Linear:
    def model(self):
        return {"w": np.zeros((100, 100), "f4")}

    def train(self, model, data, task):
        for x, y in task.batches():
            model["w"] -= task.learning_rate * x.T @ (x @ model["w"] - y) / len(x)

    def evaluate(self, model, data):
        return ((data[0] @ model["w"] - data[1]) ** 2).mean()


class TwoLayers:
    """McMahan's 2NN: 199,210 values."""

    def model(self):
        return nn.Sequential(nn.Linear(784, 200), nn.ReLU(), nn.Linear(200, 200), nn.ReLU(), nn.Linear(200, 10))

    def train(self, model, data, task):
        optimizer = torch.optim.SGD(model.parameters(), task.learning_rate)
        for batch in task.batches():
            optimizer.zero_grad()
            self.evaluate(model, batch).backward()
            optimizer.step()

    def evaluate(self, model, data):
        return nn.functional.cross_entropy(model(data[0]), data[1])


def bare(trainer, sites, rounds, size):
    """FedAvg of equal sites, one after the other, and an evaluation at each after each round."""
    model = trainer.model()
    own = model if isinstance(model, dict) else model.state_dict()

    def batches(x, y):
        order = np.random.permutation(len(x))
        return ((x[order[at : at + size]], y[order[at : at + size]]) for at in range(0, len(x), size))

    for _ in range(rounds):
        first, total = {n: v * 1 for n, v in own.items()}, {n: v * 0 for n, v in own.items()}
        for site in sites:
            trainer.train(
                model, site["train"], SimpleNamespace(learning_rate=0.1, batches=lambda: batches(*site["train"]))
            )
            for name in own:
                total[name] += own[name]
                own[name][...] = first[name]
        for name in own:
            own[name][...] = total[name] / len(sites)
        loss = np.mean([trainer.evaluate(model, site["test"]).item() for site in sites])
    return loss


def timed(what, work):
    began = time.monotonic()
    result = work()
    print(f"{what}: {time.monotonic() - began:.2f} s, {result}", flush=True)
    return time.monotonic() - began


def dealt(x, y, count):
    share = len(x) // count
    cuts = [(at, at + share * 9 // 10, at + share) for at in range(0, len(x), share)]
    return [{"train": (x[a:b], y[a:b]), "test": (x[b:c], y[b:c])} for a, b, c in cuts]


def ours(trainer, sites, rounds, size, workers):
    job = {"rounds": rounds, "local": {"batch_size": size}}
    return timed(f"workers={workers}", lambda: tributary.simulate(job, sites, trainer, workers=workers, quiet=True))


if sys.argv[1:] == ["tasks"]:
    x = np.random.default_rng(0).normal(size=(3000, 100)).astype("f4")
    sites, rounds = dealt(x, x, 100), 30
    loop = timed("bare loop", lambda: bare(Linear(), sites, rounds, 32))
    more = [1000 * (ours(Linear, sites, rounds, 32, n) - loop) / (len(sites) * (2 * rounds + 1)) for n in (1, 2)]
    print(f"ms a site and task beside the loop: {more[0]:.2f} with one worker, {more[1]:.2f} with two (at most 5)")
    sys.exit(max(more) > 5)
if len(sys.argv) != 3:
    sys.exit(__doc__)

import torch
from torch import nn

x, y = (
    torch.tensor(np.frombuffer(gzip.open(f"{sys.argv[2]}/train-{name}-ubyte.gz").read()[skip:], "u1"))
    for name, skip in (("images-idx3", 16), ("labels-idx1", 8))
)
sites, loops = dealt(x.reshape(-1, 784) / 255, y.long(), 10), []
bare(TwoLayers(), sites[:1], 1, 32)  # PyTorch loads half of itself with the first optimizer
for threads in (1, 2):
    torch.set_num_threads(threads)
    loops.append(timed(f"bare loop, {threads} threads", lambda: bare(TwoLayers(), sites, 10, 32)))
one, two = ours(TwoLayers, sites, 10, 32, 1) / loops[0], ours(TwoLayers, sites, 10, 32, 2) / min(loops)
print(
    f"times the loop: {two:.2f} with two workers, against the faster loop (at most 1.1); {one:.2f} with one, against one thread"
)
sys.exit(two > 1.1)
