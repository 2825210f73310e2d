"""The network of ../iris/iris.json (tanh, then softmax) in NumPy alone: numpy_mlp.py DATA.csv

Its tensors have DL4J's names, so it learns beside sites that compute with DL4J.
The last column is the label, one of the job's data.classes.
"""

import csv
import sys

import numpy as np

import tributary


def flowers(job):
    with open(sys.argv[1], newline="") as file:
        rows = list(csv.reader(file))[1:]
    classes = job["data"].get("classes") or []
    if not {row[-1] for row in rows} <= set(classes):
        raise tributary.Refused("a label of this site is not among the job's data.classes")
    return np.array([row[:-1] for row in rows], "f4"), np.array([classes.index(row[-1]) for row in rows])


class Perceptron:
    def model(self):
        normal = np.random.normal
        return {"0_W": normal(0, 0.5, (4, 8)), "0_b": np.zeros(8), "1_W": normal(0, 0.35, (8, 3)), "1_b": np.zeros(3)}

    def forward(self, model, x):
        hidden = np.tanh(x @ model["0_W"] + model["0_b"])
        logits = hidden @ model["1_W"] + model["1_b"]
        chances = np.exp(logits - logits.max(axis=1, keepdims=True))
        return hidden, chances / chances.sum(axis=1, keepdims=True)

    def train(self, model, data, task):
        for x, y in task.batches():
            hidden, chances = self.forward(model, x)
            back = (chances - np.eye(3)[y]) / len(y)
            inner = (back @ model["1_W"].T) * (1 - hidden * hidden)
            model["1_W"] -= task.learning_rate * (hidden.T @ back)
            model["1_b"] -= task.learning_rate * back.sum(axis=0)
            model["0_W"] -= task.learning_rate * (x.T @ inner)
            model["0_b"] -= task.learning_rate * inner.sum(axis=0)

    def evaluate(self, model, data):
        x, y = data
        _, chances = self.forward(model, x)
        return -np.log(np.maximum(chances[np.arange(len(y)), y], 1e-10)).mean()


if __name__ == "__main__":
    tributary.serve(Perceptron, flowers)
