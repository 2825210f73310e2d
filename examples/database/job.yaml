# Invented patients in two SQLite databases (invent.py made them). docs/reference/data.md has the commands.
name: database
rounds: 5
data:
  features:
    - {name: age, range: [18, 100]}
    - {name: sex, values: [female, male]}
    - {name: bmi, range: [10, 45]}
  label: {name: systolic, range: [70, 190]}
model: {preset: linear-regression}
local: {learning-rate: 0.05, final-learning-rate: 0.005, batch-size: 32, steps: 40}
round: {cohort: 2}
