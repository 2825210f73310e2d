"""What each site does."""

from typing import cast

import torch
from flwr.app import ArrayRecord, Context, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp

from .task import network, partition, scores

app = ClientApp()


def place(context: Context) -> tuple[int, int]:
    return int(context.node_config["partition-id"]), int(context.node_config["num-partitions"])


@app.train()
def train(message: Message, context: Context) -> Message:
    net = network(message.content.array_records["arrays"])
    x, y = partition(*place(context), validation=False)
    optimizer = torch.optim.SGD(net.parameters(), cast(float, message.content["config"]["lr"]))
    for rows in torch.arange(len(y)).tensor_split(max(1, len(y) // int(context.run_config["batch-size"]))):
        optimizer.zero_grad()
        torch.autograd.backward(torch.nn.functional.cross_entropy(net(x[rows]), y[rows]))
        optimizer.step()
    metrics = MetricRecord({"train_loss": scores(net, x, y)[0], "num-examples": len(y)})
    return Message(RecordDict({"arrays": ArrayRecord(net.state_dict()), "metrics": metrics}), reply_to=message)


@app.evaluate()
def evaluate(message: Message, context: Context) -> Message:
    x, y = partition(*place(context), validation=True)
    loss, accuracy = scores(network(message.content.array_records["arrays"]), x, y)
    metrics = MetricRecord({"loss": loss, "accuracy": accuracy, "num-examples": len(y)})
    return Message(RecordDict({"metrics": metrics}), reply_to=message)
