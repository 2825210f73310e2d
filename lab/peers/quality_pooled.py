"""What a careful user gets from the pooled data, with scikit-learn, PEFT or Opacus."""

import importlib
import itertools
import math
import random
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from peft_model import Example, Model, batches, torch
from peft_tasks import Classification, Scores
from quality_suite import Study, split_off

RIDGES = (0.1, 0.3, 1, 3, 10, 30, 100, 300, 1000, 3000)
PRIVATE_RATES = (1, 3, 10, 30, 100, 300)
DELTA = 1e-5


def held_out_and_training(study: Study, seed: int) -> tuple[list[str], list[str]]:
    """Like a job, a peer makes its choices on a tenth of the sites' records. Here that is a tenth of each class."""
    records = random.Random(seed).sample(study.pooled, len(study.pooled))
    if isinstance(study.task, Classification):
        records.sort(key=study.task.labels)
    return split_off(records, 10)


def encoded(study: Study, file: Path) -> dict[str, Any]:
    """What a new head reads of each record. The file keeps it for other seeds and tasks."""
    vectors: dict[str, Any] = torch.load(file) if file.exists() else {}
    missing = sorted({*study.pooled, *study.validation, *study.test} - vectors.keys(), key=lambda record: (len(record), record))
    if missing:
        model = study.task.model(study.task.base, len(study.task.classes), lora=False)
        model.network.classifier = torch.nn.Identity()
        with torch.no_grad():
            for at in range(0, len(missing), 16):
                batch = missing[at : at + 16]
                vectors.update(zip(batch, model.answers(list(map(study.task.example, batch)))[0][:, 0], strict=True))
        torch.save(vectors, file.with_suffix(".part"))
        file.with_suffix(".part").replace(file)
    return vectors


def logistic(study: Study, seed: int, work: Path) -> dict[str, Scores]:
    task = study.task
    assert isinstance(task, Classification)
    vectors = encoded(study, work / f"{Path(task.base).name}.vectors")
    held_out, training = held_out_and_training(study, seed)

    def table(records: Sequence[str]) -> tuple[Any, list[int]]:
        return torch.stack([vectors[each] for each in records]).double().numpy(), [task.classes.index(task.labels(each)[0]) for each in records]

    def scores(head: Any, records: Sequence[str]) -> Scores:
        features, targets = table(records)
        shares = torch.full((len(records), len(task.classes)), 1e-9).double()  # a class may have no training record
        shares[:, head.classes_] += torch.from_numpy(head.predict_proba(features))
        return task.scores_of(list(zip(shares.log()[:, None], torch.tensor(targets)[:, None], strict=True)))

    regression = importlib.import_module("sklearn.linear_model").LogisticRegression
    with importlib.import_module("threadpoolctl").threadpool_limits(torch.get_num_threads()):
        heads = [regression(alpha=ridge, max_iter=1000).fit(*table(training)) for ridge in RIDGES]
    best = min(heads, key=lambda head: scores(head, held_out)["loss"])
    return {name: scores(best, records) for name, records in study.scored.items()}


def private_head(study: Study, epsilon: float, seed: int, work: Path) -> dict[str, Scores]:
    """Opacus takes full-batch steps on the frozen vectors. Neither centring them nor choosing the rate is charged to epsilon."""
    task, steps = study.task, 40
    assert isinstance(task, Classification)
    vectors = encoded(study, work / f"{Path(task.base).name}.vectors")
    held_out, training = held_out_and_training(study, seed)
    centre = torch.stack([vectors[each] for each in training]).mean(0)
    opacus = importlib.import_module("opacus")
    noise = opacus.accountants.utils.get_noise_multiplier(target_epsilon=epsilon, target_delta=DELTA, sample_rate=1, steps=steps)

    def table(records: Sequence[str]) -> tuple[Any, Any]:
        features = torch.nn.functional.normalize(torch.stack([vectors[each] for each in records]) - centre)
        return torch.nn.functional.pad(features, (0, 1), value=0.15), torch.tensor([task.classes.index(task.labels(each)[0]) for each in records])

    def trained(rate: float, features: Any, targets: Any) -> Any:
        head = torch.nn.Linear(features.shape[1], len(task.classes), bias=False)
        torch.nn.init.zeros_(head.weight)
        model, optimizer, loss, _ = opacus.PrivacyEngine().make_private(
            module=head,
            optimizer=torch.optim.SGD(head.parameters(), lr=rate, momentum=0.8),
            criterion=torch.nn.CrossEntropyLoss(),
            data_loader=torch.utils.data.DataLoader(torch.utils.data.TensorDataset(features, targets), batch_size=len(targets)),
            noise_multiplier=noise,
            max_grad_norm=0.5,
            grad_sample_mode="ghost",
        )
        for _ in range(steps):
            loss(model(features), targets).backward()
            optimizer.step()
            optimizer.zero_grad()
        return head.weight.detach()

    def scores(weight: Any, records: Sequence[str]) -> Scores:
        features, targets = table(records)
        return task.scores_of(list(zip((features @ weight.T)[:, None], targets[:, None], strict=True)))

    torch.manual_seed(seed)
    best = max((trained(rate, *table(training)) for rate in PRIVATE_RATES), key=lambda weight: scores(weight, held_out)["score"])
    return {name: scores(best, records) for name, records in study.scored.items()}


def lora_steps(model: Model, examples: Sequence[Example], size: int, rate: float, steps: int, seed: int) -> Iterator[int]:
    """Takes the steps, and yields how many are done. The rate falls linearly, as with transformers' Trainer."""
    optimizer = model.optimizer(rate)
    schedule = torch.optim.lr_scheduler.LinearLR(optimizer, 1.0, 0.0, steps)
    for done, batch in enumerate(itertools.islice(batches(examples, size, random.Random(seed)), steps), 1):
        model.step(batch, optimizer)
        schedule.step()
        yield done


def language_model(study: Study, seed: int, examples: int, rate: float) -> Model:
    """It reads so many examples, and keeps its last weights."""
    task, size = study.task, 4
    model = task.model(task.base, lora=True, seed=seed)
    training = list(map(task.example, held_out_and_training(study, seed)[1]))
    for _ in lora_steps(model, training, size, rate, math.ceil(examples / size), seed):
        pass
    return model


def lora(study: Study, seed: int) -> dict[str, Scores]:
    """It keeps its best epoch, and the loss breaks ties."""
    task, epochs, size = study.task, 6, 16
    held_out, training = held_out_and_training(study, seed)
    model = task.model(task.base, len(task.classes), lora=True, seed=seed)
    steps = math.ceil(len(training) / size)
    checkpoints = {}
    for done in lora_steps(model, list(map(task.example, training)), size, 0.001, epochs * steps, seed):
        if done % steps == 0:
            scores = task.scores(model, held_out)
            checkpoints[-scores["score"], scores["loss"]] = [tensor.detach().clone() for tensor in model.trained]
    for tensor, best in zip(model.trained, checkpoints[min(checkpoints)], strict=True):
        tensor.data = best
    return {name: task.scores(model, records) for name, records in study.scored.items()}
