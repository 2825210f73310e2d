"""Invents the dialogues of docs/tutorials/call-tools.md. Usage: invent.py DIRECTORY"""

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


def main(out: Path) -> None:
    (out / "sites").mkdir(parents=True, exist_ok=True)
    test = []
    for site, (name, key, values, questions, vague) in SERVICES.items():
        rows = []
        for value in values.split():
            call = {"name": name, "arguments": {key: value}}
            answer = {"type": "function", "function": call}
            for question in questions:
                rows.append(
                    line(site, question.format(value), {"tool_calls": [answer]})
                )
        unseen = 3 * len(questions)  # no site has seen the last three values
        test += rows[-unseen:]
        asks = [
            line(site, opening + vague, {"content": f"Which {key}?"})
            for opening in ("", "Hello. ", "Good morning. ")
        ]
        training = rows[:-unseen] + asks
        (out / "sites" / f"{site}.jsonl").write_text("".join(training))
    (out / "test.jsonl").write_text("".join(test))
    (out / "tools.json").write_text(json.dumps(TOOLS, indent=2))


if __name__ == "__main__":
    main(Path(sys.argv[1]))
