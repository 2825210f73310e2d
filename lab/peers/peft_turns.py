"""The peer's side of `bench finetune`. It takes a turn of the plan for each line that it reads, as OurTurns does.

usage: peft_turns.py PLAN START THREADS PRECISION eager|compiled

START is the export of Tributary's first weights.
"""

import importlib
import json
import sys
import time
import timeit
from pathlib import Path
from typing import Any

from peft_model import Example, Head, ImageModel, Model, PrivateModel, torch, versions


def take(turn: list[list[Example]], model: Model, plan: dict[str, Any]) -> float:
    """Returns the seconds."""
    began = time.perf_counter()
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
    return time.perf_counter() - began


def take_compiled(turn: list[list[Example]], model: Model, plan: dict[str, Any]) -> float:
    """A turn that had to compile is taken again from the same weights, so that compiling is never timed."""
    counts = importlib.import_module("torch._dynamo.utils").counters["stats"]
    weights = [tensor.detach().clone() for tensor in model.trained]
    while True:
        graphs = counts["unique_graphs"]
        try:
            seconds = take(turn, model, plan)
        except RuntimeError as failure:  # such as a missing C++ compiler, which only the first line names
            sys.exit(str(failure).partition("\n")[0])
        if counts["unique_graphs"] == graphs:
            return seconds
        for tensor, before in zip(model.trained, weights, strict=True):
            tensor.data.copy_(before)


def best_gflops(bfloat16: bool) -> float:
    matrix = torch.rand(1024, 1024, dtype=torch.bfloat16 if bfloat16 else torch.float32)
    return 2 * 1024**3 / min(timeit.repeat(lambda: matrix @ matrix, number=1, repeat=10)) / 1e9


def main(plan: dict[str, Any], start: Path, threads: int, bfloat16: bool, compiled: bool) -> None:
    torch.set_num_threads(threads)
    workload, classes, base = plan["workload"], plan["classes"], plan["material"]["model"]
    lora = workload not in ("full", "generate")  # an adapter is merged before it generates
    packages = ["torch", "transformers"] + (["peft"] if lora else [])
    if workload == "dp-sgd":
        model: Model = PrivateModel(base, classes, plan["noise"], len(plan["turns"][0][0]))
        packages.append("opacus")
    elif workload == "images":
        model = seeing = ImageModel(base, plan["images"], classes, lora=True, seed=0)
        seeing.see_whole_images()
    else:
        model = Model(base, Head.SEQ_CLS if classes else Head.CAUSAL_LM, classes, lora=lora, bfloat16=bfloat16)
    if workload != "generate":
        model.start_from(start)
        model.tie_equal_adapters()
    if compiled:
        model.compile_blocks()
    for turn in plan["turns"]:
        input()
        print(json.dumps({"seconds": (take_compiled if compiled else take)(turn, model, plan)}), flush=True)
    input()
    with torch.compiler.set_stance("force_eager"):
        loss = model.validation_loss(plan["validation"]) if plan["validation"] else None
    name = versions(*packages) + (", torch.compile" if compiled else "")
    print(json.dumps({"name": name, "loss": loss, "gflops": best_gflops(bfloat16)}), flush=True)


if __name__ == "__main__":
    file, export, cores, precision, mode = sys.argv[1:]
    main(json.loads(Path(file).read_text("utf-8")), Path(export), int(cores), precision == "bfloat16", mode == "compiled")
