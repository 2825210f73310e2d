# Fisher's irises at two sites with different shares of the species. One site computes the network with DL4J, the other
# with NumPy. docs/how-to/trainers.md has the commands. `tributary model describe` prints such a block under model.
name: iris
seed: 11
rounds: 12
model:
  external:
    program: 9a01333229083f6fa51ea66123708aa67b0457bf62edbf025c0f1646abb71cd6   # SHA-256 of iris.json, which lies at every site
    tensors:                              # as DL4J names them
      - {name: 0_W, shape: [4, 8], initial: normal, deviation: 0.5}
      - {name: 0_b, shape: [8]}
      - {name: 1_W, shape: [8, 3], initial: normal, deviation: 0.35}
      - {name: 1_b, shape: [3]}
data:
  classes: [setosa, versicolor, virginica]   # the labels, in the order of the network's answers
  held-out-share: 0.25
local:
  learning-rate: 0.1
  batch-size: 8
  epochs: 4
round:
  cohort: 2
