"""Flower's Grid over simulated sites: each message goes to the ClientApp in a worker, and the reply comes back."""

from __future__ import annotations

import contextlib
import functools
import os
import pickle
import queue
import socket
import threading
import time
import traceback
from collections import Counter
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from multiprocessing.connection import Connection
from pathlib import Path
from typing import Any, Protocol

from flwr.app import ConfigRecord, Context, Error, Message, RecordDict
from flwr.common.constant import ErrorCode
from flwr.serverapp import Grid
from flwr.supercore.run import Run

from tributary import _core
from tributary._workers import Workers

from . import _leftovers
from ._client import ClientCode
from ._pipes import id_of, task_seed
from ._settings import Config

_QUIET_SECONDS = 10
_EXIT_SECONDS = 2


@dataclass(frozen=True)
class Sites:
    """All that a worker needs. Node ids count from 1."""

    code: ClientCode
    nodes: list[Config]
    run_config: Config
    run_id: int
    states: Path

    def answer(self, question: bytes) -> bytes:
        """Gives the reply, or the text of a failure. Pickles keep both sides from sharing records."""
        message, seed, config = pickle.loads(question)
        node, records = message.metadata.dst_node_id, message.content.config_records
        if config:
            key = next((key for key in records if key.endswith("config")), next(iter(records), "config"))
            message.content[key] = ConfigRecord({**records.get(key, {}), **config})
        file = self.states / f"{node}.state"
        state = pickle.loads(file.read_bytes()) if file.exists() else RecordDict()
        context = Context(self.run_id, node, dict(self.nodes[node - 1]), state, dict(self.run_config))
        try:
            with self.code.generators.call(seed), _leftovers.client_call():
                reply = self.code.app(message, context)
            if not isinstance(reply, Message):
                raise _core.Error(f"the app returned a {type(reply).__name__}, but must return a Message")
            if context.state or file.exists():
                file.write_bytes(pickle.dumps(context.state))
            return pickle.dumps(reply)
        except (Exception, SystemExit):  # noqa: BLE001 - told with its traceback
            return pickle.dumps(traceback.format_exc().rstrip())

    def serve(self, descriptors: list[int], index: int, goes_on: Callable[[], bool]) -> None:
        for other in descriptors[:index] + descriptors[index + 1 :]:  # or the caller would wait for a dead worker
            os.close(other)
        with Connection(descriptors[index]) as caller, contextlib.suppress(EOFError, ConnectionError):
            while goes_on():
                if caller.poll(0.05):
                    caller.send_bytes(self.answer(caller.recv_bytes()))


class Watcher(Protocol):
    round: int
    names: list[str]

    def sending(self, action: str) -> None:
        """Hears of messages before they go."""

    def config(self, action: str) -> Config:
        """What the caller lays over the strategy's config."""

    def replied(self, action: str, node: int, reply: Message) -> None:
        """Hears a reply before the strategy, which may empty it."""


@dataclass(frozen=True)
class Options:
    """`workers` is 0 for the caller's own process."""

    workers: int
    threads: int
    seed: int
    dropout: float
    quiet: bool


