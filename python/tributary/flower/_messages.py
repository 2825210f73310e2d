"""Asks a ClientApp by the messages that Flower's FedAvg sends, and reads its replies."""

from __future__ import annotations

import time
from dataclasses import dataclass
from typing import Any

from flwr import common
from flwr.app import ConfigRecord, Context, Message, Metadata, RecordDict
from flwr.common.constant import SUPERLINK_NODE_ID
from flwr.compat.common import recorddict_compat as legacy

from tributary import _core

from . import _arrays, _leftovers
from ._arrays import Arrays
from ._client import ClientCode
from ._errors import ErrorReply, Unsupported
from ._settings import Config, Settings

_TTL_SECONDS = 30 * 86400.0  # no round may take longer
_LOSS_KEYS = {
    "train": ("train_loss", "train-loss", "loss"),
    "evaluate": ("eval_loss", "eval-loss", "loss", "val_loss", "test_loss"),
}


@dataclass(frozen=True)
class Reply:
    arrays: Arrays
    examples: int
    loss: float | None
    metrics: Config
    metrics_key: str = "metrics"


def initial_parameters(code: ClientCode, context: Context) -> Arrays:
    if code.uses_messages:
        raise _core.Error(
            "with the Message API the first model comes from the server's side: give initial_parameters=, server=,"
            " or the app's directory"
        )
    question = legacy.getparametersins_to_recorddict(common.GetParametersIns({}))
    result = legacy.recorddict_to_getparametersres(_send(code, context, "get_parameters", 0, question), False)
    if result.status.code != common.Code.OK:
        raise Unsupported(f"get_parameters answered {result.status.code.name}: give initial_parameters=")
    return _arrays.read(result.parameters)


def ask(
    code: ClientCode,
    context: Context,
    settings: Settings,
    action: str,
    server_round: int,
    arrays: Arrays,
    config: Config,
) -> Reply | None:
    """Has the app train or evaluate. None if it has no evaluation."""
    if code.uses_messages:
        question = RecordDict()
        question[settings.arrays_key] = _arrays.record(arrays)
        question[settings.config_key] = ConfigRecord({**config, "server-round": server_round})
        return _reply(_send(code, context, action, server_round, question), settings, action)
    parameters = common.ndarrays_to_parameters(list(arrays.values()))
    if action == "train":
        question = legacy.fitins_to_recorddict(common.FitIns(parameters, config), False)
        return _fit_reply(_send(code, context, action, server_round, question), list(arrays))
    question = legacy.evaluateins_to_recorddict(common.EvaluateIns(parameters, config), False)
    return _evaluate_reply(_send(code, context, action, server_round, question))


def _send(code: ClientCode, context: Context, action: str, server_round: int, content: RecordDict) -> RecordDict:
    metadata = Metadata(
        run_id=context.run_id,
        message_id=f"{action}-{server_round}",
        src_node_id=SUPERLINK_NODE_ID,
        dst_node_id=context.node_id,
        reply_to_message_id="",
        group_id=str(server_round),
        created_at=time.time(),
        ttl=_TTL_SECONDS,
        message_type=action,
    )
    # The constructor's other forms need the identity of a running Flower server.
    with _leftovers.client_call():
        reply = code.app(Message(content=content, metadata=metadata), context)  # type: ignore[call-overload]
    if not isinstance(reply, Message):
        raise Unsupported(f"{action} returned a {type(reply).__name__}, but must return a Message")
    if reply.has_error():
        raise ErrorReply(f"{action} replied with error {reply.error.code}: {reply.error.reason}")
    return reply.content


