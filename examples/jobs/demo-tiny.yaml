# What `tributary demo` runs without a hub: four Shakespeare roles train a byte-level model from scratch.
name: demo
seed: 42
rounds: 6
objective: language-model
model:
  preset: shakespeare-tiny
data:
  held-out-share: 0.03
local:
  optimizer: adamw
  learning-rate: 0.002
  gradient-clipping-norm: 1.0
  batch-size: 4
  steps: 80
round:
  cohort: 4
  quorum: 3                       # a round closes without the site that is killed
  rejoin-grace-millis: 2000
