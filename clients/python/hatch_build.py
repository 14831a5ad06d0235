"""The build hook that puts the lockstep binary into the wheel, as a command.

A release passes a binary in $LOCKSTEP_WHEEL_BINARY, and its platform in $LOCKSTEP_WHEEL_TAG. An
installation from a path or a git URL compiles the binary if Go is installed, unless $LOCKSTEP names
one. Otherwise the wheel has no binary, and lockstep.Cluster reports that if it finds no other.
"""

import os
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface


class BinaryHook(BuildHookInterface):
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        self.scratch = tempfile.TemporaryDirectory()
        repository = Path(self.root).resolve().parent.parent
        if os.environ.get("LOCKSTEP_WHEEL_BINARY"):
            binary = Path(os.environ["LOCKSTEP_WHEEL_BINARY"])
            platform = os.environ["LOCKSTEP_WHEEL_TAG"]
        elif not os.environ.get("LOCKSTEP") and shutil.which("go") and (repository / "cmd/lockstep").is_dir():
            binary = compile_lockstep(repository, Path(self.scratch.name))
            platform = self.build_config.builder.get_best_matching_tag().rpartition("-")[2]
        else:
            return
        build_data["tag"] = f"py3-none-{platform}"  # the binary does not depend on Python's version
        build_data["pure_python"] = False
        build_data["shared_scripts"][str(binary)] = binary.name

    def finalize(self, *_: object) -> None:
        self.scratch.cleanup()


def compile_lockstep(repository: Path, directory: Path) -> Path:
    command = ["go", "build", "-trimpath", "-ldflags=-s -w", "-o", f"{directory}{os.sep}", "./cmd/lockstep"]
    if subprocess.run(command, cwd=repository, env={**os.environ, "CGO_ENABLED": "0"}).returncode != 0:
        raise SystemExit(
            "go build ./cmd/lockstep failed, see above: install the wheel of a release instead, "
            "or set $LOCKSTEP to the path of a lockstep binary"
        )
    return next(directory.iterdir())
