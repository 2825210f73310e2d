"""Flower's own server and strategies, with method calls in place of its network."""

from __future__ import annotations

import copy
from collections.abc import Iterable
from types import SimpleNamespace
from typing import Any

from flwr.app import Context, Message, RecordDict
from flwr.clientapp import ClientApp
from flwr.common import NDArrays, parameters_to_ndarrays
from flwr.server import History, Server, ServerConfig, SimpleClientManager
from flwr.server.compat import start_grid
from flwr.supercore.task_identity import TaskIdentity


def grid(app: ClientApp, sites: int, run_config: dict[str, Any]) -> Any:
    TaskIdentity.task_id = TaskIdentity.run_id = TaskIdentity.node_id = 1
    contexts = {
        10 + place: Context(1, 10 + place, {"partition-id": place, "num-partitions": sites}, RecordDict(), run_config)
        for place in range(sites)
    }

    def send_and_receive(messages: Iterable[Message], timeout: float | None = None) -> list[Message]:
        return [app(copy.deepcopy(message), contexts[message.metadata.dst_node_id]) for message in messages]

    return SimpleNamespace(run=SimpleNamespace(run_id=1), get_node_ids=contexts.keys, send_and_receive=send_and_receive)


def legacy_run(nodes: Any, strategy: Any, rounds: int) -> tuple[NDArrays, History]:
    server = Server(client_manager=SimpleClientManager(), strategy=strategy)
    history = start_grid(grid=nodes, server=server, config=ServerConfig(rounds))
    return parameters_to_ndarrays(server.parameters), history
