"""The network of numpy_mlp.py in PyTorch: pytorch_mlp.py DATA.csv"""

import torch

import numpy_mlp
import tributary


class TorchPerceptron:
    def model(self):
        arrays = numpy_mlp.Perceptron().model()
        return torch.nn.ParameterDict({name: torch.tensor(array).float() for name, array in arrays.items()})

    def train(self, model, data, task):
        optimizer = torch.optim.SGD(model.parameters(), task.learning_rate)
        for batch in task.batches():
            optimizer.zero_grad()
            self.evaluate(model, batch).backward()
            optimizer.step()

    def evaluate(self, model, data):
        x, y = map(torch.from_numpy, data)
        hidden = torch.tanh(x @ model["0_W"] + model["0_b"])
        return torch.nn.functional.cross_entropy(hidden @ model["1_W"] + model["1_b"], y)


if __name__ == "__main__":
    tributary.serve(TorchPerceptron, numpy_mlp.flowers)
