"""A Flower app's end of the trainer protocol, at a deployed site or at simulated ones."""

from __future__ import annotations

import copy
import hashlib
import json
import math
import sys
import uuid
from collections.abc import Callable
from pathlib import Path
from typing import Any

import numpy as np
from flwr.app import Context

from tributary import _core
from tributary._files import write_whole

from . import _arrays, _job, _messages
from ._arrays import Arrays
from ._client import ClientCode
from ._errors import ErrorReply, Unsupported
from ._messages import Reply
from ._results import Journal, columns
from ._settings import Config, Settings, checked
from ._state import States

Answer = tuple[str, Config]


def id_of(text: str) -> int:
    """A number such as Flower gives to runs and nodes."""
    return int.from_bytes(hashlib.sha256(text.encode()).digest()[:7], "big")


def task_seed(seed: int, node: int, action: str, server_round: int) -> int:
    """Of a simulated site, whose node id is its partition's plus 1."""
    return id_of(f"{seed} {node} {action} {server_round}")


def _task_number(action: str, server_round: int) -> int:
    return 2 * server_round - (action == "train")


class _AppPipes(_core._Pipes):
    code: ClientCode
    states: States
    run_id: int
    node_id: int
    node_config: Config

    def plan(self, body: Config) -> Answer:
        self.job, self.tensors = body["job"], body["tensors"]
        self.settings = Settings.of(self.job)
        _job.require_runnable(self.job)
        return "planned", {"examples": 1, "steps": 1, "held-out": 1, "opaque": True}

    def config(self, kind: str, server_round: int) -> Config:
        return copy.deepcopy(self.settings.config(kind, server_round))

    def evaluates(self, server_round: int) -> bool:
        """In Flower no client evaluates before round 1, and apps rely on it."""
        return server_round > 0 and self.settings.evaluate is not None and self.code.evaluates

    def ask(self, action: str, server_round: int, tensors: Arrays) -> Reply | None:
        task = _task_number(action, server_round)
        state = self.states.rewind_to(task)
        if action == "evaluate" and not self.evaluates(server_round):
            return None
        run_config, config = self.config("run", server_round), self.config(action, server_round)
        context = Context(self.run_id, self.node_id, dict(self.node_config), state, run_config)
        arrays = _arrays.from_tensors(self.settings.slots, tensors)
        reply = _messages.ask(self.code, context, self.settings, action, server_round, arrays, config)
        self.states.keep(task, context.state)
        return reply

    def train(self, order: Config) -> Answer:
        old, bounds = self.parameters(), self.job["update"]  # type: ignore[no-untyped-call]
        reply = self.ask("train", order["round"], old)
        if not reply or not reply.examples:
            raise _core.Refused(
                "the app trained on 0 examples"
                + ("" if self.site else ": lower round.quorum to go on without this site")
            )
        if reply.examples > bounds["max-weight"]:
            raise Unsupported(
                f"the app trained on more examples than update.max-weight {bounds['max-weight']}: raise it"
            )
        new = _arrays.to_tensors(self.settings.slots, reply.arrays)
        with open(self.files["update"], "r+b") as update:
            for tensor in self.tensors:
                name = tensor["name"]
                if not tensor["trainable"]:
                    raise Unsupported(f"tensor {name} is not trainable, which the app cannot know")
                change = np.subtract(new[name], old[name], dtype=float)
                is_bounded = "clipping-norm" not in bounds and "personal" not in self.job["model"]
                if is_bounded and np.abs(change).max() > bounds["max-abs"]:
                    raise Unsupported(
                        f"array {name} moved by more than update.max-abs {bounds['max-abs']}: raise it, and lower"
                        " update.max-weight to the largest site's examples"
                    )
                update.write(change.astype("<f4").tobytes())
        metrics = {"training-loss": reply.loss} if reply.loss is not None and math.isfinite(reply.loss) else {}
        return "trained", {"examples": reply.examples, "metrics": metrics}

    def evaluate(self, order: Config) -> Answer:
        reply = self.ask("evaluate", order["round"], self.parameters())  # type: ignore[no-untyped-call]
        if not reply or not reply.examples:
            raise _core.Refused(f"the Flower app does not evaluate round {order['round']}")
        if reply.loss is None:
            raise _core.Refused("no one metric of the app's evaluation is named as a loss: name it by loss_key=")
        if not 0 <= reply.loss * reply.examples < math.inf:
            raise _core.Refused("the app's loss is negative or not finite")
        return "evaluated", {"loss-total": reply.loss * reply.examples, "examples": reply.examples}


