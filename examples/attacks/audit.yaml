# A job for `tributary privacy audit`. It does one step on all records, because an audit finds most there.
# See docs/reference/attacks.md.
name: audit
rounds: 1
model: {preset: gpt-tiny}
local: {learning-rate: 0.01, batch-size: 1000, steps: 1}
round: {cohort: 1}
privacy: {protect: record, epsilon: 2.2, delta: 1.0e-5}
