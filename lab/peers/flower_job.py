"""The peer of `bench federation`: FedAvg of LoRA adapters in Flower, with PEFT at the sites.

usage: flower_job.py server PORT SITES ROUNDS
       flower_job.py site PORT MODEL FILE STEPS BATCH RATE START VALIDATION

START is the export of Tributary's first weights, and VALIDATION lists the examples that its site validates on.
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


def serve(address: str, sites: int, rounds: int) -> None:
    server = importlib.import_module("flwr.server")
    strategy = importlib.import_module("flwr.server.strategy").FedAvg(
        min_fit_clients=sites, min_evaluate_clients=sites, min_available_clients=sites
    )
    history = server.start_server(server_address=address, config=server.ServerConfig(rounds), strategy=strategy)
    name = f"Flower {importlib.import_module('flwr').__version__}"
    print(json.dumps({"name": name, "loss": dict(history.losses_distributed)[rounds]}))


def take_part(address: str, name: str, file: Path, steps: int, size: int, rate: float, start: Path, held_out: Path) -> None:
    # Here, so that the server loads no PyTorch.
    from peft_model import Model, batches, torch
    from peft_tasks import Texts

    task, chance = Texts(name, [file]), random.Random(0)
    validation = json.loads(held_out.read_text("utf-8"))
    reserved = {tuple(each["inputs"]) for each in validation}
    examples = [each for each in map(task.example, task.read(file)) if tuple(each["inputs"]) not in reserved]
    stream = batches(examples, size, chance)
    model = Model(name, task.head, len(task.classes), lora=True)
    model.start_from(start)

    def load(arrays: list[Any]) -> None:
        for tensor, array in zip(model.trained, arrays, strict=True):
            tensor.data.copy_(torch.from_numpy(array))

    def get_parameters(_self: object, config: object) -> list[Any]:
        return [tensor.detach().numpy() for tensor in model.trained]

    def fit(_self: object, arrays: list[Any], config: object) -> tuple[list[Any], int, dict[str, float]]:
        load(arrays)
        optimizer = model.optimizer(rate)
        for batch in itertools.islice(stream, steps):
            model.step(batch, optimizer)
        return get_parameters(_self, config), len(examples), {}

    def evaluate(_self: object, arrays: list[Any], config: object) -> tuple[float, int, dict[str, float]]:
        load(arrays)
        return model.validation_loss(validation), len(validation), {}

    client = importlib.import_module("flwr.client")
    site = type("Site", (client.NumPyClient,), {"get_parameters": get_parameters, "fit": fit, "evaluate": evaluate})
    client.start_client(server_address=address, client=site().to_client())


if __name__ == "__main__":
    role, port, *words = sys.argv[1:]
    if role == "server":
        serve(f"127.0.0.1:{port}", int(words[0]), int(words[1]))
    else:
        take_part(f"127.0.0.1:{port}", words[0], Path(words[1]), int(words[2]), int(words[3]), float(words[4]), Path(words[5]), Path(words[6]))
