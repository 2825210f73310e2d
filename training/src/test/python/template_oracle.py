"""Writes what transformers makes of conversations by every template that the package trl collects."""

import json
import sys
from datetime import date
from importlib.metadata import distribution
from pathlib import Path
from unittest.mock import patch

from huggingface_hub import hf_hub_download
from jinja2 import TemplateError
from transformers import AutoTokenizer
from transformers.utils.chat_template_utils import render_jinja_template

TRL = Path(str(distribution("trl").locate_file("trl/chat_templates")))
GRANITE = "ibm-granite/granite-4.0-350m"
PROPERTIES = {
    "z": {"type": "number", "description": "A <b>", "default": 1e-05},
    "a": {"type": "array", "description": "[Some]", "items": {"type": "string"}},
    "kind": {"type": "string", "description": "Which", "enum": ["x", "y's"]},
    "more": {"type": "object", "description": "More", "properties": {"on": {"type": "boolean"}}},
}
TOOLS = [
    {"type": "function", "function": {"name": name, "description": words, "parameters": schema}}
    for name, words, schema in (
        ("find", "It's\t<名> \xa0\x1f", {"type": "object", "properties": PROPERTIES, "required": ["z"]}),
        ("now", '"x" \\', {"type": "object", "properties": {}}),
    )
]
CALLS = [
    {"name": "find", "arguments": {"z": 2.0, "a": ["é\n", "[1]"], "kind": "y's", "more": {"on": True}}},
    {"name": "now", "arguments": {}},
]
ROLES = {"s": "system", "u": "user", "t": "tool"}
TEXTS = [' Grüße "{at}" 1250\n', "\u00a0\x85 <b>{at}</b> [x] {{{{ 1 }}}}\\n\u2003\x1c", "Why {at}?"]
# A letter for each message: c calls a tool, d two, e calls after a text, k thinks and then answers.
PLAIN = ["u", "su", "ua", "sua", "uau", "suauaua", "uuaa", "aua", "uasuau", "uk", "ukuk", "uku"]
WITH_TOOLS = ["u", "su", "ua", "uc", "suct", "uctcta", "suauctau", "udtt", "udtta", "ueta"]


def conversation(shape, text, thought_apart):
    messages, awaited, count = [], [], 0
    for at, letter in enumerate(shape):
        message = {"role": ROLES.get(letter, "assistant"), "content": "" if letter in "cd" else text.format(at=at)}
        if letter == "t":
            message |= awaited.pop(0)
        elif letter == "k":
            message |= {"content": "So.", "reasoning_content": "Hm."} if thought_apart else {"content": "<think>\nHm.\n</think>\n\nSo."}
        elif letter in "cde":
            message["tool_calls"] = []
            for call in CALLS[: 2 if letter == "d" else 1]:
                count += 1
                message["tool_calls"].append({"id": f"call{count:05}", "type": "function", "function": call})
                awaited.append({"tool_call_id": f"call{count:05}", "name": call["name"]})
        messages.append(message)
    return messages


def written(template, messages, tools, thinks):
    """None where the template refuses it."""
    try:
        return render_jinja_template(
            [messages],
            tools=tools,
            chat_template=template,
            add_generation_prompt=messages[-1]["role"] != "assistant",
            enable_thinking=thinks,
            bos_token="<s>",
            eos_token="</s>",
        )[0][0]
    except (TemplateError, TypeError):
        return None


def main(out):
    templates = {file.stem: file.read_text() for file in sorted(TRL.glob("*.jinja")) if not file.stem.endswith("_training")}
    granite = Path(hf_hub_download(GRANITE, "chat_template.jinja")).read_text()
    words = AutoTokenizer.from_pretrained(GRANITE)
    cases = []
    for tools, shapes, texts in ((None, PLAIN, TEXTS), (TOOLS, WITH_TOOLS, TEXTS[:1])):
        for shape in shapes:
            for text in texts:
                messages = conversation(shape, text, thought_apart=False)
                ways = [messages, conversation(shape, text, thought_apart=True)][: 1 + ("k" in shape)]
                asks = messages[-1]["role"] != "assistant"
                thinks = "k" in shape or shape == "su"
                cases.append(
                    {
                        "shape": shape,
                        "messages": messages,
                        "tools": tools or [],
                        "thinks": thinks,
                        "texts": {name: [written(template, way, tools, thinks) for way in ways] for name, template in templates.items()},
                        "granite": words.apply_chat_template(messages, tools=tools, add_generation_prompt=asks, return_dict=False),
                    }
                )
    files = {"template": granite, "tokenizer": hf_hub_download(GRANITE, "tokenizer.json")}
    out.write_text(json.dumps({"templates": templates, "cases": cases, "granite": files}))


if __name__ == "__main__":
    with patch("transformers.utils.chat_template_utils.datetime") as clock:
        clock.now.return_value = date(2024, 7, 26)
        main(Path(sys.argv[1]))
