"""Finds the program lockstep."""

import os


def find_program() -> str:
    """Returns $LOCKSTEP, or the name to look for on the PATH."""
    return os.environ.get("LOCKSTEP") or "lockstep"
