# What do the sites have together? docs/reference/data.md explains.
name: together
objective: statistics
data:
  columns:
    - age
    - cholesterol
    - {name: chest-pain, values: [typical, atypical, none]}
    - {name: smoker, values: [no, yes]}
    - {name: disease, values: [healthy, ill]}
round: {cohort: 2}
