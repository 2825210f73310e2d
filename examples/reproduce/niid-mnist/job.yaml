# NIID-Bench (Li, Diao, Chen and He, ICDE 2022), FedAvg on MNIST: 10 parties, 50 rounds of 10 epochs,
# batches of 64 (github.com/Xtra-Computing/NIID-Bench). Two things differ:
#  - It has SGD at 0.01 with momentum 0.9. Sites have no momentum here; 0.1 makes steps of the same length.
#  - Its convolutions have no padding, and ours have: the first dense layer has 784 inputs, not 256.
name: niid-mnist
rounds: 50
data:
  image: {width: 28, height: 28}
  label: {classes: [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]}
  held-out-share: 0
model:
  initializer: pytorch
  network: [{kind: convolution, width: 6, size: 5}, {kind: pooling}, {kind: relu},
            {kind: convolution, width: 16, size: 5}, {kind: pooling}, {kind: relu}, {kind: flatten},
            {kind: dense, width: 120}, {kind: relu}, {kind: dense, width: 84}, {kind: relu}]
local: {optimizer: sgd, learning-rate: 0.1, batch-size: 64, epochs: 10, weight-decay: 0, gradient-clipping-norm: none}
round: {cohort: 10}
aggregation: {max-share: none, max-norm-ratio: none}   # the paper's FedAvg bounds no site
evaluate: {on: test}
