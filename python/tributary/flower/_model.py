"""An app's first model, as `simulate` and a coordinator take it."""

from __future__ import annotations

import base64
import hashlib
from collections.abc import Callable
from typing import Any

from tributary import _core

from . import _arrays
from ._settings import Config, Settings

_PIECE_BYTES = 512 << 10  # in Base64 still below the limit of a request


class FirstModel(_core._Model):
    """A dict of arrays without a trainer's three methods: `pipes` does the tasks."""

    pipes: Callable[..., _core._Pipes]
    follower: object = None

    def __init__(self, settings: Settings, arrays: _arrays.Arrays) -> None:
        self.settings = settings
        self.first = {name: array.astype("<f4") for name, array in _arrays.to_tensors(settings.slots, arrays).items()}
        self.shapes = {name: array.shape for name, array in self.first.items()}
        self.buffers = _arrays.buffers(settings.slots)
        self.frozen = set()
        self.trainer = self.torch = None

    def __getstate__(self) -> Config:
        """A worker needs nothing of the server's side."""
        return {**vars(self), "follower": None}

    def layout(self, program: str, job: Any = None) -> Config:
        return {**super().layout(program, job), "settings": self.settings.text()}  # type: ignore[no-untyped-call]

    def submit(self, federation: _core.Federation, job: Config, program: str) -> str:
        """Uploads the weights, or what the coordinator still lacks of them, and submits the job."""
        weights = b"".join(array.tobytes() for array in self.first.values())
        digest = hashlib.sha256(weights).hexdigest()
        text = _core._job_text(job, {"external": self.layout(program, job), "initial-weights": digest})
        try:
            sent = federation._ask("POST", "weights", body=text)["bytes"]
        except _core.Error as failure:
            if str(failure).endswith("(status 404)"):
                raise _core.Error(f"{federation.url} is too old for Flower apps: upgrade Tributary there") from None
            raise
        while sent < len(weights):
            piece = base64.b64encode(weights[sent : sent + _PIECE_BYTES]).decode()
            sent = federation._ask("POST", "weights", digest, "bytes", sent, body=piece)["bytes"]
        federation._ask("POST", "weights", body=text)
        return federation._submit_text(text)
