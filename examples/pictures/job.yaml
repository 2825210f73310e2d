# Drawn pictures at two sites (draw.py made them). docs/reference/data.md has the commands.
name: pictures
rounds: 4
data:
  image: {width: 16, height: 16, channels: 1}
  label: {classes: [clear, spot]}
model: {preset: cnn, width: 32}
local: {learning-rate: 0.001, batch-size: 10, steps: 15}
round: {cohort: 2}
