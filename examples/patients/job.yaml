# Invented patients at two sites (invent.py made them). docs/reference/data.md has the commands; docs/how-to/tables.md explains.
name: patients
rounds: 15
data:
  held-out-share: 0.2
  features:
    - {name: age, kind: number, range: [20, 90]}
    - {name: chest-pain, kind: category, values: [typical, atypical, none]}
    - {name: smoker, kind: category, values: [no, yes]}
    - {name: cholesterol, kind: number, range: [100, 400], gap: 240}   # mg/dl
  label: {name: disease, classes: [healthy, ill]}
model: {preset: logistic-regression}
local: {learning-rate: 0.05, final-learning-rate: 0.005, batch-size: 64, steps: 20}
round: {cohort: 2}
