"""`context.state` of one site in one job, on disk.

Tasks are numbered in the job's order: 2r - 1 trains round r, and 2r evaluates it. A task starts from the state
of the newest task before it, so one that is repeated after a crash or a failed attempt counts once.
"""

from __future__ import annotations

import hashlib
from pathlib import Path

from flwr.app import RecordDict
from flwr.common import serde
from flwr.proto.recorddict_pb2 import RecordDict as StoredRecords

from tributary._files import write_whole

from ._errors import Unsupported

_FORMAT = b"flower-state/1\n"
_KEPT = 3  # both tasks of a round, and the state before them


class States:
    """Files are named TASK-EARLIER.state: EARLIER is the task whose state it began with, or 0."""

    def __init__(self, directory: Path) -> None:
        self._directory = directory

    def _files(self) -> list[tuple[int, int, Path]]:
        names = ((file.stem.split("-"), file) for file in self._directory.glob("*-*.state"))
        return sorted((int(task), int(earlier), file) for (task, earlier), file in names)

    def rewind_to(self, task: int) -> RecordDict:
        """Forgets this task and later ones, and returns the state before it."""
        files = self._files()
        if files and 1 < task <= files[0][0] and files[0][1]:
            raise Unsupported("the job has gone back further than this site keeps context.state: start a new job")
        while files and files[-1][0] >= task:
            files.pop()[2].unlink()
        if not files:
            return RecordDict()
        content = files[-1][2].read_bytes()
        records = content[len(_sealed(b"")) :]
        if content != _sealed(records):
            raise Unsupported(f"this site's context.state is damaged ({files[-1][2].name}): restore it from a backup")
        return serde.recorddict_from_proto(StoredRecords.FromString(records))

    def keep(self, task: int, state: RecordDict) -> None:
        files = self._files()
        if state or files:
            name = f"{task}-{files[-1][0] if files else 0}.state"
            write_whole(self._directory / name, _sealed(serde.recorddict_to_proto(state).SerializeToString()))
            for _, _, file in files[: 1 - _KEPT]:
                file.unlink()


def _sealed(records: bytes) -> bytes:
    return _FORMAT + hashlib.sha256(records).digest() + records