class SitePipes(_AppPipes):
    """A deployed site. Its seeds are secret: the coordinator knows the job's, and could subtract an app's noise."""

    def __init__(self, code: ClientCode, node_config: Config, defaults: Config, fixed: Config) -> None:
        incoming, outgoing = _core._standard_streams()
        super().__init__(incoming, outgoing, None, None)  # type: ignore[no-untyped-call]
        self.code, self.node_config, self.defaults, self.fixed = code, node_config, defaults, fixed

    def config(self, kind: str, server_round: int) -> Config:
        """What the site has stated itself is added to the job's, and no job can change it."""
        sent, own = super().config(kind, server_round), self.fixed[kind]
        own = checked(f"{kind}_config", own(server_round) if callable(own) else own)
        if other := [key for key, value in own.items() if sent.get(key, value) != value]:
            raise Unsupported(f"the job's {kind}_config differs from this site's in {', '.join(other)}")
        return {**(self.defaults if kind == "run" else {}), **sent, **own}

    def plan(self, body: Config) -> Answer:
        own, job = Path(self.files["parameters"]).parent, body["job"]
        self.run_id, self.node_id = id_of(job["name"]), _node_id(own / "flower" / "node-id")
        self.states = States(own / "flower" / f"{job['name']}.{id_of(json.dumps(job['model']) + str(job['seed'])):x}")
        return _refusing(super().plan, body)

    def ask(self, action: str, server_round: int, tensors: Arrays) -> Reply | None:
        reply = super().ask(action, server_round, tensors)
        sys.stdout.flush()
        if reply and reply.metrics:
            print(f"{action} of round {server_round}, only the loss is sent: {reply.metrics}", file=sys.stderr)
        return reply

    def seed(self, action: str, order: Config) -> None:
        """The job's seed is used only if the site asks for it, since it would make the noise public."""
        if "secret" in order:
            _core._seed_task(order, None)
        elif order.get("public-seed"):
            node = int(self.node_config.get("partition-id", 0)) + 1
            _core._seed(task_seed(self.job["seed"], node, action, order["round"]))

    def train(self, order: Config) -> Answer:
        self.seed("train", order)
        return _refusing(super().train, order)

    def evaluate(self, order: Config) -> Answer:
        self.seed("evaluate", order)
        return _refusing(super().evaluate, order)


def _node_id(file: Path) -> int:
    if not file.exists():
        write_whole(file, uuid.uuid4().bytes)
    return id_of(file.read_bytes().hex())


def _refusing(step: Callable[[Config], Answer], body: Config) -> Answer:
    try:
        return step(body)
    except Unsupported as failure:
        print(failure, file=sys.stderr)  # the coordinator gets only its beginning
        raise _core.Refused(str(failure)) from None


class SimulatedPipes(_AppPipes):
    """One worker stands for many sites. A site's share of the data is its place among `nodes`."""

    def __init__(self, code: ClientCode, nodes: list[Config], journal: Journal, run_id: int, *ends: Any) -> None:
        super().__init__(*ends)  # type: ignore[no-untyped-call]
        self.code, self.nodes, self.journal, self.run_id = code, nodes, journal, run_id

    def plan(self, body: Config) -> Answer:
        self.site = body["site"]["name"]
        place, _ = self.shares(body["job"], body["site"])
        self.node_id, self.node_config = place + 1, self.nodes[place]
        self.states = States(self.journal.directory / "state" / str(place))
        return super().plan(body)

    def config(self, kind: str, server_round: int) -> Config:
        if kind == "run" or not self.settings.live:
            return super().config(kind, server_round)
        return dict(self.journal.orders(server_round)[kind])

    def evaluates(self, server_round: int) -> bool:
        if not super().evaluates(server_round):
            return False
        return not self.settings.live or self.node_id in self.journal.orders(server_round)["evaluators"]

    def ask(self, action: str, server_round: int, tensors: Arrays) -> Reply | None:
        with self.code.generators.call(task_seed(self.job["seed"], self.node_id, action, server_round)):
            try:
                reply = super().ask(action, server_round, tensors)
            except ErrorReply as failure:  # Flower's FedAvg goes on without this site
                raise Unsupported(str(failure)) from None
        if reply:
            self.journal.note_reply(action, server_round, str(self.site), reply)
            numbers = {key: value for key, value in columns(action, reply).items() if isinstance(value, (int, float))}
            self.heard(self.site, server_round, numbers if action == "evaluate" else None)
        return reply
