# job.yaml with private records: what `tributary demo hearts --epsilon 3` runs. docs/reference/privacy.md
name: hearts-private
seed: 42
rounds: 15
data:
  held-out-share: 0.33
  features:                        # means and deviations are round guesses, not computed from the sites
    - {name: age, kind: number, range: [20, 90], mean: 55, deviation: 10}
    - {name: sex, kind: category, values: [female, male]}
    - {name: chest-pain, kind: category, values: [typical, atypical, other, none]}
    - {name: blood-pressure, kind: number, range: [80, 200], mean: 130, deviation: 20}            # at rest, mm Hg
    - {name: cholesterol, kind: number, range: [80, 620], mean: 240, deviation: 60, gap: 240}     # mg/dl
    - {name: high-blood-sugar, kind: category, values: [no, yes]}       # fasting, above 120 mg/dl
    - {name: ecg, kind: category, values: [normal, st-t, hypertrophy]}  # at rest
    - {name: max-heart-rate, kind: number, range: [60, 210], mean: 140, deviation: 25}
    - {name: exercise-angina, kind: category, values: [no, yes]}
    - {name: st-depression, kind: number, range: [-3, 7], mean: 1, deviation: 1}
  label: {name: disease, classes: [healthy, ill]}
model: {preset: logistic-regression}
local: {learning-rate: 0.02, final-learning-rate: 0.005, batch-size: 64, steps: 20}
round: {cohort: 4}                 # rounds take milliseconds, so they wait for a site that restarts
privacy: {protect: record, epsilon: 3.0, delta: 1.0e-5}
