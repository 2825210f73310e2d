# McMahan's CNN on the MNIST digits: docs/reference/images.md has the command.
name: digits
rounds: 6
data:
  image: {width: 28, height: 28}
  label: {classes: [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]}
  held-out-share: 0.02
model: {preset: cnn}
local: {learning-rate: 0.001, batch-size: 32, steps: 40}
round: {cohort: 10}
