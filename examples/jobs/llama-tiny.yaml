# A modern decoder on bytes: what `preset: llama-tiny` stands for, part by part. docs/reference/models.md has every choice.
name: llama
rounds: 10
model:
  vocabulary-size: 256
  width: 128
  layers: 4
  heads: 4
  feed-forward-width: 392
  context-length: 64
  stack: decoder                  # encoder; encoder-decoder
  position: {kind: rotary, base: 10000}           # none, learned, sinusoidal, relative; scaling: linear or ntk, factor
  attention: {kind: grouped-query, key-value-heads: 2, pattern: full}  # latent …; local, strided, block-sparse; tile-length
  norm: {kind: rms-norm, place: before}           # layer-norm; after
  feed-forward: {kind: swiglu}                    # gelu, gelu-erf, experts
  head: {kind: causal-lm, tied: true}             # masked-lm, classification; predicted-tokens
  biases: false
  tuning: {kind: full}                            # head-only, bias-only, lora
local:
  learning-rate: 0.002
  final-learning-rate: 0.0012
  batch-size: 4
  epochs: 1
round:
  cohort: 9
  quorum: 7
