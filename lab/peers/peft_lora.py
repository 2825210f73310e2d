"""LoRA steps in transformers with PEFT, as a site takes them: the peer of lab/fine-tuning.

usage: peft_lora.py MODEL STEPS FILE   (a text for a language model, or a CSV file with text and label)
"""

import csv
import importlib
import random
import sys
from pathlib import Path

# By name, so that checking this file needs none of them.
torch, transformers, peft = map(importlib.import_module, ("torch", "transformers", "peft"))


def main(name: str, steps: int, file: Path) -> None:
    torch.set_num_threads(1)
    random.seed(0)
    classifies = file.suffix == ".csv"
    tokenizer = transformers.AutoTokenizer.from_pretrained(name)
    kind = transformers.AutoModelForSequenceClassification if classifies else transformers.AutoModelForCausalLM
    task = "SEQ_CLS" if classifies else "CAUSAL_LM"
    lora = peft.LoraConfig(r=8, lora_alpha=16, target_modules="all-linear", task_type=task)
    model = peft.get_peft_model(kind.from_pretrained(name, dtype=torch.float32), lora).eval()  # no dropout
    optimizer = torch.optim.AdamW([p for p in model.parameters() if p.requires_grad], lr=1e-3)
    with file.open(encoding="utf-8", newline="") as data:
        rows = list(csv.DictReader(data)) if classifies else []
        tokens = [] if classifies else tokenizer(data.read()).input_ids
    classes = sorted({row["label"] for row in rows})
    for _ in range(steps):
        if classifies:
            drawn = random.sample(rows, 16)
            batch = tokenizer([row["text"] for row in drawn], padding=True, truncation=True, return_tensors="pt")
            labels = torch.tensor([classes.index(row["label"]) for row in drawn])
        else:
            labels = torch.tensor([tokens[at : at + 256] for at in random.sample(range(len(tokens) - 256), 4)])
            batch = {"input_ids": labels}
        model(**batch, labels=labels).loss.backward()
        optimizer.step()
        optimizer.zero_grad()


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]), Path(sys.argv[3]))
