# What `tributary demo` runs: four Shakespeare roles fine-tune a pretrained model with LoRA.
name: demo
seed: 42
rounds: 4
model:
  from: HuggingFaceTB/SmolLM2-135M-Instruct
  revision: 12fd25f77366fa6b3b4b768ec3050bf629380bac
  context-length: 64
  tuning: {kind: lora}
data:
  held-out-share: 0.015           # the validation set; small, because every round evaluates it
local:
  optimizer: adamw
  learning-rate: 0.002
  final-learning-rate: 0.0005
  gradient-clipping-norm: 1.0
  batch-size: 2
  steps: 6
round:
  cohort: 4
  quorum: 3                       # a round closes without the site that is killed
  rejoin-grace-millis: 2000
