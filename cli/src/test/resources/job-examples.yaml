# An example of every key of a job. Each is a valid job when it replaces the same top-level keys
# of the job that trains from scratch in docs/reference/jobs.md.
aggregation.byzantine:
  aggregation: {rule: krum, byzantine: 1}
  round: {cohort: 5}
aggregation.clipping-norm:
  aggregation: {rule: norm-clipped-mean, clipping-norm: 2.0}
aggregation.function:
  aggregation: {rule: custom, function: agreeing}
aggregation.keep:
  aggregation: {rule: multi-krum, byzantine: 1, keep: 3}
  round: {cohort: 5}
aggregation.max-iterations:
  aggregation: {rule: geometric-median, max-iterations: 64}
aggregation.max-norm-ratio:
  aggregation: {max-norm-ratio: 2.0}
aggregation.max-share:
  aggregation: {max-share: none}
aggregation.rule:
  aggregation: {rule: median}
aggregation.trim-share:
  aggregation: {rule: trimmed-mean, trim-share: 0.2}
algorithm.alpha:
  algorithm: {name: feddyn, alpha: 0.1}
algorithm.lambda:
  algorithm: {name: ditto, lambda: 1}
algorithm.max-staleness:
  algorithm: {name: fedbuff, max-staleness: 10}
  round: {cohort: 10, over-selection: 5}
algorithm.name:
  algorithm: {name: ditto}
algorithm.q:
  algorithm: {name: q-fedavg, q: 5}
  local: {optimizer: sgd, learning-rate: 0.1, epochs: 1}
algorithm.sites:
  algorithm: {name: feddyn, sites: 20}
analysis:
  analysis: {method: logistic, outcome: ill, covariates: [age]}
  rounds: null
  model: null
  local: null
data.augment.brightness:
  model: {from: facebook/dinov2-small}
  data: {classes: [ham, spam], augment: {brightness: 0.2}}
data.augment.contrast:
  model: {from: facebook/dinov2-small}
  data: {classes: [ham, spam], augment: {contrast: 0.2}}
data.augment.crop:
  model: {from: facebook/dinov2-small}
  data: {classes: [ham, spam], augment: {crop: 0.5}}
data.augment.flip:
  model: {from: facebook/dinov2-small}
  data: {classes: [ham, spam], augment: {flip: horizontal}}
data.augment.rotation:
  model: {from: facebook/dinov2-small}
  data: {classes: [ham, spam], augment: {rotation: 30}}
data.begin-token:
  data: {begin-token: true}
data.classes:
  model: {preset: bert-minilm, head: {kind: classification, classes: 3}}
  data: {classes: [bug, feature, question]}
data.columns:
  objective: statistics
  data: {columns: [age, {name: sex, values: [f, m]}]}
  rounds: null
  model: null
data.entities:
  model: {from: google-bert/bert-base-cased}
  data: {entities: [PER, ORG]}
data.features:
  model: {preset: mlp}
  data: {features: [{name: x, range: [0, 9]}], label: {name: y, classes: [a, b]}}
data.held-out-share:
  data: {held-out-share: 0.2}
data.image.channels:
  model: {preset: mlp}
  data: {image: {width: 8, height: 8, channels: 3}, label: {classes: [a, b]}}
data.image.height:
  model: {preset: cnn}
  data: {image: {width: 28, height: 28}, label: {classes: [a, b]}}
data.image.width:
  model: {preset: cnn}
  data: {image: {width: 28, height: 28}, label: {classes: [a, b]}}
data.label.classes:
  model: {preset: bert-minilm}
  data: {label: {classes: [ham, spam]}}
data.label.deviation:
  model: {preset: mlp}
  data: {features: [{name: x, range: [0, 9]}], label: {name: y, mean: 8, deviation: 4}}
data.label.link:
  model: {preset: mlp}
  data: {features: [{name: x, range: [0, 9]}], label: {name: y, range: [0, 60], link: log}}
