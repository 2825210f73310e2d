# Classify texts with a pretrained encoder: the encoder is frozen, and low-rank adapters and the head are trained.
# Sites keep their texts as data/LABEL/*.txt and the encoder's tokenizer.json: docs/reference/texts.md, docs/how-to/fine-tuning.md.
name: classify
rounds: 4
model:
  preset: bert-minilm             # 22 M parameters
  context-length: 128             # tokens of a text that are read
  head: {kind: classification, classes: 2, pooling: mean}
  tuning:                         # full, head-only, bias-only or lora
    kind: lora
    rank: 4
    alpha: 8
    targets: [attention.input]    # any linear layer: docs/reference/models.md
  # What `tributary model import --from sentence-transformers/all-MiniLM-L6-v2` printed:
  tokenizer: sha256:be50c3628f2bf5bb5e3a7f17b1f74611b2561a3a27eeab05e5aa30f411572037
  initial-weights: f9884cfbfe1788b72df0832f1c122496d7987cf87b47ea2fd8660162629d7cb0
data:
  classes: [ham, spam]            # the labels, in the order of the model's answers
  held-out-share: 0.2
local:
  learning-rate: 0.003
  batch-size: 8
  steps: 20
round:
  cohort: 2
