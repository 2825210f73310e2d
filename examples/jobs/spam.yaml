# Tell spam from ham across mailing lists, none of which shows its mails to anybody: a pretrained
# encoder stays as it came, and a linear head is trained on what it makes of each mail.
# What `tributary demo spam` runs; to use it on texts of your own: docs/how-to/fine-tuning.md.
name: spam
seed: 42
rounds: 20
objective: classification
model:
  preset: bert-minilm             # 22 M parameters; carries the digest of its tokenizer
  context-length: 128             # tokens of a mail that are read; twice as many take twice the time
  head: {kind: classification, classes: 2, pooling: mean}
  tuning: {kind: head-only}       # each text is encoded once; lora and full train the encoder too
  # What `tributary model import` printed for all-MiniLM-L6-v2:
  initial-weights: f9884cfbfe1788b72df0832f1c122496d7987cf87b47ea2fd8660162629d7cb0
data:
  classes: [ham, spam]            # the labels, in the order of the model's answers
  held-out-share: 0.2             # of each site's mails, never trained on
local:
  optimizer: adamw
  learning-rate: 0.03             # large, because only a linear layer is trained
  final-learning-rate: 0.003
  learning-rate-schedule: cosine
  batch-size: 16
  steps: 40                       # the same at every site, however few its mails
server:
  optimizer: momentum             # sites with only one label pull in opposite directions; momentum evens that out
  learning-rate: 1
  momentum: 0.7
round:
  cohort: 24
  quorum: 20
  deadline-millis: 1800000        # the first round encodes all mails
  evaluation-deadline-millis: 900000
  start-wait-millis: 180000
update:
  max-abs: 8
