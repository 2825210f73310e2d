-- Each site's newest answer to a job, and who submitted the job. From this version on, a PAUSED job
-- may be one that has failed for lack of sites and can be resumed: see JobRow.isStranded.
CREATE TABLE answers (
  run      INTEGER NOT NULL REFERENCES runs (number),
  site     TEXT NOT NULL,
  kind     TEXT NOT NULL,
  reason   TEXT NOT NULL,
  checksum INTEGER NOT NULL,
  PRIMARY KEY (run, site)
) STRICT, WITHOUT ROWID;

CREATE TABLE submitters (
  run      INTEGER PRIMARY KEY REFERENCES runs (number),
  name     TEXT NOT NULL,
  checksum INTEGER NOT NULL
) STRICT;
