# The figures are FLamby's means of five seeds on one split. Ours are means of 20 splits.
# The rates are those of its config_heart_disease.json, and stand beside its results in results/.
paper: "FLamby (Ogier du Terrail et al., NeurIPS 2022): accuracy, mean over four hospitals."
from: https://archive.ics.uci.edu/ml/machine-learning-databases/heart-disease/
files:   # `demo hearts` checks these digests too
  processed.cleveland.data: a74b7efa387bc9d108d7d0115d831fe9b414b29ae7124f331b622b4efa0427c8
  processed.hungarian.data: d1ad108f785768cd3d7e82dc522e6f5a61eea93cccfb3a46ee8076f73fc3d796
  processed.switzerland.data: 834a405ccf5b66ab4056bb77794adc8df0b7125186454c0a1d002d33c6c3b314
  processed.va.data: e7c93d8d0d2acdadfa4c5e8de768e2191e7f618b952e29623f1f0d5949ff6b8f
simulate: [--data, DATA, --config, RECIPE/site.yaml, --partition, by-file]
score: site-accuracy
seeds: 20
rows:
  - {name: FedAvg, paper: 0.685, within: 0.02}
  - {name: FedProx, paper: 0.685, within: 0.02, set: {local.proximal-mu: 0.01}}
  - {name: SCAFFOLD, paper: 0.684, within: 0.02, set: {algorithm: {name: scaffold}}}
  - name: FedAdam
    paper: 0.726
    within: 0.02
    set:
      local.learning-rate: 0.01
      server: {optimizer: adam, learning-rate: 0.01, beta1: 0.9, beta2: 0.999, tau: 1.0e-8}
  - name: FedAdagrad
    paper: 0.731
    within: 0.02
    set:
      local.learning-rate: 0.003162
      server: {optimizer: adagrad, learning-rate: 0.316228, beta1: 0.9, tau: 1.0e-8}
  - name: FedYogi
    paper: 0.731
    within: 0.02
    set:
      local.learning-rate: 0.003162
      server: {optimizer: yogi, learning-rate: 0.01, beta1: 0.9, beta2: 0.999, tau: 1.0e-8}
  - {name: "no model: each hospital's more frequent answer", score: site-majority}
