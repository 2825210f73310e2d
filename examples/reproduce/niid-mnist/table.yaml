paper: "NIID-Bench (Li et al., ICDE 2022): FedAvg's accuracy on MNIST's test digits after 50 rounds."
from: https://storage.googleapis.com/cvdf-datasets/mnist/
files:                             # the SHA-256 of the unpacked files
  train-images-idx3-ubyte.gz: ba891046e6505d7aadcbbe25680a0738ad16aec93bde7f9b65e87a2fc25776db
  train-labels-idx1-ubyte.gz: 65a50cbbf4e906d70832878ad85ccda5333a97f0f4c3dd2ef09a8a9eef7101c5
  t10k-images-idx3-ubyte.gz: 0fa7898d509279e482958e8ce81c8e77db3f2f8254e26661ceb7762c4d494ce7
  t10k-labels-idx1-ubyte.gz: ff7bcfd416de33731a308c3f266cc351222c34898ecbeaf847f06e48f7ec33f2
simulate: [--data, DATA/train-images-idx3-ubyte.gz, --test, DATA/t10k-images-idx3-ubyte.gz, --sites, 10]
score: accuracy
seeds: 1
rows:                              # within: our own choice, made before any run
  - {name: iid, paper: 0.991, within: 0.005}
  - {name: dirichlet, paper: 0.989, within: 0.005, simulate: [--partition, "label-dirichlet:0.5"]}
  - {name: two-labels, paper: 0.969, within: 0.01, simulate: [--partition, "labels:2"]}
