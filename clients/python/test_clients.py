"""Faults of clients and requests, and security, as librdkafka sees them."""

import os
import subprocess
from pathlib import Path
from typing import Any

import pytest
from confluent_kafka import KafkaError, KafkaException, Producer

from lockstep import Cluster, Error, Requests

pytestmark = pytest.mark.lockstep(1, topics=["orders:1", "audit:1"])


class Writer:
    """A producer that does not retry. Its results are error codes, where 0 is success."""

    def __init__(self, config: dict[str, Any], client: str = "app") -> None:
        self.results: list[int] = []
        self.producer = Producer({**config, "client.id": client, "retries": 0, "linger.ms": 0, "log_level": 0})

    def send(self, topic: str = "orders") -> None:
        self.producer.produce(topic, b"x", on_delivery=lambda e, _: self.results.append(e.code() if e else 0))

    def result(self) -> int:
        assert self.producer.flush(60) == 0
        return self.results.pop()

    def write(self, topic: str = "orders") -> int:
        try:
            self.send(topic)
        except KafkaException as refused:  # the topic's metadata has brought the error first
            return int(refused.args[0].code())
        return self.result()


def log_end(cluster: Cluster) -> int:
    cluster.advance("1s")
    orders = next(t for t in cluster.state()["topics"] if t["name"] == "orders")
    return int(orders["partitions"][0]["highWatermark"])


def test_failed_requests_match_client_topic_and_count(lockstep_cluster: Cluster) -> None:
    cluster = lockstep_cluster
    app, other = Writer(cluster.client_config()), Writer(cluster.client_config(), "other")
    label = cluster.fail_requests(Requests("Produce", client="app", topic="orders", count=2), "POLICY_VIOLATION")
    assert [other.write(), app.write("audit")] == [0, 0]
    assert [app.write() for _ in range(3)] == [KafkaError.POLICY_VIOLATION] * 2 + [0]
    assert (cluster.hits(label), log_end(cluster)) == (2, 2)
    cluster.fail_requests(Requests("Produce"), "POLICY_VIOLATION", applied=True)
    assert (app.write(), log_end(cluster)) == (KafkaError.POLICY_VIOLATION, 3)


def test_lost_response_was_applied(lockstep_cluster: Cluster) -> None:
    counted = lockstep_cluster.count_requests(Requests("Produce"))
    lockstep_cluster.lose_responses(Requests("Produce"))
    assert Writer(lockstep_cluster.client_config()).write() != 0
    assert (log_end(lockstep_cluster), lockstep_cluster.hits(counted)) == (1, 1)


def test_delayed_request_arrives_late(lockstep_cluster: Cluster) -> None:
    label = lockstep_cluster.delay_requests(Requests("Produce"), "2m")
    app = Writer(lockstep_cluster.client_config())
    app.send()
    lockstep_cluster.wait_for_hits(label)
    assert log_end(lockstep_cluster) == 0
    lockstep_cluster.advance("2m")
    assert app.result() == 0


@pytest.mark.parametrize("kind", ["stall", "zombie", "cut"])
def test_fault_of_one_client_spares_the_others(lockstep_cluster: Cluster, kind: str) -> None:
    cluster = lockstep_cluster
    label = getattr(cluster, f"{kind}_client")("app*")
    app = Writer(cluster.client_config(), "app-1")
    app.send()
    cluster.wait_for_hits(label)
    assert [f["kind"] for f in cluster.state()["faults"]] == [f"{kind}-client"]
    assert (Writer(cluster.client_config(), "other").write(), log_end(cluster)) == (0, 1)
    cluster.heal(label)
    assert app.result() == 0


@pytest.mark.parametrize("mechanism", ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"])
def test_secured_cluster_enforces_acls_and_replays(mechanism: str, tmp_path: Path) -> None:
    acls = ["allow billing write topic:orders"]
    users = {"billing": 'p:"w"'}
    with Cluster(1, topics=["orders:1", "audit:1"], tls=True, sasl=mechanism, users=users, acls=acls) as cluster:
        billing = Writer(cluster.client_config())
        assert [billing.write(), billing.write("audit")] == [0, KafkaError.TOPIC_AUTHORIZATION_FAILED]
        assert Writer(cluster.client_config("admin")).write("audit") == 0
        assert cluster.password("billing") == users["billing"]
        with pytest.raises(Error, match="no user 'eve'"):
            cluster.client_config("eve")
    assert cluster.ca_file and not os.path.exists(cluster.ca_file)
    (tmp_path / "run.txt").write_text(cluster.recording())
    subprocess.run([os.environ.get("LOCKSTEP", "lockstep"), "verify", tmp_path / "run.txt"], check=True)
