"""Tells a cluster that its test has failed, which a pytest fixture cannot see by itself."""

import os
import sys
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from .cluster import Cluster

# The clusters that the current test can have used; None unless the pytest plugin is loaded.
watched: list[Cluster] | None = None


def watch(cluster: Cluster) -> None:
    """Makes the plugin keep a cluster's recording when a test fails."""
    if watched is not None:
        watched.append(cluster)


def forget(cluster: Cluster) -> None:
    """Undoes watch: the cluster has kept its own recording."""
    if watched is not None and cluster in watched:
        watched.remove(cluster)


def is_failure(error: BaseException | None) -> bool:
    """Reports whether an exception fails a test, rather than skips or interrupts it."""
    if error is None or isinstance(error, (KeyboardInterrupt, GeneratorExit)):
        return False
    return type(error).__name__ not in ("Skipped", "SkipTest", "XFailed")


def latest() -> object:
    """Returns the exception of pytest's latest test, if it failed and the plugin is not loaded.

    pytest stores it in sys.last_exc for debuggers, and removes it before the next test.
    """
    if watched is not None or "PYTEST_CURRENT_TEST" not in os.environ:
        return None
    return getattr(sys, "last_exc", None)
