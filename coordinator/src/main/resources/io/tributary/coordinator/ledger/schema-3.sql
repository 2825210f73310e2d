-- No table changes. Jobs may name a base model, and records of rounds carry the keys of both
-- releases: the number makes older programs refuse such rows as newer, not as damaged.
SELECT 1;
