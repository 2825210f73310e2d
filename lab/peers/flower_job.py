"""The peer of `bench federation`: FedAvg of LoRA adapters in Flower, with PEFT at the sites.

usage: flower_job.py server PORT SITES ROUNDS MOMENTUM RATE
       flower_job.py site PORT PLAN
       flower_job.py test FILE PLAN

PLAN is a site's JSON file from JobComparison. A site saves the last model beside it, which `test` scores.
Conversations come as Tributary's tokens, since the model's own template may have no tools.
start_server and start_client keep a site's model loaded. A SuperNode would start a process for each message.
"""

import importlib
import itertools
import json
import os
import random
import sys
from pathlib import Path
from typing import Any

os.environ |= {"FLWR_TELEMETRY_ENABLED": "0", "FLWR_DISABLE_UPDATE_CHECK": "1"}


def serve(address: str, sites: int, rounds: int, momentum: float, rate: float) -> None:
    server, strategies = map(importlib.import_module, ("flwr.server", "flwr.server.strategy"))

    def configure_fit(self: Any, server_round: int, parameters: Any, client_manager: Any) -> Any:
        self.initial_parameters = parameters  # FedAvgM needs them, and the first ones come from a site
        return strategies.FedAvgM.configure_fit(self, server_round, parameters, client_manager)

    strategy = type("Strategy", (strategies.FedAvgM,), {"configure_fit": configure_fit})(
        min_fit_clients=sites,
        min_evaluate_clients=sites,
        min_available_clients=sites,
        server_momentum=momentum,
        server_learning_rate=rate,
    )
    history = server.start_server(server_address=address, config=server.ServerConfig(rounds), strategy=strategy)
    name = f"Flower {importlib.import_module('flwr').__version__}"
    print(json.dumps({"name": name, "loss": dict(history.losses_distributed)[rounds]}))


def prepare(plan: dict[str, Any]) -> tuple[Any, Any]:
    """Returns the task, and the model with Tributary's first weights."""
    # Here, so that the server loads no PyTorch.
    from peft_model import Model
    from peft_tasks import ExactAnswers, Texts

    task = (Texts if plan["classes"] else ExactAnswers)(plan["model"], [])
    task.classes = plan["classes"]
    model = Model(plan["model"], task.head, len(task.classes), lora=True)
    model.start_from(Path(plan["start"]))
    return task, model


def score(file: Path, plan_file: Path) -> None:
    task, model = prepare(json.loads(plan_file.read_text("utf-8")))
    for tensor, saved in zip(model.trained, importlib.import_module("torch").load(plan_file.with_suffix(".pt")), strict=True):
        tensor.data.copy_(saved)
    if file.suffix == ".tokens":
        print(json.dumps({"score": right_answers(model, json.loads(file.read_text("utf-8")))}))
    else:
        print(json.dumps(task.scores(model, task.read(file))))


def right_answers(model: Any, examples: list[Any]) -> float:
    """An answer is a run of targets, and is right if each of its tokens is the likeliest."""
    answers = []
    for example in examples:
        with importlib.import_module("torch").no_grad():
            logits, targets = model.answers([example])
        pairs = zip(logits[0].argmax(-1).tolist(), targets[0].tolist(), strict=True)
        answers += [all(found == wanted for found, wanted in run) for asked, run in itertools.groupby(pairs, lambda pair: pair[1] >= 0) if asked]
    return sum(answers) / len(answers)


def take_part(address: str, plan_file: Path) -> None:
    from peft_model import batches, torch

    plan = json.loads(plan_file.read_text("utf-8"))
    task, model = prepare(plan)
    validation, steps, rates = plan["validation"], plan["steps"], iter(plan["rates"])

    def question(example: Any) -> tuple[int, ...]:
        unasked = len(list(itertools.takewhile(lambda target: target < 0, example["targets"])))
        return tuple(example["inputs"] if task.classes else example["inputs"][:unasked])

    reserved = set(map(question, validation))
    examples = plan["training"] or [each for each in map(task.example, task.read(Path(plan["file"]))) if question(each) not in reserved]
    stream = batches(examples, plan["batch"], random.Random(0))

    def load(arrays: list[Any]) -> None:
        for tensor, array in zip(model.trained, arrays, strict=True):
            tensor.data.copy_(torch.from_numpy(array))

    def get_parameters(_self: object, config: object) -> list[Any]:
        return [tensor.detach().numpy() for tensor in model.trained]

    def fit(_self: object, arrays: list[Any], config: object) -> tuple[list[Any], int, dict[str, float]]:
        load(arrays)
        optimizer = model.optimizer(next(rates))
        for batch in itertools.islice(stream, steps):
            model.step(batch, optimizer)
        return get_parameters(_self, config), 1 if plan["balanced"] else len(examples), {}

    def evaluate(_self: object, arrays: list[Any], config: object) -> tuple[float, int, dict[str, float]]:
        load(arrays)
        return model.validation_loss(validation), len(validation), {}

    client = importlib.import_module("flwr.client")
    site = type("Site", (client.NumPyClient,), {"get_parameters": get_parameters, "fit": fit, "evaluate": evaluate})
    client.start_client(server_address=address, client=site().to_client())
    torch.save([tensor.detach() for tensor in model.trained], plan_file.with_suffix(".pt"))


if __name__ == "__main__":
    role, *words = sys.argv[1:]
    if role == "server":
        serve(f"127.0.0.1:{words[0]}", int(words[1]), int(words[2]), float(words[3]), float(words[4]))
    elif role == "site":
        take_part(f"127.0.0.1:{words[0]}", Path(words[1]))
    else:
        score(Path(words[0]), Path(words[1]))
