# Shakespeare by speaking role: a byte-level language model learned across the roles of three plays.
# No role shows its lines to anybody. `tributary demo shakespeare` runs this job.
name: shakespeare
seed: 42
rounds: 10
objective: language-model
model:
  preset: shakespeare-tiny        # d=96, 3 layers, 4 heads, context 64: 0.36 M parameters
data:
  held-out-share: 0.1             # of each site's text, never trained on
local:
  optimizer: adamw
  learning-rate: 0.002
  final-learning-rate: 0.0012
  learning-rate-schedule: linear  # over the rounds
  gradient-clipping-norm: 1.0
  batch-size: 4                   # small batches learn more per byte read
  epochs: 1
  # steps: 100                    # instead of epochs: the number of optimizer steps a round
  # site-steps: {least: 20, most: 200}  # a slow site may choose its own number: training.steps in its file
  # proximal-mu: 0.01             # FedProx: holds a site near the round's model; for sites that differ much
round:
  cohort: 9
  quorum: 7
  deadline-millis: 180000
  rejoin-grace-millis: 4000
  evaluation-deadline-millis: 60000
  start-wait-millis: 120000
update:
  max-abs: 8
aggregation:                      # how updates become one: docs/reference/algorithms.md; default weighted-mean
  max-share: none                 # the chorus has 47 % of the text, and these sites trust each other:
  max-norm-ratio: none            # the bounds against liars would cost 0.03 of loss
# or in their place:
#   rule: trimmed-mean
#   trim-share: 0.1               # of the values, cut from each end of every coordinate
# server:                         # what is done with the aggregate; default sgd with rate 1: FedAvg
#   optimizer: adam               # sgd, momentum, adagrad, adam or yogi
#   learning-rate: 0.01           # of the first round
#   final-learning-rate: 0.003    # of the last; the same schedules as local
#   learning-rate-schedule: cosine
#   beta1: 0.9
#   beta2: 0.99
#   tau: 0.001                    # small: every coordinate moves alike; large: nearer to momentum
