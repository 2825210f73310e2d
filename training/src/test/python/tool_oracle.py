"""Writes what transformers makes of conversations with tools, by the published templates."""

import json
import sys
from datetime import date
from importlib.metadata import distribution
from pathlib import Path
from unittest.mock import patch

from huggingface_hub import hf_hub_download
from jinja2 import TemplateError
from transformers import AutoTokenizer

TRL = Path(str(distribution("trl").locate_file("trl/chat_templates")))
GRANITE = "ibm-granite/granite-4.0-350m"
SCHEMA = {"type": "object", "properties": {"z": {"default": 1e-05}, "a": {}}}
TOOLS = [
    {"type": "function", "function": function}
    for function in (
        {"name": "find", "description": "It's\t<名> \xa0\x1f", "parameters": SCHEMA},
        {"name": "now", "description": '"x" \\', "strict": True, "x": None},
    )
]
CALLS = [
    {"name": "find", "arguments": {"z": 2.0, "a": ["é\n", None, 1e22, {}]}},
    {"name": "now", "arguments": {}},
]
ROLES = {"s": "system", "u": "user", "t": "tool"}
SHAPES = ["u", "su", "uc", "suct", "uctcta", "suauctau", "udtt", "ueta", "ukt", "uk"]


def message(letter, text, in_content):
    if letter in ROLES or letter == "a":
        return {"role": ROLES.get(letter, "assistant"), "content": text}
    calls = CALLS[: 2 if letter == "d" else 1]
    text = {"e": text, "k": "<think>\nSo.\n</think>\n\n"}.get(letter, "")
    if in_content:
        written = [
            f"<tool_call>\n{json.dumps(call, ensure_ascii=False)}\n</tool_call>"
            for call in calls
        ]
        joint = "\n" if text else ""
        return {"role": "assistant", "content": text + joint + "\n".join(written)}
    calls = [{"type": "function", "function": call} for call in calls]
    return {"role": "assistant", "content": text, "tool_calls": calls}


def conversation(shape, in_content=False):
    return [
        message(letter, f' Grüße "{at}" 1250\n', in_content)
        for at, letter in enumerate(shape)
    ]


def main(out):
    words = AutoTokenizer.from_pretrained(GRANITE)
    templates = {
        name: (TRL / f"{name}.jinja").read_text()
        for name in ("qwen2_5", "qwen3", "llama3_2")
    }
    for name, model in (("smollm3", "HuggingFaceTB/SmolLM3-3B"), ("granite", GRANITE)):
        templates[name] = Path(
            hf_hub_download(model, "chat_template.jinja")
        ).read_text()
    cases = []
    for name, template in templates.items():
        for shape in SHAPES:
            asks = shape[-1] in "ut"
            thinks = "k" in shape and not asks
            try:
                text = words.apply_chat_template(
                    conversation(shape, name == "smollm3"),
                    tools=TOOLS,
                    chat_template=template,
                    tokenize=False,
                    add_generation_prompt=asks,
                    enable_thinking=thinks,
                )
            except TemplateError:
                text = None
            ids = text and words.encode(text, add_special_tokens=False)
            cases.append(
                {"name": name, "shape": shape, "text": text, "ids": ids}
                | {"messages": conversation(shape)}
            )
    tokens = {"bos_token": words.bos_token, "eos_token": words.eos_token}
    everything = {"templates": templates, "tools": TOOLS, "cases": cases}
    tokenizer = hf_hub_download(GRANITE, "tokenizer.json")
    out.write_text(json.dumps(everything | {"tokens": tokens, "tokenizer": tokenizer}))


if __name__ == "__main__":
    with patch("transformers.utils.chat_template_utils.datetime") as clock:
        clock.now.return_value = date(2024, 7, 26)
        main(Path(sys.argv[1]))