data.label.mean:
  model: {preset: mlp}
  data: {features: [{name: x, range: [0, 9]}], label: {name: y, mean: 8, deviation: 4}}
data.label.name:
  model: {preset: mlp}
  data: {features: [{name: x, range: [0, 9]}], label: {name: y, classes: [a, b]}}
data.label.range:
  model: {preset: mlp}
  data: {features: [{name: x, range: [0, 9]}], label: {name: y, range: [0, 60]}}
data.masked-share:
  model: {preset: bert-minilm}
  data: {masked-share: 0.2}
data.pairs:
  model: {from: google-bert/bert-base-uncased}
  data: {classes: [ham, spam], pairs: true}
data.patient-ids:
  model: {from: facebook/dinov2-small}
  data: {classes: [ham, spam], patient-ids: true}
data.stratified:
  model: {preset: mlp}
  data: {stratified: true, features: [{name: x, range: [0, 9]}], label: {name: y, classes: [a, b]}}
data.whole-image:
  model: {from: facebook/dinov2-small}
  data: {classes: [ham, spam], whole-image: false}
data.window.centre:
  model: {from: facebook/dinov2-small}
  data: {classes: [ham, spam], window: {centre: 40, width: 400}}
data.window.width:
  model: {from: facebook/dinov2-small}
  data: {classes: [ham, spam], window: {centre: -600, width: 1500}}
dataset:
  dataset: notes
evaluate.every:
  evaluate: {every: 10}
evaluate.on:
  evaluate: {on: held-out}
evaluate.target-accuracy:
  evaluate: {target-accuracy: 0.97}
  model: {preset: mlp}
  data: {features: [{name: x, range: [0, 9]}], label: {name: y, classes: [a, b]}}
keep:
  keep: best
local.batch-size:
  local: {learning-rate: 0.002, batch-size: 8, steps: 10}
local.class-weights:
  local: {learning-rate: 0.002, steps: 50, class-weights: {b: 5}}
  model: {preset: mlp}
  data: {features: [{name: x, range: [0, 9]}], label: {name: y, classes: [a, b]}}
local.epochs:
  local: {learning-rate: 0.002, epochs: 2}
local.final-learning-rate:
  local: {learning-rate: 0.002, final-learning-rate: 0.0005, steps: 10}
local.gradient-clipping-norm:
  local: {learning-rate: 0.002, gradient-clipping-norm: 0.5, steps: 10}
local.head:
  local: {learning-rate: 0.002, steps: 50, head: trained}
local.head-version:
  local: {learning-rate: 0.002, steps: 50, head-version: 2}
local.learning-rate:
  local: {learning-rate: 0.002, steps: 10}
local.learning-rate-schedule:
  local: {learning-rate: 0.002, final-learning-rate: 0.0005, learning-rate-schedule: linear, steps: 10}
local.optimizer:
  local: {optimizer: sgd, learning-rate: 0.1, steps: 10}
local.proximal-mu:
  local: {learning-rate: 0.002, steps: 50, proximal-mu: 0.01}
local.sample-rate:
  model: {from: gpt2}
  local: {sample-rate: 0.1}
  privacy: {protect: record, epsilon: 8, delta: 1.0e-5}
local.site-steps:
  local: {learning-rate: 0.002, steps: 50, site-steps: {least: 10, most: 100}}
local.site-steps.least:
  local: {learning-rate: 0.002, steps: 50, site-steps: {least: 25, most: 50}}
local.site-steps.min-passes:
  model: {from: gpt2}
  local: {steps: 20, site-steps: {least: 1, most: 5000, min-passes: 1}}
local.site-steps.most:
  local: {learning-rate: 0.002, steps: 50, site-steps: {least: 50, most: 75}}
local.steps:
  local: {learning-rate: 0.002, steps: 50}
local.weight-decay:
  local: {learning-rate: 0.002, weight-decay: 0.1, steps: 10}
model.attention.block-length:
  model: {preset: gpt-tiny, attention: {pattern: block-sparse, block-length: 16}}
