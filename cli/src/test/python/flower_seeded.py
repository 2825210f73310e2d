"""A Flower app that seeds NumPy when it is imported, and splits its rows when it first needs them."""

import functools
import random
from typing import Any

import numpy as np
from flwr.app import ArrayRecord, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp
from flwr.serverapp import ServerApp
from flwr.serverapp.strategy import FedAvg

np.random.seed(0)  # the job's seed is 0 too
OFFSET = np.random.random()
random.random()  # a draw is no seed

client, server = ClientApp(), ServerApp()


@functools.cache
def order() -> list[int]:
    return np.random.permutation(12).tolist()


@client.train()
def train(message: Any, context: Any) -> Message:
    draws = {"order": order(), "numpy": np.random.random(), "python": random.random()}
    metrics = MetricRecord({"num-examples": 1, **draws})
    return Message(RecordDict({"arrays": ArrayRecord([np.ones(1)]), "metrics": metrics}), reply_to=message)


class Own(FedAvg):
    def aggregate_train(self, server_round: int, replies: Any) -> Any:
        return super().aggregate_train(server_round, replies)


@server.main()
def main(grid: Any, context: Any) -> None:
    def central(server_round: int, arrays: ArrayRecord) -> MetricRecord:
        return MetricRecord({"order": order(), "numpy": np.random.random()})

    strategy = (Own if context.run_config.get("own") else FedAvg)(fraction_evaluate=0)
    strategy.start(grid, ArrayRecord([np.zeros(1)]), 2, evaluate_fn=central)
