"""The task of `tributary bench table` in NumPy: ROWS COLUMNS HIDDEN BATCH STEPS OPTIMIZER. Prints rows a second.

The same work as ours: shuffled rows, loss, gradient, its clipping, decay, SGD or AdamW; float32, in place.
"""
import sys
import time

import numpy as np

rows, columns, hidden, batch, steps = map(int, sys.argv[1:6])
adam = sys.argv[6] == "adamw"
chance = np.random.default_rng(1)
x = chance.random((rows, columns), np.float32) * 2 - 1
y = (x[:, :1] + x[:, 1:2] + chance.random((rows, 1)) > 0.5).astype(np.float32)
widths = [columns] + [hidden] * (2 if hidden else 0) + [1]
shapes = list(zip(widths, widths[1:])) + [(1, width) for width in widths[1:]]
ends = np.cumsum([a * b for a, b in shapes])
p, g, m, v, t = np.zeros((5, ends[-1]), np.float32)
w, dw = ([part.reshape(shape) for part, shape in zip(np.split(flat, ends), shapes)] for flat in (p, g))
n = len(widths) - 1
for matrix in w[:n]:
    matrix[:] = chance.normal(0, (2 / len(matrix)) ** 0.5, matrix.shape)
decaying = p[:ends[n - 1]]
order = np.resize(chance.permutation(rows), (steps, batch))
rate = 0.001
start = time.perf_counter()
for step, chosen in enumerate(order, 1):
    values = [x.take(chosen, 0)]
    for i in range(n - 1):
        values.append(np.maximum(values[i] @ w[i] + w[n + i], 0))
    d = 1 / (1 + np.exp(-(values[-1] @ w[n - 1] + w[-1]))) - y.take(chosen, 0)
    loss = -np.log(1.0000001 - np.abs(d)).sum()
    d /= batch
    for i in reversed(range(n)):
        np.dot(values[i].T, d, out=dw[i])
        d.sum(0, out=dw[n + i][0])
        if i:
            d = (d @ w[i].T) * (values[i] > 0)
    scale = 1 / max(1.0, float(g @ g) ** 0.5)
    decaying *= 1 - rate * 0.01
    if adam:
        g *= 0.1 * scale
        m *= 0.9
        m += g
        g *= g
        g *= 0.1
        v *= 0.999
        v += g
        np.sqrt(v, out=t)
        t += 1e-8
        np.divide(m, t, out=g)
        scale = (1 - 0.999 ** step) ** 0.5 / (1 - 0.9 ** step)
    g *= rate * scale
    p -= g
print(steps * batch / (time.perf_counter() - start))