class SimulatedGrid(Grid):
    """Starts its workers with the first message. A legacy server calls it from many threads."""

    def __init__(self, sites: Sites, options: Options, watcher: Watcher, scratch: Path) -> None:
        self._sites, self._options, self._watcher, self._scratch = sites, options, watcher, scratch
        self._run = Run.create_empty(sites.run_id)
        self._lock, self._node_locks = threading.RLock(), [threading.Lock() for _ in sites.nodes]
        self._workers: Workers | None = None
        self._idle: queue.SimpleQueue[Connection] = queue.SimpleQueue()
        self._undo = contextlib.ExitStack()
        self._sent: Counter[tuple[int, str, int]] = Counter()
        self._replies: dict[str, Message] = {}
        self._answered, self._told, self._spoke = 0, 0, time.monotonic()
        self.used, self.is_parallel = False, options.workers > 1
        self.failure: BaseException | None = None  # once there is one, no message is delivered

    def set_run(self, run: Any) -> None:
        self._run = run

    @property
    def run(self) -> Any:
        return self._run

    def get_node_ids(self) -> list[int]:
        return list(range(1, len(self._sites.nodes) + 1))

    def create_message(
        self, content: RecordDict, message_type: str, dst_node_id: int, group_id: str, ttl: float | None = None
    ) -> Message:
        return Message(content, dst_node_id, message_type, ttl=ttl, group_id=group_id)

    def push_messages(self, messages: Iterable[Message]) -> list[str]:
        replies = {reply.metadata.reply_to_message_id: reply for reply in self.send_and_receive(messages)}
        self._replies.update(replies)
        return list(replies)

    def pull_messages(self, message_ids: Iterable[str]) -> list[Message]:
        return [self._replies.pop(each) for each in list(message_ids) if each in self._replies]

    def send_and_receive(self, messages: Iterable[Message], *, timeout: float | None = None) -> list[Message]:
        """No site is late, so the result does not depend on the machine."""
        batch = list(messages)
        with self._lock:
            for action in dict.fromkeys(map(_action, batch)):
                self._watcher.sending(action)
            if batch and not self.used:
                self.used = True
                self._start()
            questions = [self._question(message) for message in batch]
        if not self._workers or len(batch) < 2:
            return [question() for question in questions]
        by_node: dict[int, list[int]] = {}
        for place, message in enumerate(batch):
            by_node.setdefault(message.metadata.dst_node_id, []).append(place)

        def in_order(places: list[int]) -> dict[int, Message]:
            return {place: questions[place]() for place in places}

        with ThreadPoolExecutor(self._options.workers) as pool, self.failing():
            replies = {place: reply for part in pool.map(in_order, by_node.values()) for place, reply in part.items()}
        return [replies[place] for place in range(len(batch))]

    @contextlib.contextmanager
    def failing(self) -> Any:
        """Stops the other threads after a failure or Ctrl-C, and raises the first one."""
        try:
            yield
        except BaseException as failure:  # noqa: BLE001 - raised below
            self.failure = self.failure or failure
        if self.failure:
            raise self.failure

    def _start(self) -> None:
        if not (count := self._options.workers):
            return
        ours, theirs = zip(*(socket.socketpair() for _ in range(count)))
        for end in theirs:
            self._undo.enter_context(end)
        for end in ours:
            self._idle.put(self._undo.enter_context(Connection(end.detach())))
        descriptors = [end.fileno() for end in theirs]
        task = functools.partial(self._sites.serve, descriptors)
        workers = Workers(self._scratch, count, self._options.threads, task, descriptors)
        self._undo.callback(lambda: workers.end(finished=not self.failure))
        self._workers = workers if workers.await_start() else None
        for end in theirs:
            end.close()

    def close(self) -> None:
        self._undo.close()

    def _question(self, message: Message) -> Callable[[], Message]:
        node, action, at = message.metadata.dst_node_id, _action(message), self._watcher.round
        if node not in range(1, len(self._sites.nodes) + 1):
            raise _core.Error(f"a message goes to node {node}, which is none of grid.get_node_ids()")
        repeats = self._sent[node, action, at]
        self._sent[node, action, at] += 1
        vars(message.metadata)["_message_id"] = f"{at}-{node}-{action}-{repeats}"
        seed, config = task_seed(self._options.seed, node, action, at) + repeats, self._watcher.config(action)

        def ask() -> Message:
            with self.failing():
                if action == "train" and id_of(f"drop {seed}") < self._options.dropout * 2**56:
                    reply = Message(Error(ErrorCode.NODE_UNAVAILABLE, "the site dropped out"), reply_to=message)
                elif message.metadata.message_type == "evaluate" and not self._sites.code.evaluates:
                    reply = Message(Error(ErrorCode.UNKNOWN, "the app has no @app.evaluate()"), reply_to=message)
                else:
                    reply = self._delivered(pickle.dumps((message, seed, config)), node)
                with self._lock:
                    self._answered += 1
                    self._watcher.replied(action, node, reply)
            return reply

        return ask

    def _delivered(self, question: bytes, node: int) -> Message:
        with self._node_locks[node - 1]:
            if self._workers:
                answer = self._from_worker(self._workers, question)
            else:
                with self._lock, self.failing(), _core._repeatable(self._options.threads):
                    if self.failure:
                        raise self.failure
                    answer = self._sites.answer(question)
        reply = pickle.loads(answer)
        if not isinstance(reply, Message):
            site, at = self._watcher.names[node - 1], self._watcher.round
            raise _core.TrainerError(f"site {site} failed in round {at}:\n{reply}", site, at)
        return reply

    def _from_worker(self, workers: Workers, question: bytes) -> bytes:
        worker = self._idle.get()
        try:
            with self.failing(), contextlib.suppress(EOFError, ConnectionError):
                if self.failure:
                    raise self.failure
                worker.send_bytes(question)
                while not self.failure and not self._ended(workers):
                    if worker.poll(0.05):
                        return worker.recv_bytes()
            deadline = time.monotonic() + _EXIT_SECONDS  # its socket closes before its exit code is known
            while not self._ended(workers) and time.monotonic() < deadline:
                time.sleep(0.01)
            with self._lock, self.failing():
                codes = [*workers.exit_codes(), "unknown"]
                return pickle.dumps(f"its worker died (exit code {codes[0]}). Try workers=1")
        finally:
            self._idle.put(worker)

    def _ended(self, workers: Workers) -> bool:
        """Also passes on what the workers have written, and reports progress."""
        with self._lock:
            has_news = self._answered > self._told
            if has_news and not self._options.quiet and time.monotonic() - self._spoke > _QUIET_SECONDS:
                self._told, self._spoke = self._answered, time.monotonic()
                print(f"running round {self._watcher.round}, {self._answered} tasks done in all", flush=True)
            return bool(workers.exit_codes())


def _action(message: Message) -> str:
    return message.metadata.message_type.partition(".")[0]