model.attention.global-tokens:
  model: {preset: gpt-tiny, attention: {pattern: block-sparse, block-length: 16, global-tokens: 2}}
model.attention.key-value-heads:
  model: {preset: gpt-tiny, attention: {kind: grouped-query, key-value-heads: 2}}
model.attention.kind:
  model: {preset: gpt-tiny, attention: {kind: multi-query}}
model.attention.latent-rotary-width:
  model: {preset: gpt-tiny, position: {kind: rotary}, attention: {kind: latent, latent-width: 32, latent-rotary-width: 8}}
model.attention.latent-width:
  model: {preset: gpt-tiny, attention: {kind: latent, latent-width: 32}}
model.attention.pattern:
  model: {preset: gpt-tiny, attention: {pattern: local, window: 16}}
model.attention.stride:
  model: {preset: gpt-tiny, attention: {pattern: strided, stride: 8}}
model.attention.tile-length:
  model: {preset: gpt-tiny, attention: {tile-length: 16}}
model.attention.window:
  model: {preset: gpt-tiny, attention: {pattern: local, window: 8}}
model.biases:
  model: {preset: gpt-tiny, biases: false}
model.chat-format:
  model: {from: HuggingFaceTB/SmolLM2-135M, chat-format: plain}
model.context-length:
  model: {preset: gpt-tiny, context-length: 32}
model.external.program:
  model: {external: {program: "0000000000000000000000000000000000000000000000000000000000000000", tensors: [{name: w, shape: [3]}]}}
model.external.settings:
  model: {external: {program: "0000000000000000000000000000000000000000000000000000000000000000", tensors: [{name: w, shape: [3]}], settings: "dropout=0.1"}}
model.external.tensors:
  model: {external: {program: "0000000000000000000000000000000000000000000000000000000000000000", tensors: [{name: w, shape: [4, 3], deviation: 0.1}, {name: b, shape: [3]}, {name: scale, shape: [3], initial: ones, trainable: false}]}}
model.feed-forward-width:
  model: {preset: gpt-tiny, feed-forward-width: 256}
model.feed-forward.balance-weight:
  model: {preset: gpt-tiny, feed-forward: {kind: experts, experts: 4, top-k: 2, balance-weight: 0.02}}
model.feed-forward.capacity-factor:
  model: {preset: gpt-tiny, feed-forward: {kind: experts, experts: 4, top-k: 2, capacity-factor: 1.5}}
model.feed-forward.experts:
  model: {preset: gpt-tiny, feed-forward: {kind: experts, experts: 4, top-k: 2}}
model.feed-forward.kind:
  model: {preset: gpt-tiny, feed-forward: {kind: swiglu}}
model.feed-forward.top-k:
  model: {preset: gpt-tiny, feed-forward: {kind: experts, experts: 4, top-k: 1}}
model.from:
  model: {from: HuggingFaceTB/SmolLM2-135M}
model.head.classes:
  model: {preset: bert-minilm, head: {kind: classification, classes: 2}}
  data: {classes: [ham, spam]}
model.head.kind:
  model: {preset: gpt-tiny, stack: encoder, head: {kind: masked-lm}}
model.head.pooling:
  model: {preset: bert-minilm, head: {kind: classification, classes: 2, pooling: first}}
  data: {classes: [ham, spam]}
model.head.predicted-tokens:
  model: {preset: gpt-tiny, head: {kind: causal-lm, predicted-tokens: 2}}
model.head.window:
  model: {from: google-bert/bert-base-uncased, head: {window: 128}}
  data: {classes: [ham, spam]}
model.head.prefix:
  model: {from: google-bert/bert-base-uncased, head: {prefix: "query: "}}
  data: {classes: [ham, spam]}
model.head.prior:
  model: {from: google-bert/bert-base-uncased, head: {prior: [0.9, 0.1]}}
  data: {classes: [ham, spam]}
model.head.tied:
  model: {preset: gpt-tiny, head: {kind: causal-lm, tied: false}}
