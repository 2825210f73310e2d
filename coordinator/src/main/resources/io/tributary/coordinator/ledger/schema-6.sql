-- No table changes. A round's record may now have rightAnswers, which earlier releases cannot read.
SELECT 1;
