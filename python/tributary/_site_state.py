"""`task.state` of one site in one job, on disk."""

from __future__ import annotations

import hashlib
import json
import pickle
from pathlib import Path
from typing import Any

from . import _core
from ._files import write_whole

_FORMAT = b"tributary site state 1\n"
_KEPT = 2  # a round's state, and the one from which that round would be repeated


class SiteStates:
    """Files are named ROUND-EARLIER.pickle: EARLIER is the round whose state it began with, or 0."""

    def __init__(self, home: Path, job: dict[str, Any], site: str | None) -> None:
        """`site` names a simulated site."""
        self._fault = _core.Error if site else _core.Refused  # a real site tells the coordinator
        algorithm = job.get("algorithm", {}).get("name")
        if algorithm in ("ditto", "fedbuff"):
            raise self._fault(f"task.state does not go with {algorithm}, under which a round is not one task")
        if site and job["round"].get("over-selection", 1) > 1:
            raise self._fault("task.state does not go with round.over-selection: late sites would keep it by chance")
        study = hashlib.sha256(json.dumps([job["model"], job["seed"]]).encode()).hexdigest()[:16]
        self._directory = home / "site-state" / (site or f"{job['name']}.{study}")

    def _files(self) -> list[tuple[int, int, Path]]:
        names = ((file.stem.split("-"), file) for file in self._directory.glob("*-*.pickle"))
        return sorted((int(round), int(earlier), file) for (round, earlier), file in names)

    def before(self, round: int) -> Any:
        """The state that the newest training before this round has left."""
        files = self._files()
        earlier = [file for at, _, file in files if at < round]
        if not earlier:
            if round > 1 and files and files[0][1]:  # keep: best asks for an old round again, and can do without
                raise _core.Refused(f"this site no longer has its state from before round {round}")
            return {}
        stored = earlier[-1].read_bytes()
        content = stored[len(_sealed(b"")) :]
        if stored != _sealed(content):
            raise self._fault(f"this site's state is damaged ({earlier[-1].name}): restore it, or start a new job")
        return pickle.loads(content)

    def keep(self, round: int, state: object) -> None:
        try:
            content = pickle.dumps(state)
        except Exception as failure:  # noqa: BLE001 - an object may refuse in any way
            raise _core.Error(f"task.state cannot be pickled ({failure}): keep arrays or state dicts in it") from None
        files = self._files()
        while files and files[-1][0] >= round:
            files.pop()[2].unlink()
        write_whole(self._directory / f"{round}-{files[-1][0] if files else 0}.pickle", _sealed(content))
        for _, _, file in files[: 1 - _KEPT]:
            file.unlink()


def _sealed(content: bytes) -> bytes:
    return _FORMAT + hashlib.sha256(content).digest() + content
