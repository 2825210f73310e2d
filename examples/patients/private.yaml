# A logistic regression with differential privacy, for the invented patients of all.csv.
# The ranges are public knowledge: epsilon would not cover values that came from the data.
name: private
data:
  features:
    - {name: age, range: [20, 90]}
    - {name: chest-pain, values: [typical, atypical, none]}
    - {name: smoker, values: [no, yes]}
    - {name: cholesterol, range: [100, 400], gap: 240}
  label: {name: disease, classes: [healthy, ill]}
model: {preset: logistic-regression}
privacy: {protect: record, epsilon: 3, delta: 1.0e-5}
