# Heart disease in four hospitals: what `tributary demo hearts` runs. docs/how-to/tables.md explains.
name: hearts
seed: 42
rounds: 15
data:
  held-out-share: 0.33
  features:                        # a row with a gap is left out, unless `gap` says what it becomes
    - {name: age, kind: number, range: [20, 90]}
    - {name: sex, kind: category, values: [female, male]}
    - {name: chest-pain, kind: category, values: [typical, atypical, other, none]}
    - {name: blood-pressure, kind: number, range: [80, 200]}            # at rest, mm Hg
    - {name: cholesterol, kind: number, range: [80, 620], gap: 240}     # mg/dl
    - {name: high-blood-sugar, kind: category, values: [no, yes]}       # fasting, above 120 mg/dl
    - {name: ecg, kind: category, values: [normal, st-t, hypertrophy]}  # at rest
    - {name: max-heart-rate, kind: number, range: [60, 210]}
    - {name: exercise-angina, kind: category, values: [no, yes]}
    - {name: st-depression, kind: number, range: [-3, 7]}
  label: {name: disease, classes: [healthy, ill]}
model: {preset: logistic-regression}
local: {learning-rate: 0.05, batch-size: 64, steps: 20}
round: {cohort: 4}                 # rounds take milliseconds, so they wait for a site that restarts
