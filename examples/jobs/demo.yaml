# What `tributary demo` runs: four departments of a clinic fine-tune one assistant with LoRA.
name: demo
seed: 42
schedule: plain
rounds: 7
keep: best
model:
  from: HuggingFaceTB/SmolLM2-135M-Instruct
  revision: 12fd25f77366fa6b3b4b768ec3050bf629380bac
  tuning: {kind: lora}
data: {held-out-share: 0.45}      # under secure aggregation, a site tells no loss of under ten records
evaluate: {every: 4}
local:                            # few steps at a high rate, so that the demo is short
  learning-rate: 0.004
  final-learning-rate: 0.0015
  batch-size: 2
  steps: 3
round:
  cohort: 4
  quorum: 3                       # a round closes without the site that is killed
  rejoin-grace-millis: 2000
