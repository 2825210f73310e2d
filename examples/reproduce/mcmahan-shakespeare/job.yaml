# McMahan et al. 2017, table 2: the character LSTM on Shakespeare, C = 0.1, E = 5, B = 10, windows of 80.
# The rate is that of the paper's figure 3; no sweep was run for it. Three things differ:
#  - It has 1,146 roles with two lines or more. We take the 820 with 500 characters or more.
#  - It tests on the last fifth of each role's lines. We hold out a fifth in blocks at seeded places.
#  - Its windows end with a line. Ours run on.
name: mcmahan-shakespeare
rounds: 61                         # 1.5 times the paper's 41
data: {held-out-share: 0.2}
model: {preset: char-lstm}
local: {optimizer: sgd, learning-rate: 1.47, batch-size: 10, epochs: 5, weight-decay: 0, gradient-clipping-norm: none}
round: {cohort: 82}
aggregation: {max-share: none, max-norm-ratio: none}   # the paper's FedAvg bounds no site
evaluate: {target-accuracy: 0.54}
