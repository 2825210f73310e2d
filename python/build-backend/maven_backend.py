"""What pip calls to build the package (PEP 517 and 660): Maven builds, and Wheel.java packs."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

_ROOT = Path(__file__).resolve().parents[2]
_TARGET = _ROOT / "cli/target"
_OLDEST_JAVA = 17


def prepare_metadata_for_build_wheel(metadata_directory: str, config_settings: object = None) -> str:
    return _pack(_java(), "metadata", metadata_directory)


prepare_metadata_for_build_editable = prepare_metadata_for_build_wheel


def build_wheel(wheel_directory: str, config_settings: object = None, metadata_directory: object = None) -> str:
    java = _java()
    _build()
    return _pack(java, "full", wheel_directory, str(_TARGET / "tributary"))


def build_editable(wheel_directory: str, config_settings: object = None, metadata_directory: object = None) -> str:
    java = _java()
    _build()
    return _pack(java, "editable", wheel_directory)


def build_sdist(sdist_directory: str, config_settings: object = None) -> str:
    """Packs only what git tracks: keys and data may lie in a checkout too."""
    if not (_ROOT / ".git").exists() or not shutil.which("git"):
        sys.exit(f"tributary: an sdist holds the files that git tracks: it needs git, and {_ROOT} to be a clone")
    tracked = os.fsdecode(subprocess.check_output(["git", "ls-files", "-z"], cwd=_ROOT)).split("\0")
    Path(sdist_directory).mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=sdist_directory) as scratch:
        info = Path(scratch, prepare_metadata_for_build_wheel(scratch))
        sdist = Path(scratch, f"{info.stem}.tar.gz")
        with tarfile.open(sdist, "w:gz", dereference=True) as tar:
            tar.add(info / "METADATA", f"{info.stem}/PKG-INFO")
            for name in tracked:
                if (_ROOT / name).is_file():
                    tar.add(_ROOT / name, f"{info.stem}/{name}")
        return sdist.replace(Path(sdist_directory, sdist.name)).name


def _java() -> str:
    """The java of the JDK that Maven will take."""
    home = os.environ.get("JAVA_HOME")
    java, javac = (shutil.which(tool, path=os.path.join(home, "bin") if home else None) for tool in ("java", "javac"))
    problem = f"JAVA_HOME is {home}, which has no JDK" if home else "there is no JDK on the PATH"
    if java and javac:
        said = subprocess.run([javac, "-version"], capture_output=True, text=True, errors="replace", check=False)
        if version := re.search(r"javac ((\d+)\S*)", said.stdout + said.stderr):
            if int(version[2]) >= _OLDEST_JAVA:
                return java
            problem = f"{javac} is of Java {version[1]}"
    sys.exit(
        f"tributary: building from source needs a Java Development Kit, JDK {_OLDEST_JAVA} or later, but {problem}."
        " Install one (apt install default-jdk-headless, or conda install -c conda-forge openjdk), or set JAVA_HOME"
    )


def _build() -> None:
    if os.name == "nt":
        maven = shutil.which("mvn") or str(_ROOT / "mvnw.cmd")
        command = [maven, "-B", "-Dmaven.test.skip=true", "-Dwheel.skip=true", "package"]
    else:
        # Without this jar the launcher always builds: it does not watch all that a wheel holds.
        for jar in _TARGET.glob("tributary-cli-*.jar"):
            jar.unlink()
        command = ["sh", str(_ROOT / "tributary"), "--version"]
    if subprocess.call(command, cwd=_ROOT, stdin=subprocess.DEVNULL):
        sys.exit("tributary: Maven could not build the program; the reason is above")


def _pack(java: str, kind: str, *places: str) -> str:
    command = [java, str(_ROOT / "cli/src/main/assembly/Wheel.java"), kind, str(_ROOT), *places]
    done = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode:
        sys.exit("tributary: the package could not be packed; the reason is above")
    return done.stdout.splitlines()[-1]
