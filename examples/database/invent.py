"""Invents the patients of north.db and south.db, in a few columns of OMOP's tables person and measurement."""

import random
import sqlite3
from pathlib import Path

random.seed(1)
for site in "north", "south":
    file = Path(__file__).with_name(site + ".db")
    file.unlink(missing_ok=True)
    with sqlite3.connect(file) as base:
        base.execute("CREATE TABLE person (person_id, gender_concept_id, year_of_birth)")
        base.execute("CREATE TABLE measurement (measurement_id INTEGER PRIMARY KEY, person_id, measurement_concept_id, measurement_date, value_as_number)")
        for person in range(150):
            born, bmi = random.randint(1935, 2000), random.gauss(27, 4)
            base.execute("INSERT INTO person VALUES (?, ?, ?)", (person, random.choice([8507, 8532]), born))
            pressure = 130 + 0.5 * (1968 - born) + 2 * (bmi - 27) + random.gauss(0, 6)
            for concept, date, value in (3038553, "2025-06-01", bmi), (3004249, "2025-06-01", pressure), (3004249, "2019-06-01", 120):
                base.execute("INSERT INTO measurement VALUES (NULL, ?, ?, ?, ?)", (person, concept, date, round(value, 1)))
