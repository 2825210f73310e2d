WITH ranked AS (
  SELECT person_id, measurement_concept_id AS concept, value_as_number AS amount,
         ROW_NUMBER() OVER (PARTITION BY person_id, measurement_concept_id
                            ORDER BY measurement_date DESC, measurement_id DESC) AS place
  FROM measurement
  WHERE measurement_concept_id IN (3038553, 3004249) AND value_as_number IS NOT NULL)
SELECT 2026 - p.year_of_birth AS age,
       CASE p.gender_concept_id WHEN 8507 THEN 'male' WHEN 8532 THEN 'female' END AS sex,
       MAX(CASE concept WHEN 3038553 THEN amount END) AS bmi,
       MAX(CASE concept WHEN 3004249 THEN amount END) AS systolic
FROM person p LEFT JOIN ranked r ON r.person_id = p.person_id AND place = 1
GROUP BY p.person_id, p.year_of_birth, p.gender_concept_id
ORDER BY p.person_id
