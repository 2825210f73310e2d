"""FedAvg, with a test set at the server."""

import torch
from flwr.app import ArrayRecord, ConfigRecord, Context, MetricRecord
from flwr.serverapp import Grid, ServerApp
from flwr.serverapp.strategy import FedAvg

from .task import TEST_ROWS, digits, network, scores

app = ServerApp()


def on_test_set(server_round: int, arrays: ArrayRecord) -> MetricRecord:
    x, y = digits()
    return MetricRecord({"accuracy": scores(network(arrays), x[:TEST_ROWS], y[:TEST_ROWS])[1]})


@app.main()
def main(grid: Grid, context: Context) -> None:
    torch.manual_seed(0)
    result = FedAvg().start(
        grid,
        ArrayRecord(network().state_dict()),
        num_rounds=int(context.run_config["num-server-rounds"]),
        train_config=ConfigRecord({"lr": context.run_config["lr"]}),
        evaluate_fn=on_test_set,
    )
    torch.save(result.arrays.to_torch_state_dict(), "digits.pt")
