"""A service that joins two Avro topics: it writes a receipt for each order that has its payment.

    lockstep test --app 'python join.py' --input orders --input payments --join \\
        --sample orders=orders.txt --sample payments=payments.txt --output receipts

BUG=commit-unmatched plants a common bug: it commits records that wait in memory for their match.
"""

import io
import os
import signal
import threading
from collections import defaultdict
from typing import Any

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer, TopicPartition
from fastavro import schemaless_reader, schemaless_writer

COMMITS_UNMATCHED = os.environ.get("BUG") == "commit-unmatched"
CONNECTION = {
    "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
    "client.id": "join-" + os.environ.get("LOCKSTEP_INSTANCE", "1"),
    "socket.timeout.ms": 3000,
    "topic.metadata.refresh.interval.ms": 10000,
}


def schema(name: str, **fields: str) -> dict[str, Any]:
    listed = [{"name": field, "type": kind} for field, kind in fields.items()]
    return {"type": "record", "name": name, "fields": listed}


# By their ids in Schema Registry, which a real service would query.
RECEIPT = 11
SCHEMAS = {
    9: schema("Order", order="string", item="string"),
    10: schema("Payment", order="string", cents="long"),
    RECEIPT: schema("Receipt", order="string", item="string", cents="long"),
}


def decode(value: bytes) -> Any:
    return schemaless_reader(io.BytesIO(value[5:]), SCHEMAS[int.from_bytes(value[1:5], "big")])


def encode(receipt: dict[str, Any]) -> bytes:
    value = io.BytesIO()
    value.write(b"\0" + RECEIPT.to_bytes(4, "big"))
    schemaless_writer(value, SCHEMAS[RECEIPT], receipt)
    return value.getvalue()


class Partition:
    """The partitions of both topics with one number. The range assignor keeps them together."""

    def __init__(self) -> None:
        self.unmatched: dict[tuple[str, str], dict[str, Any]] = {}  # by topic and order
        self.positions: dict[str, int] = {}


def main() -> None:
    """An error ends the process. Its supervisor starts it again, from the committed offsets."""
    stopping = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    producer = Producer({**CONNECTION, "message.timeout.ms": 10000})
    consumer = Consumer({
        **CONNECTION,
        "group.id": "join",
        "enable.auto.commit": False,
        "auto.offset.reset": "earliest",
        "partition.assignment.strategy": "range",
        "session.timeout.ms": 6000,
        "heartbeat.interval.ms": 1000,
        "max.poll.interval.ms": 15000,
    })
    partitions: defaultdict[int, Partition] = defaultdict(Partition)
    consumer.subscribe(["orders", "payments"], on_assign=lambda *_: partitions.clear())
    while not stopping.is_set():
        record = consumer.poll(0.2)
        if record is not None:
            join(record, partitions, consumer, producer)
    consumer.close()


def join(
    record: Message, partitions: dict[int, Partition], consumer: Consumer, producer: Producer
) -> None:
    topic, number = record.topic(), record.partition()
    offset, value = record.offset(), record.value()
    if record.error() or topic is None or number is None or offset is None or value is None:
        raise KafkaException(record.error())
    state, half = partitions[number], decode(value)
    other = "payments" if topic == "orders" else "orders"
    if match := state.unmatched.pop((other, half["order"]), None):
        producer.produce("receipts", encode({**half, **match}), record.key(), on_delivery=check)
        producer.flush()
    else:
        state.unmatched[topic, half["order"]] = half
    state.positions[topic] = offset + 1
    if not state.unmatched or COMMITS_UNMATCHED:
        offsets = [TopicPartition(name, number, at) for name, at in state.positions.items()]
        consumer.commit(offsets=offsets, asynchronous=False)


def check(error: KafkaError | None, _: Message) -> None:
    if error:
        raise KafkaException(error)


if __name__ == "__main__":
    main()
