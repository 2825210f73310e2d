"""Holds solved heads against scikit-learn on the pooled vectors. HeadOracleTest writes the cases."""

import json
import sys
import warnings
from pathlib import Path

import numpy as np
from scipy.special import log_softmax
from sklearn.linear_model import LogisticRegression, Ridge

warnings.simplefilter("ignore", FutureWarning)


def fitted(records, ridge):
    """The logits of all records, and the summed validation loss."""
    x, y, weights = (np.array(records[key]) for key in ("vectors", "targets", "weights"))
    kind, bias = records["shape"]["loss"], records["shape"]["hasBias"]
    train = np.arange(len(x)) % 5 != 0
    x = x / np.sqrt(x[train].var(0).mean())

    def logistic(labels, strength):
        model = LogisticRegression(C=1 / strength, fit_intercept=bias, solver="newton-cg", tol=1e-10, max_iter=1000)
        return model.fit(x[train], labels[train], weights[train]).decision_function(x)

    if kind == "SQUARED":
        logits = Ridge(ridge).fit(x[train], y[train, 0]).predict(x)[:, None]
        losses = (logits - y) ** 2 / 2
    elif kind == "LOGISTIC":
        logits = np.stack([logistic(labels, ridge) for labels in y.T], 1)
        losses = np.logaddexp(0, logits) - y * logits
    else:
        # For two classes scikit-learn has one logit, which is the difference of our two.
        logits = np.outer(logistic(y[:, 1], ridge / 2), [-0.5, 0.5]) if y.shape[1] == 2 else logistic(y.argmax(1), ridge)
        logits -= logits.mean(1, keepdims=True)
        losses = -y * log_softmax(logits, 1)
    return logits, (losses.sum(1) * weights)[~train].sum()


for case in json.loads(Path(sys.argv[1]).read_text()):
    expected, loss = fitted(case["records"], case["ridge"])
    error = np.linalg.norm(expected.ravel() - case["logits"]) / np.linalg.norm(expected - expected.mean(0))
    regret = loss / min(fitted(case["records"], 10 ** (level / 2))[1] for level in range(-2, 9))
    print(case["records"]["shape"], f"error {error:.5f}, regret {regret:.4f}", "holds" if error < 0.005 and regret < 1.02 else "fails")
