paper: "McMahan et al. 2017, table 2: rounds until the LSTM predicts 54 % of Shakespeare's next characters."
# 37 plays, a line {"play": ..., "role": ..., "text": ...} for each of 1,340 roles. We know no public address of this file.
# For another text, copy this folder and set its SHA-256 (of the unpacked file) and its number of roles.
files:
  shakespeare-roles.jsonl.gz: ddc6dc307f82d93747dd30858c713ad8e0dc51933eaa642eb7347a8121cf40cb
simulate: [--data, DATA/roles, --sites, 820]
score: rounds
seeds: 1
rows:                              # within: we may need at most this many times the paper's rounds
  - {name: by-role, paper: 41, within: 1.5, simulate: [--partition, by-file]}
  - {name: iid, paper: 192, within: 1.5, set: {rounds: 288}}
