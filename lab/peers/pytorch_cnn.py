"""Milliseconds of a step of McMahan's CNN by plain SGD on one thread: pytorch_cnn.py BATCH STEPS"""

import sys
import time

import torch
from torch import nn

batch, steps = map(int, sys.argv[1:])
torch.set_num_threads(1)
model = nn.Sequential(
    *(nn.Conv2d(1, 32, 5, padding=2), nn.MaxPool2d(2), nn.ReLU()),
    *(nn.Conv2d(32, 64, 5, padding=2), nn.MaxPool2d(2), nn.ReLU()),
    *(nn.Flatten(), nn.Linear(3136, 512), nn.ReLU(), nn.Linear(512, 10)),
)
optimizer = torch.optim.SGD(model.parameters(), 0.001)
x, y = torch.rand(batch, 1, 28, 28), torch.arange(batch) % 10
for step in range(-20, steps):
    if step == 0:
        began = time.perf_counter()
    optimizer.zero_grad()
    nn.functional.cross_entropy(model(x), y).backward()
    optimizer.step()
print(1000 * (time.perf_counter() - began) / steps)
