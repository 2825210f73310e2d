"""The peer's side of `bench finetune`. It takes a turn of the plan for each line that it reads, as OurTurns does.

usage: peft_turns.py PLAN THREADS PRECISION
"""

import json
import sys
import time
import timeit
from pathlib import Path
from typing import Any

from peft_model import Example, Head, Model, PrivateModel, torch, versions


def take(turn: list[list[Example]], model: Model, plan: dict[str, Any]) -> None:
    if plan["workload"] == "generate":
        prompt, count = torch.tensor([turn[0][0]["inputs"]]), plan["newTokens"]
        with torch.inference_mode():
            model.network.generate(
                prompt, attention_mask=torch.ones_like(prompt), do_sample=False, min_new_tokens=count, max_new_tokens=count
            )
    else:
        optimizer = model.optimizer(plan["learningRate"])
        for batch in turn:
            model.step(batch, optimizer)


def best_gflops(bfloat16: bool) -> float:
    matrix = torch.rand(1024, 1024, dtype=torch.bfloat16 if bfloat16 else torch.float32)
    return 2 * 1024**3 / min(timeit.repeat(lambda: matrix @ matrix, number=1, repeat=10)) / 1e9


def main(plan: dict[str, Any], threads: int, bfloat16: bool) -> None:
    torch.set_num_threads(threads)
    workload, classes = plan["workload"], plan["classes"]
    lora = workload not in ("full", "generate")  # an adapter is merged before it generates
    packages = ["torch", "transformers"] + (["peft"] if lora else [])
    if workload == "dp-sgd":
        model: Model = PrivateModel(plan["material"]["model"], classes, plan["noise"], len(plan["turns"][0][0]))
        packages.append("opacus")
    else:
        head = Head.SEQ_CLS if classes else Head.CAUSAL_LM
        model = Model(plan["material"]["model"], head, classes, lora=lora, bfloat16=bfloat16)
    for turn in plan["turns"]:
        input()
        began = time.perf_counter()
        take(turn, model, plan)
        print(json.dumps({"seconds": time.perf_counter() - began}), flush=True)
    input()
    loss = model.validation_loss(plan["validation"]) if plan["validation"] else None
    print(json.dumps({"name": versions(*packages), "loss": loss, "gflops": best_gflops(bfloat16)}), flush=True)


if __name__ == "__main__":
    main(json.loads(Path(sys.argv[1]).read_text("utf-8")), int(sys.argv[2]), sys.argv[3] == "bfloat16")
