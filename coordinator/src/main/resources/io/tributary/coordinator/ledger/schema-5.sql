-- Causes are stored beside the sentences that explain them. A task may also be 'declined' or
-- 'ejected', and a round's record says how its solve ended.

-- 1 if a paused job has failed for lack of sites or time.
ALTER TABLE runs ADD COLUMN stranded INTEGER NOT NULL DEFAULT 0;

UPDATE runs SET stranded = 1 WHERE state = 'PAUSED' AND reason GLOB 'too few sites*';