model.heads:
  model: {preset: gpt-tiny, heads: 2}
model.initial-weights:
  model: {preset: gpt-tiny, initial-weights: "0000000000000000000000000000000000000000000000000000000000000000"}
model.initializer:
  model: {preset: mlp, initializer: pytorch}
  data: {features: [{name: x, range: [0, 9]}], label: {name: y, classes: [a, b]}}
model.layers:
  model: {preset: gpt-tiny, layers: 2}
model.network:
  model: {network: [{kind: dense, width: 8}, {kind: relu}]}
  data: {features: [{name: x, range: [0, 9]}], label: {name: y, classes: [a, b]}}
model.norm.epsilon:
  model: {preset: gpt-tiny, norm: {epsilon: 0.000001}}
model.norm.kind:
  model: {preset: gpt-tiny, norm: {kind: rms-norm}}
model.norm.place:
  model: {preset: gpt-tiny, norm: {place: after}}
model.personal:
  model: {preset: gpt-tiny, personal: ["*norm*"]}
model.position.base:
  model: {preset: gpt-tiny, position: {kind: rotary, base: 500000}}
model.position.buckets:
  model: {preset: gpt-tiny, position: {kind: relative, buckets: 16}}
model.position.factor:
  model: {preset: gpt-tiny, position: {kind: rotary, scaling: ntk, factor: 4.0}}
model.position.kind:
  model: {preset: gpt-tiny, position: {kind: sinusoidal}}
model.position.max-distance:
  model: {preset: gpt-tiny, position: {kind: relative, max-distance: 64}}
model.position.scaling:
  model: {preset: gpt-tiny, position: {kind: rotary, scaling: linear, factor: 2.0}}
model.preset:
  model: {preset: llama-tiny}
model.recurrent.cell:
  model: {width: 64, layers: 1, context-length: 40, recurrent: {cell: gru}}
model.recurrent.embedding-width:
  model: {width: 64, layers: 1, context-length: 40, recurrent: {embedding-width: 16}}
model.revision:
  model: {from: HuggingFaceTB/SmolLM2-135M, revision: main}
model.stack:
  model: {preset: gpt-tiny, stack: encoder, head: {kind: masked-lm}}
model.tokenizer:
  model: {preset: gpt-tiny, vocabulary-size: 30522, tokenizer: "sha256:0000000000000000000000000000000000000000000000000000000000000000"}
model.tuning.alpha:
  model: {preset: gpt-tiny, tuning: {kind: lora, rank: 4, alpha: 8.0}}
model.tuning.freeze-a:
  model: {preset: gpt-tiny, tuning: {kind: lora, rank: 4, freeze-a: true}}
model.tuning.freeze-embeddings:
  model: {preset: gpt-tiny, tuning: {kind: full, freeze-embeddings: true}}
model.tuning.kind:
  model: {preset: bert-minilm, head: {kind: classification, classes: 2}, tuning: {kind: head-only}}
  data: {classes: [ham, spam]}
model.tuning.quantization:
  model: {from: HuggingFaceTB/SmolLM2-135M, tuning: {quantization: nf4}}
model.tuning.rank:
  model: {preset: gpt-tiny, tuning: {kind: lora, rank: 4}}
model.tuning.targets:
  model: {preset: gpt-tiny, tuning: {kind: lora, rank: 4, targets: [attention.input, attention.output]}}
model.tuning.tokens:
  model: {from: HuggingFaceTB/SmolLM2-135M, tuning: {tokens: [1, 2]}}
model.vocabulary-size:
  model: {preset: gpt-tiny, vocabulary-size: 512}
model.width:
  model: {preset: gpt-tiny, width: 64}
name:
  name: hospitals-2026
objective:
  objective: language-model
privacy.delta:
  privacy: {protect: record, epsilon: 8, delta: 1.0e-6}
  local: {learning-rate: 0.01, steps: 40}
privacy.epsilon:
  privacy: {protect: record, epsilon: 3, delta: 1.0e-5}
  local: {learning-rate: 0.01, steps: 40}
