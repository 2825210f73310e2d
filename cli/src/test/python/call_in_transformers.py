"""Prints an export's greedy answer to "Go". Arguments: its directory, a file of tools."""

import json
import sys
from pathlib import Path

from transformers import AutoModelForCausalLM, AutoTokenizer

words = AutoTokenizer.from_pretrained(sys.argv[1])
prompt = words.apply_chat_template(
    [{"role": "user", "content": "Go"}],
    tools=json.loads(Path(sys.argv[2]).read_text()),
    add_generation_prompt=True,
    return_tensors="pt",
)
model = AutoModelForCausalLM.from_pretrained(sys.argv[1])
written = model.generate(**prompt, do_sample=False, max_new_tokens=100)[0]
length = prompt["input_ids"].shape[1]
print(length, "tokens:", words.decode(written[length:], skip_special_tokens=True))
