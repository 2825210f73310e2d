"""FedAvg with a falling learning rate. The first model is a client's."""

from flwr.app import Context
from flwr.common import Metrics
from flwr.server import ServerAppComponents, ServerConfig
from flwr.server.strategy import FedAvg
from flwr.serverapp import ServerApp


def worst(reports: list[tuple[int, Metrics]]) -> Metrics:
    return {"worst_error": max(float(metrics["worst_error"]) for _, metrics in reports)}


def server_fn(context: Context) -> ServerAppComponents:
    strategy = FedAvg(on_fit_config_fn=lambda at: {"lr": 0.3 / at}, evaluate_metrics_aggregation_fn=worst)
    return ServerAppComponents(strategy=strategy, config=ServerConfig(int(context.run_config["num-server-rounds"])))


app = ServerApp(server_fn=server_fn)
