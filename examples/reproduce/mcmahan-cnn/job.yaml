# McMahan et al. 2017, table 2: the CNN (1,663,370 parameters) on MNIST, C = 0.1, E = 5, B = 10.
# The paper tuned the rate for each cell and does not print it. Ours is from a sweep: docs/reference/reproduced.md.
name: mcmahan-cnn
rounds: 30                         # 1.5 times the paper's 20
data:
  image: {width: 28, height: 28}
  label: {classes: [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]}
  held-out-share: 0
model: {preset: cnn}
local: {optimizer: sgd, learning-rate: 0.1, batch-size: 10, epochs: 5, weight-decay: 0, gradient-clipping-norm: none}
round: {cohort: 10}
aggregation: {max-share: none, max-norm-ratio: none}   # the paper's FedAvg bounds no site
evaluate: {on: test, target-accuracy: 0.99}
