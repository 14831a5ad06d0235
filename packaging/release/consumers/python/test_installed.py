"""A user's test: it needs no conftest.py, because the package's plugin provides the fixture."""

import pytest
from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition


@pytest.mark.lockstep(topics=["orders:1"])
def test_a_record_survives_its_leader(lockstep_cluster):
    produce(lockstep_cluster.brokers, b"paid")
    lockstep_cluster.kill("leader:orders/0")
    lockstep_cluster.wait_for_leader("orders")
    assert first_value(lockstep_cluster.brokers) == b"paid"


# "lockstep test" injects faults of its own.
def test_a_record_is_delivered(lockstep_cluster):
    produce(lockstep_cluster.brokers, b"paid")
    assert first_value(lockstep_cluster.brokers) == b"paid"


def produce(brokers, value):
    producer = Producer({"bootstrap.servers": brokers, "enable.idempotence": True})
    producer.produce("orders", value, partition=0)
    assert producer.flush(120) == 0


def first_value(brokers):
    consumer = Consumer({"bootstrap.servers": brokers, "group.id": "billing", "enable.auto.commit": False})
    consumer.assign([TopicPartition("orders", 0, OFFSET_BEGINNING)])
    try:
        return consumer.poll(120).value()
    finally:
        consumer.close()
