"""A user's test: it needs no conftest.py, because the package's plugin provides the fixture."""

import pytest
from kafka import KafkaConsumer, KafkaProducer


@pytest.mark.lockstep(topics=["orders:1"])
def test_a_record_survives_its_leader(lockstep_cluster):
    producer = KafkaProducer(bootstrap_servers=lockstep_cluster.brokers, acks="all")
    producer.send("orders", b"paid").get(timeout=120)
    producer.close()
    lockstep_cluster.kill("leader:orders/0")
    lockstep_cluster.wait_for_leader("orders")
    lockstep_cluster.heal()
    assert first_value(lockstep_cluster.brokers) == b"paid"


def first_value(brokers):
    consumer = KafkaConsumer(
        "orders", bootstrap_servers=brokers, auto_offset_reset="earliest", consumer_timeout_ms=120_000
    )
    try:
        return next(consumer).value
    finally:
        consumer.close()
