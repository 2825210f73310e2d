"""Makes a `Run` of what a strategy sends, hears and aggregates, without taking part in it."""

from __future__ import annotations

import contextlib
import functools
import hashlib
from collections.abc import Callable
from typing import Any

from flwr.app import ArrayRecord, Message

from tributary import _core
from tributary._server import guarded

from . import _arrays, _messages
from ._errors import Unsupported
from ._messages import Reply
from ._results import Table
from ._settings import Config, checked


class Rounds:
    """A round begins when the strategy configures training. Without a strategy, each batch of training does."""

    def __init__(self, names: list[str], configs: dict[str, Any], loss_key: str | None, options: Config) -> None:
        self.names, self._configs, self._loss_key = names, configs, loss_key
        self._on_round: Callable[[Config], object] | None = options.get("on_round")
        self._quiet, self._shown = options["quiet"], ""
        self.round, self.weight_key, self.has_strategy = 0, "num-examples", False
        self.before_first_message: Callable[[], None] = lambda: None
        self.ignores_job = False  # whether the job states rounds that the server has not been given
        self.model: Any = None
        self.aggregated: dict[str, Config] = {}  # of this round, by action
        self.central: dict[int, Config] = {}
        self._replies: dict[str, dict[str, Reply]] = {"train": {}, "evaluate": {}}
        self._states: dict[str, str] = {}
        self._laid_over: dict[str, Config] = {}
        self._table = Table()
        self._rows: list[Config] = []
        self._records: list[Config] = []

    def begin(self) -> None:
        if self.ignores_job:
            raise Unsupported("the job's rounds cannot replace this ServerApp's: set them by run_config=")
        self._close()
        self.round += 1

    def sending(self, action: str) -> None:
        self.before_first_message()
        if action == "train" and not self.has_strategy:
            self.begin()

    def config(self, action: str) -> Config:
        if action not in self._laid_over:
            given = self._configs.get(action) or {}
            self._laid_over[action] = checked(f"{action}_config", given(self.round) if callable(given) else given)
        return self._laid_over[action]

    def replied(self, action: str, node: int, reply: Message) -> None:
        if action not in self._replies:
            return
        site = self.names[node - 1]
        read = None if reply.has_error() else _messages.observed(reply.content, action, self.weight_key, self._loss_key)
        if read:
            self._replies[action][site] = read
        if action == "train":
            self._states[site] = "folded" if read else "dropped"

    def show(self) -> None:
        """Prints the round so far, unless that line has been printed."""
        if not self._quiet:
            _, row = self._so_far()
            line = _core._line({key: value for key, value in row.items() if isinstance(value, (int, float))})
            if line != self._shown:
                print(line, flush=True)
            self._shown = line

    def _so_far(self) -> tuple[Config, Config]:
        """The round's record and its row."""
        at = self.round
        sites: list[Config] = []
        for site, state in sorted(self._states.items()):
            sites.append({"site": site, "state": state})
            if (reply := self._replies["train"].get(site)) and reply.examples:
                loss = {} if reply.loss is None else {"training-loss": reply.loss}
                sites[-1].update(weight=reply.examples, metrics=loss)
        record = {"round": at, "outcome": "committed" if at else "initial", "sites": sites}
        row = _core._row(record, {})
        for action, replies in self._replies.items():
            row.update(self._table.add(at, action, replies, self.aggregated.get(action, {})))
        return record, self._with_central(row)

    def _close(self) -> None:
        self.before_first_message()
        self.show()
        record, row = self._so_far()
        self._records.append(record)
        self._rows.append(row)
        self._replies = {action: {} for action in self._replies}
        self._states, self.aggregated, self._laid_over = {}, {}, {}
        if self._on_round:
            with _core._repeatable(1):  # what it draws must not change what the strategy samples
                guarded("on_round", self.round, functools.partial(self._on_round, dict(row)))

    def _with_central(self, row: Config) -> Config:
        row.update({f"server_{key}": value for key, value in self.central.get(row["round"], {}).items()})
        return row

    def finish(self) -> Any:
        self._close()
        model, arrays = self.model, None
        if model is not None:
            with contextlib.suppress(_core.Error, ValueError, OSError, EOFError):  # it may hold trees, say
                arrays = _arrays.read(model)
        weights = b"".join(array.astype("<f4").tobytes() for array in (arrays or {}).values())
        tensors = [{"name": name, "shape": array.shape} for name, array in (arrays or {}).items()]
        digest = hashlib.sha256(weights).hexdigest() if arrays else None
        fetch = functools.partial(tuple, (weights, tensors)) if arrays else _no_weights
        run = _core.Run(self._records, {}, digest, fetch)
        run.rounds, run.by_site = [self._with_central(row) for row in self._rows], self._table.by_site()
        run.model = model if isinstance(model, ArrayRecord) or not arrays else _arrays.record(arrays)
        return run


def _no_weights() -> None:
    raise _core.Error("this run has no weights: no strategy has returned arrays of numbers. See run.model")
