"""Invents the dialogues of the guides on tool calls. Usage: invent.py DIRECTORY"""

import json
import sys
from pathlib import Path

# For each site: its tool, the argument, its values, questions, and one that lacks a value.
SERVICES = {
    "pharmacy": (
        "check_stock",
        "drug",
        ("aspirin heparin ibuprofen morphine warfarin codeine digoxin metformin"
        " naproxen diazepam tramadol penicillin omeprazole paracetamol amoxicillin"),
        ["Do we have {} in stock?", "Is there any {} left?", "Check our {}."],
        "Check our stock.",
    ),
    "reception": (
        "find_room",
        "ward",
        ("cardiology radiology surgery oncology neurology urology maternity dialysis"
        " dermatology pediatrics psychiatry geriatrics emergency orthopedics recovery"),
        ["Where is {}?", "Which room is {} in?", "Show me the way to {}."],
        "Find a room for me.",
    ),
    "laboratory": (
        "order_test",
        "test",
        ("glucose sodium ferritin troponin calcium lactate albumin potassium"
        " bilirubin cortisol urea lipase hemoglobin cholesterol creatinine"),
        ["Order a {} test.", "We need the {} level.", "Please measure {}."],
        "Order a test.",
    ),
}
# What the staff say for each site's first values. Only tests/ and next-month/ have these words.
SLANG = {
    "pharmacy": "ASA UFH Advil MST Coumadin Codral",
    "reception": "CCU X-ray theatre chemo neuro uro",
    "laboratory": "sugar Na iron trop Ca lactic",
}
TOOLS = [
    {
        "type": "function",
        "function": {
            "name": name,
            "parameters": {
                "type": "object",
                "properties": {key: {"type": "string"}},
                "required": [key],
            },
        },
    }
    for name, key, *_ in SERVICES.values()
]


def line(site: str, question: str, answer: dict[str, object]) -> str:
    messages = [{"role": "user", "content": question}, {"role": "assistant", **answer}]
    return json.dumps({"tools": TOOLS, "messages": messages, "site": site}) + "\n"


def calls(site: str, questions: list[str], words: list[str], values: list[str]) -> list[str]:
    """Asks each question about each word, and calls the site's tool with that word's value."""
    name, key, *_ = SERVICES[site]
    rows = []
    for word, value in zip(words, values):
        call = {"type": "function", "function": {"name": name, "arguments": {key: value}}}
        rows += [line(site, question.format(word), {"tool_calls": [call]}) for question in questions]
    return rows


def main(out: Path) -> None:
    all_tests = []
    for site, (_, key, values, questions, vague) in SERVICES.items():
        known, unseen = values.split()[:-3], values.split()[-3:]
        slang = SLANG[site].split()
        asks = [
            line(site, opening + vague, {"content": f"Which {key}?"})
            for opening in ("", "Hello. ", "Good morning. ")
        ]
        test = calls(site, questions, unseen, unseen)
        parts = {
            "sites": calls(site, questions, known, known) + asks,
            "next-month": calls(site, questions[1:], slang, known),
            "tests": test + calls(site, questions[:1], slang, known),
        }
        for part, rows in parts.items():
            (out / part).mkdir(parents=True, exist_ok=True)
            (out / part / f"{site}.jsonl").write_text("".join(rows))
        all_tests += test
    (out / "test.jsonl").write_text("".join(all_tests))
    (out / "tools.json").write_text(json.dumps(TOOLS, indent=2))


if __name__ == "__main__":
    main(Path(sys.argv[1]))
