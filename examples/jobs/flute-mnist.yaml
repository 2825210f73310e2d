# The task of FLUTE's speed table: logistic regression on MNIST, 10 of 1,000 sites a round.
# docs/benchmarks.md has the command.
name: flute-mnist
rounds: 100
data:
  image: {width: 28, height: 28}
  label: {classes: [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]}
  held-out-share: 0
model: {preset: logistic-regression}
local: {optimizer: sgd, learning-rate: 0.03, batch-size: 10, epochs: 1, weight-decay: 0, gradient-clipping-norm: none}
round: {cohort: 10}
aggregation: {max-share: none, max-norm-ratio: none}
evaluate: {every: 10, on: test}
