"""A Flower app whose model depends on all that it is told, and on how often it was called."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import numpy as np
from flwr.app import Array, ArrayRecord, Context, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp

print("an app may print while it is imported", flush=True)


def first(size: int = 3) -> ArrayRecord:
    arrays = {"größe": np.linspace(-1, 1, size), "steps": np.array(5), "none": np.zeros((0, 2), "f2")}
    return ArrayRecord({key: Array(array) for key, array in arrays.items()})


def doubling(message: Any, context: Context, call: Any) -> Any:
    message.content["config"]["lr"] *= 2
    return call(message, context)


app = ClientApp()


@app.lifespan()
def counting(context: Any) -> Iterator[None]:
    context.state.setdefault("own", MetricRecord({"calls": 0}))["calls"] += 1
    yield


def has_fault(server_round: int, context: Context) -> bool:
    """A file such as `nan-2-0` in the directory `faults` spoils round 2 of partition 0, once."""
    file = Path(str(context.node_config.get("faults")), f"nan-{server_round}-{context.node_config['partition-id']}")
    found = file.exists()
    file.unlink(missing_ok=True)
    return found


@app.train(mods=[doubling])
def train(message: Any, context: Any) -> Message:
    arrays, config, place = message.content["arrays"], message.content["config"], context.node_config["partition-id"]
    print("and while it trains", flush=True)
    assert config["raw_bytes"] == b"\0\xff" and arrays["größe"].dtype == "float64"
    step = config["lr"] * context.state["own"]["calls"] * (place + context.run_config["shift"]) / config["server-round"]
    if has_fault(config["server-round"], context):
        step = np.nan
    arrays["größe"] = Array(arrays["größe"].numpy() * 0.9 + step)
    arrays["steps"] = Array(np.array(int(arrays["steps"].numpy()) + place))
    metrics = MetricRecord({"num-examples": 100 * 3**place + config["server-round"], "pair": [place, 1]})
    return Message(RecordDict({"model": arrays, "numbers": metrics}), reply_to=message)


@app.evaluate()
def evaluate(message: Any, context: Any) -> Message:
    loss = float(message.content["arrays"]["größe"].numpy().max()) + context.node_config["partition-id"]
    metrics = MetricRecord({"num-examples": 10 + context.node_config["partition-id"], "test_logloss": loss})
    return Message(RecordDict({"numbers": metrics}), reply_to=message)
