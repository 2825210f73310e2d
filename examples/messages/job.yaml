# Invented messages to two practices: is one about a visit, or about a bill? A toy that shows the way
# from texts to `tributary predict`, with the commands of examples/patients (but --explain).
# Real texts: docs/how-to/fine-tuning.md
name: messages
rounds: 6
data:
  held-out-share: 0.25
  label: {classes: [visit, bill]}   # the model's head follows from them
model: {stack: encoder, width: 32, layers: 1, heads: 2, feed-forward-width: 64, context-length: 48}
local: {learning-rate: 0.005, batch-size: 8, steps: 30}
round: {cohort: 2}
