"""The pytest plugin: the fixture lockstep_cluster, and recordings of failed tests.

@pytest.mark.lockstep(topics=["orders:3"])
def test_billing(lockstep_cluster):
    producer = Producer(lockstep_cluster.client_config())
"""

from collections.abc import Generator, Iterator
from typing import Any

import pytest

from . import _failures
from .cluster import Cluster


@pytest.fixture
def lockstep_cluster(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """A fresh Kafka cluster. The marker lockstep takes the arguments of lockstep.Cluster."""
    args: tuple[Any, ...] = ()
    options: dict[str, Any] = {}
    for marker in reversed(list(request.node.iter_markers("lockstep"))):  # the closest one wins
        args = marker.args or args
        options.update(marker.kwargs)
    with Cluster(*args, **options) as cluster:
        yield cluster


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line(
        "markers", "lockstep(**options): arguments of lockstep.Cluster for lockstep_cluster"
    )
    if _failures.watched is None:
        _failures.watched = []


def pytest_runtest_logfinish() -> None:
    if _failures.watched is not None:
        _failures.watched[:] = [c for c in _failures.watched if c.is_running]


@pytest.hookimpl(hookwrapper=True, tryfirst=True)  # outermost, so xfail has had its effect
def pytest_runtest_makereport() -> Generator[None, Any]:
    """Adds the recordings of all clusters to a failed test's report, whichever fixture has them."""
    report = (yield).get_result()
    if report.failed and _failures.watched:
        kept = [cluster.keep_recording() for cluster in _failures.watched]
        report.sections.append(("lockstep", "\n".join(kept)))