privacy.fixed-split:
  privacy: {masked: true, fixed-split: true}
  round: {cohort: 3}
privacy.least-cell:
  privacy: {masked: true, least-cell: 10}
  rounds: 1
  round: {cohort: 3}
  local: {head: solved, learning-rate: 0.1, steps: 1}
  model: {preset: logistic-regression}
  data: {features: [{name: x, range: [0, 9]}], label: {name: y, classes: [a, b]}}
privacy.masked:
  privacy: {masked: true}
  round: {cohort: 3}
privacy.members:
  privacy: {masked: true, members: [north, south, west]}
  round: {cohort: 3}
privacy.protect:
  privacy: {protect: none}
privacy.shared-noise:
  privacy: {shared-noise: false}
purpose:
  purpose: Predict readmission within 30 days
reference:
  reference: ethics vote 114
round.cohort:
  round: {cohort: 10}
round.deadline-millis:
  round: {cohort: 2, deadline-millis: 3600000}
round.evaluation-deadline-millis:
  round: {cohort: 2, evaluation-deadline-millis: 300000}
round.evaluation-quorum:
  round: {cohort: 2, evaluation-quorum: 0.8}
round.max-attempts:
  round: {cohort: 2, max-attempts: 5}
round.opening-millis:
  round: {cohort: 3, opening-millis: 600000}
  privacy: {masked: true}
round.over-selection:
  round: {cohort: 10, over-selection: 1.3}
round.quorum:
  round: {cohort: 10, quorum: 7}
round.rejoin-grace-millis:
  round: {cohort: 2, rejoin-grace-millis: 120000}
round.stall-millis:
  round: {cohort: 2, stall-millis: 300000}
round.start-wait-millis:
  round: {cohort: 2, start-wait-millis: 86400000}
rounds:
  rounds: 20
schedule.min-steps:
  model: {from: gpt2}
  local: {batch-size: 2}
  schedule: {min-steps: 200}
schedule.name:
  model: {from: gpt2}
  local: {batch-size: 2}
  schedule: {name: balanced}
schedule.kept-change:
  model: {from: gpt2, initial-weights: '0000000000000000000000000000000000000000000000000000000000000000'}
  local: {batch-size: 2}
  schedule: {kept-change: 0.7}
schedule.passes:
  model: {from: gpt2}
  local: {batch-size: 2}
  schedule: {passes: 3}
schedule.rare-token-passes:
  model: {from: gpt2}
  local: {batch-size: 2}
  schedule: {rare-token-passes: 20}
seed:
  seed: 42
server.beta1:
  server: {optimizer: adam, beta1: 0.8}
server.beta2:
  server: {optimizer: yogi, beta2: 0.95}
server.final-learning-rate:
  server: {learning-rate: 1.0, final-learning-rate: 0.3}
server.function:
  server: {optimizer: custom, function: momentum}
server.learning-rate:
  server: {learning-rate: 0.5}
server.learning-rate-schedule:
  server: {learning-rate: 1.0, final-learning-rate: 0.3, learning-rate-schedule: linear}
server.momentum:
  server: {optimizer: momentum, momentum: 0.5}
server.optimizer:
  server: {optimizer: adam}
server.tau:
  server: {optimizer: adam, tau: 0.01}
sites:
  sites: [north, south, east, west]
stop-after:
  stop-after: 5
study:
  study: heart
update.clipping-norm:
  update: {clipping-norm: 1.0}
update.encoding:
  update: {encoding: float16}
update.kept-share:
  update: {encoding: top-k, kept-share: 0.01}
update.max-abs:
  update: {max-abs: 4.0}
update.max-weight:
  update: {max-weight: 100000}
compare:
  compare: [{name: a, model: {preset: gpt-tiny, initial-weights: '0000000000000000000000000000000000000000000000000000000000000000'}, data: {}}]
  rounds: null
  model: null
  local: null
compare-after:
  compare-after: false
validation-sites:
  validation-sites: [east]
