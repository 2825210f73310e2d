"""`tributary` and `python -m tributary`: this process becomes the program."""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import sys
from pathlib import Path
from typing import NoReturn

from . import _core

# What is called tributary may lead back here, also through a wrapper such as pyenv's.
# So each attempt is noted in this variable, which the real launcher clears.
_TRIED = "TRIBUTARY_TRIED"


def main() -> NoReturn:
    environment: dict[str, str] = _core._environment("torch")
    tried = environment.get(_TRIED, "").splitlines()
    launcher = _launcher(tried)
    environment[_TRIED] = "\n".join([*tried, launcher])
    if Path(sys.argv[0]).stem == "tributary":  # for the commands that the program suggests
        on_path = shutil.which("tributary") == sys.argv[0]
        environment.setdefault("TRIBUTARY_COMMAND", "tributary" if on_path else sys.argv[0])
    try:
        _become([launcher, *sys.argv[1:]], environment)
    except OSError as error:
        sys.exit(
            f"tributary: {launcher} cannot be started ({error.strerror}):"
            " it must be executable, on a file system that is not mounted noexec"
        )


def _launcher(tried: list[str]) -> str:
    carried, *beside = _core._launchers()
    if carried.is_file():
        return str(carried)
    stated = os.environ.get("TRIBUTARY")
    if stated and not shutil.which(stated):
        sys.exit(f"tributary: TRIBUTARY is {stated}, which is no program: name an archive's bin/tributary, or unset it")
    on_path = [Path(directory, carried.name).absolute() for directory in os.get_exec_path() if directory]
    for candidate in filter(None, [stated, *beside, *on_path]):
        if (found := shutil.which(str(candidate))) and found not in tried:
            return found
    sys.exit(
        "tributary: this Python package came without the program, and finds none where it was installed from."
        " Put the bin/ of an unpacked archive on the PATH. Or install the wheel that carries the program:"
        " pip install --force-reinstall tributary-VERSION-py3-none-PLATFORM.whl. A release has it, and"
        " `mvn -DskipTests package` writes it into cli/target"
    )


def _become(words: list[str], environment: dict[str, str]) -> NoReturn:
    if sys.platform == "win32":  # it has no exec, and its console sends Ctrl-C to the program too
        signal.signal(signal.SIGINT, lambda *_: None)
        sys.exit(subprocess.call(words, env=environment))
    for ignored_by_python in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(ignored_by_python, signal.SIG_DFL)
    os.execve(words[0], words, environment)


if __name__ == "__main__":
    main()
