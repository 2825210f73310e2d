"""Records each archive that a release lacks. An archive is never renewed.

    record.py COMMIT DISTRIBUTION

An archive holds what the release stored in one scene, with jobs and simulations that were killed.
Its answers.tsv has the release's answers about them, and endings.tsv the rounds with which it ended them.
The private keys in it are throw-away ones, and its certificates last ten years.
"""
import os
import shutil
import sys
import tempfile
from contextlib import closing
from pathlib import Path

import scratch
import tables
import tuning
from release import Release

HERE = Path(__file__).resolve().parent
IMPOSSIBLE = "b11c14c-tables.zip"  # the first release has no tables


def main(commit: str, distribution: Path) -> None:
    for scene in (scratch, tuning, tables):
        archive = HERE / f"{commit}-{scene.__name__}.zip"
        if not archive.exists() and archive.name != IMPOSSIBLE:
            directory = Path(tempfile.mkdtemp(prefix="archive-"))
            print(f"Recording {archive.name}. After a failure, the logs stay in {directory}.", flush=True)
            (directory / "work").mkdir()
            os.chdir(directory / "work")
            with closing(Release(commit, distribution, directory)) as release:
                scene.record(release)
                release.pack(archive)
            os.chdir(HERE)
            shutil.rmtree(directory)


if __name__ == "__main__":
    main(sys.argv[1], Path(sys.argv[2]).resolve())
