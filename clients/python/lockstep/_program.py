"""Finds the program lockstep."""

import os
import shutil
from importlib import metadata
from pathlib import Path

_NAME = "lockstep.exe" if os.name == "nt" else "lockstep"


def find_program() -> str:
    """Returns $LOCKSTEP, or the binary that was installed with this package, or the one on the PATH."""
    program = os.environ.get("LOCKSTEP") or _packaged() or shutil.which("lockstep")
    if not program:
        from .cluster import Error  # that module imports this one

        raise Error(
            "cannot run lockstep: it is not on the PATH, and pip built this package without Go, so without "
            "the binary; install the wheel of a release, install Go 1.27 and then this package again with "
            "pip install --force-reinstall --no-cache-dir, or set $LOCKSTEP to the path of a lockstep binary"
        )
    return program


def _packaged() -> str | None:
    """Returns the wheel's command, which is not on the PATH unless its environment is activated."""
    site = Path(__file__).parent.parent
    for package in metadata.distributions(name="lockstep-kafka", path=[str(site)]):
        recorded = [Path(str(file.locate())) for file in package.files or [] if file.name == _NAME]
        for path in [site / "bin" / _NAME, *recorded]:  # pip install --target records a wrong path
            if path.is_file():
                return str(path.resolve())
    return None
