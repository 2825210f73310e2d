# McMahan et al. 2017, table 1: the 2NN (199,210 parameters) on MNIST, C = 0.1, E = 1, B = 10.
# The paper tuned the rate for each cell and does not print it. Ours is the best of a sweep, for iid and non-iid: docs/reference/reproduced.md.
name: mcmahan-2nn
rounds: 113                        # 1.3 times the paper's 87
data:
  image: {width: 28, height: 28}
  label: {classes: [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]}
  held-out-share: 0
model: {preset: mlp, layers: 2, width: 200}
local: {optimizer: sgd, learning-rate: 0.215, batch-size: 10, epochs: 1, weight-decay: 0, gradient-clipping-norm: none}
round: {cohort: 10}
aggregation: {max-share: none, max-norm-ratio: none}   # the paper's FedAvg bounds no site
evaluate: {on: test, target-accuracy: 0.97}
