"""What each site does."""

import numpy as np
from flwr.app import Context
from flwr.client import Client, NumPyClient
from flwr.clientapp import ClientApp
from flwr.common import Config, Metrics, NDArrays
from sklearn.datasets import load_diabetes
from sklearn.linear_model import SGDRegressor
from sklearn.model_selection import train_test_split


class Regression(NumPyClient):
    def __init__(self, index: int, count: int, epochs: int) -> None:
        x, y = load_diabetes(return_X_y=True)
        rows = slice(*(int(len(y) * (at / count) ** 1.3) for at in (index, index + 1)))  # later sites are larger
        self.x, self.x_validation, self.y, self.y_validation = train_test_split(x[rows], y[rows], random_state=0)
        self.epochs = epochs

    def get_parameters(self, config: Config) -> NDArrays:
        return [np.zeros(self.x.shape[1]), np.zeros(1)]

    def fit(self, parameters: NDArrays, config: Config) -> tuple[NDArrays, int, Metrics]:
        model = SGDRegressor(eta0=config["lr"], max_iter=self.epochs, tol=None, random_state=0)
        model.fit(self.x, self.y, coef_init=parameters[0], intercept_init=parameters[1])
        return [model.coef_, model.intercept_], len(self.y), {}

    def evaluate(self, parameters: NDArrays, config: Config) -> tuple[float, int, Metrics]:
        errors = self.x_validation @ parameters[0] + parameters[1] - self.y_validation
        return float(np.mean(errors**2)), len(errors), {"worst_error": float(np.abs(errors).max())}


def client_fn(context: Context) -> Client:
    index, count = int(context.node_config["partition-id"]), int(context.node_config["num-partitions"])
    return Regression(index, count, int(context.run_config["local-epochs"])).to_client()


app = ClientApp(client_fn=client_fn)
