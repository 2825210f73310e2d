-- Masked jobs: site keys, committees and openings. MaskRow says what each kind holds.
CREATE TABLE masks (
  run      INTEGER NOT NULL REFERENCES runs (number),
  round    INTEGER NOT NULL,
  kind     TEXT NOT NULL,
  name     TEXT NOT NULL,
  value    BLOB NOT NULL,
  checksum INTEGER NOT NULL,
  PRIMARY KEY (run, round, kind, name)
) STRICT;
