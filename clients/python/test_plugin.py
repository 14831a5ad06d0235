"""Runs pytest as a user does, alone and under lockstep test."""

import json
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

PROGRAM = os.environ.get("LOCKSTEP", "lockstep")
PYTEST = [sys.executable, "-B", "-m", "pytest", "-q", "-p", "no:cacheprovider"]
WITH_PLUGIN = [*PYTEST, "-p", "lockstep.pytest_plugin"]


def run(directory: Path, source: str, command: list[str]) -> subprocess.CompletedProcess[str]:
    (directory / "test_user.py").write_text(source)
    env = {"PYTHONPATH": str(Path(__file__).parent), "TMPDIR": str(directory), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    return subprocess.run(command, cwd=directory, env={**os.environ, **env}, capture_output=True, text=True)


OWN_FIXTURE = """
import lockstep, pytest
@pytest.fixture
def own():
    cluster = lockstep.Cluster(1)
    yield cluster
    cluster.stop()
def test_fails(own): assert False
def test_passes(own): pass
def test_skips():
    with lockstep.Cluster(1): pytest.skip()
def test_raises():
    with lockstep.Cluster(1): assert False
"""

OTHER_FIXTURES = """
@pytest.fixture(scope="class")
def shared():
    with lockstep.Cluster(1) as cluster: yield cluster
class TestShared:
    def test_fails(self, shared): pytest.fail()
    def test_passes(self, shared): pass
def test_provided(lockstep_cluster): assert False
@pytest.mark.xfail
def test_expected(lockstep_cluster): assert False
"""


@pytest.mark.parametrize(
    ("command", "source", "failures"),
    [(PYTEST, OWN_FIXTURE, 2), (WITH_PLUGIN, OWN_FIXTURE + OTHER_FIXTURES, 4)],
    ids=["without plugin", "with plugin"],
)
def test_each_failure_names_one_recording(tmp_path: Path, command: list[str], source: str, failures: int) -> None:
    out = run(tmp_path, source, command).stdout
    named = set(re.findall(r"lockstep replay (\S+)", out))
    assert f"{failures} failed" in out and len(named) == failures, out
    assert named == {str(file) for file in tmp_path.glob("lockstep-*.txt")}


APPLICATION = """
import os, pytest
from confluent_kafka import Producer
@pytest.mark.lockstep(topics=["orders:2"])
@pytest.mark.parametrize("n", [1, 2])
def test_writes(lockstep_cluster, n):
    config, errors = lockstep_cluster.client_config(), []
    for variable in ["bootstrap.servers", "security.protocol", "ssl.ca.location", "sasl.password"]:
        if "LOCKSTEP_SEED" in os.environ:
            assert config[variable] == os.environ["KAFKA_" + variable.upper().replace(".", "_")]
    assert lockstep_cluster.records()["acknowledged"] == 0
    producer = Producer(config)
    producer.produce("orders", partition=1, on_delivery=lambda error, _: errors.append(error))
    producer.flush(60)
    lockstep_cluster.heal()
    assert errors == [None]
"""


def test_same_test_gets_the_faults_of_lockstep_test(tmp_path: Path) -> None:
    assert run(tmp_path, APPLICATION, WITH_PLUGIN).returncode == 0
    (tmp_path / "a.faults").write_text("at Produce 2 fault kind=fail-request for=1m error=POLICY_VIOLATION\n")
    fuzz = [PROGRAM, "test", "--json", "--tls", "--sasl=SCRAM-SHA-512", "--replay=a.faults", "--", *WITH_PLUGIN]
    result = run(tmp_path, APPLICATION, fuzz)
    assert result.returncode == 1, result.stdout + result.stderr
    failure = json.loads(result.stdout)["failure"]
    assert "test_writes[2]" in failure["output"] and "1 failed, 1 passed" in failure["output"]
    assert "POLICY_VIOLATION" in Path(failure["recording"]).read_text()
    assert [str(file) for file in tmp_path.glob("lockstep-*.*")] == [failure["recording"]]
