"""Invents the patients of the tables in this folder from a seed. None of them is a real person."""
import math
import pathlib
import random

chance = random.Random(17)


def patient(mean_age):
    age = min(89, max(21, round(chance.gauss(mean_age, 11))))
    pain = chance.choice(["typical", "atypical", "none"])
    smoker = chance.choice(["no", "no", "yes"])
    cholesterol = min(390, max(110, round(chance.gauss(240, 50))))
    risk = (age - 55) / 9 + (cholesterol - 240) / 45 + {"typical": 1, "atypical": -0.4, "none": -2}[pain] + 1.3 * (smoker == "yes")
    ill = chance.random() < 1 / (1 + math.exp(-risk))
    return age, pain, smoker, cholesterol if chance.random() > 0.05 else "", ill


def write(name, header, rows):
    pathlib.Path(__file__).with_name(name).write_text("\n".join([header, *rows]) + "\n")


write("north.csv", "id,age,chest-pain,smoker,cholesterol,disease",
      [f"invented-{i},{a},{p},{s},{c},{'ill' if ill else 'healthy'}" for i in range(300) for a, p, s, c, ill in [patient(52)]])
# The south has its own names, words and units.
write("south.csv", "ID;AGE_YEARS;CHEST_PAIN;SMOKER;CHOL_MMOL;DIAGNOSIS",
      [f"invented-{i};{a};{p};{s[0].upper()};{c and round(c / 38.67, 1)};{ill:d}" for i in range(300, 600) for a, p, s, c, ill in [patient(59)]])
write("new.csv", "id,age,chest-pain,smoker,cholesterol",
      [f"invented-{i},{a},{p},{s},{c}" for i in range(600, 604) for a, p, s, c, _ in [patient(55)]])
# Three hospitals of unequal size and age in one table, and a test set from all of them.
seen = set()


def another(mean_age):
    """A private job would warn that two equal rows may be one person's."""
    while (row := patient(mean_age)) in seen:
        pass
    seen.add(row)
    return row


hospitals = [("city", 1500, 50), ("coast", 1000, 62), ("valley", 500, 55)]
for name, share in ("all.csv", 1), ("test.csv", 5):
    write(name, "hospital,age,chest-pain,smoker,cholesterol,disease",
          [f"{site},{a},{p},{s},{c},{'ill' if ill else 'healthy'}"
           for site, size, age in hospitals for _ in range(size // share) for a, p, s, c, ill in [another(age)]])