def _reply(content: RecordDict, settings: Settings, action: str) -> Reply:
    counting = [key for key, record in content.metric_records.items() if settings.weight_key in record][:1]
    if not counting:
        raise Unsupported(f"the reply to {action} has no MetricRecord with {settings.weight_key!r}, its weight")
    model = sorted(content.array_records, key=lambda key: key != settings.arrays_key)[:1] if action == "train" else []
    if action == "train" and not model:
        raise Unsupported("the reply to train has no ArrayRecord")
    _require_only(content, counting + (model if action == "train" else list(content.array_records)))
    metrics: Config = dict(content.metric_records[counting[0]])
    examples = _whole(settings.weight_key, metrics.pop(settings.weight_key))
    loss = _loss(metrics, action)
    if action == "evaluate" and settings.loss_key:
        loss = metrics.get(settings.loss_key)
        if not isinstance(loss, (int, float)):
            raise Unsupported(f"loss_key is {settings.loss_key!r}, but the reply to evaluate has no such number")
    return Reply(_arrays.read(content[model[0]]) if model else {}, examples, loss, metrics, counting[0])


def _fit_reply(content: RecordDict, keys: list[str]) -> Reply:
    _require_only(content, [f"fitres.{part}" for part in ("parameters", "num_examples", "metrics", "status")])
    result = legacy.recorddict_to_fitres(content, True)
    _require_ok("fit", result.status)
    arrays = _arrays.read(result.parameters).values()
    if len(arrays) != len(keys):
        raise Unsupported(f"fit got {len(keys)} arrays but returned {len(arrays)}: their number cannot change")
    metrics = dict(result.metrics)
    return Reply(dict(zip(keys, arrays)), _whole("num_examples", result.num_examples), _loss(metrics, "train"), metrics)


def _evaluate_reply(content: RecordDict) -> Reply | None:
    _require_only(content, [f"evaluateres.{part}" for part in ("loss", "num_examples", "metrics", "status")])
    result = legacy.recorddict_to_evaluateres(content)
    if result.status.code == common.Code.EVALUATE_NOT_IMPLEMENTED:
        return None
    _require_ok("evaluate", result.status)
    return Reply({}, _whole("num_examples", result.num_examples), result.loss, dict(result.metrics))


def observed(content: RecordDict, action: str, weight_key: str, loss_key: str | None) -> Reply | None:
    """The metrics of any reply that a strategy gets, with 0 examples if it states none. None for a failure."""
    prefix = "fitres" if action == "train" else "evaluateres"
    records: Any = content
    if f"{prefix}.status" in records:
        if records[f"{prefix}.status"]["code"] != common.Code.OK.value:
            return None
        metrics = {key: value for key, value in records[f"{prefix}.metrics"].items() if not isinstance(value, bytes)}
        loss = _loss(metrics, action) if action == "train" else records["evaluateres.loss"]["loss"]
        return Reply({}, records[f"{prefix}.num_examples"]["num_examples"], loss, metrics)
    metrics = {key: value for record in content.metric_records.values() for key, value in record.items()}
    examples = metrics.pop(weight_key) if isinstance(metrics.get(weight_key), (int, float)) else 0
    loss = metrics.get(loss_key) if loss_key and action == "evaluate" else _loss(metrics, action)
    return Reply({}, examples, loss, metrics)


def _require_only(content: RecordDict, keys: list[str]) -> None:
    if extra := [f"{type(record).__name__} {key!r}" for key, record in content.items() if key not in keys and record]:
        raise Unsupported(f"the coordinator's FedAvg takes no extra records in a reply: {', '.join(extra)}")


def _require_ok(method: str, status: common.Status) -> None:
    if status.code != common.Code.OK:
        raise Unsupported(f"the client's {method} answered {status.code.name}")


def _whole(key: str, count: Any) -> int:
    if not isinstance(count, (int, float)) or count < 0 or count % 1:
        raise Unsupported(f"{key} is {count!r:.30}, but must be a whole number of examples")
    return int(count)


def _loss(metrics: Config, action: str) -> float | None:
    """Flower gives the loss no fixed key: a usual one, or else the only one that speaks of a loss."""
    losses = {key: value for key, value in metrics.items() if "loss" in key.lower() and isinstance(value, (int, float))}
    keys = [key for key in _LOSS_KEYS[action] if key in losses][:1] or list(losses)
    return float(losses[keys[0]]) if len(keys) == 1 else None
