"""A service that writes exactly one invoice for each order. It has no test:

    lockstep test --app 'python billing.py' --instances 2 --input orders --output invoices \\
        --expect exactly-once

BUG=commit-later plants a common bug: it commits the offsets after the transaction, and not in it.
"""

import os
import signal
import threading

from confluent_kafka import (
    OFFSET_BEGINNING,
    Consumer,
    KafkaException,
    Message,
    Producer,
    TopicPartition,
)

COMMITS_LATER = os.environ.get("BUG") == "commit-later"
NAME = "billing-" + os.environ.get("LOCKSTEP_INSTANCE", "1")
CONNECTION = {
    "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
    "client.id": NAME,
    "socket.timeout.ms": 3000,
}


def main() -> None:
    """An error ends the process. Its supervisor starts it again, from the committed offsets."""
    stopping = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    producer = Producer({**CONNECTION, "transactional.id": NAME, "transaction.timeout.ms": 10000})
    producer.init_transactions()
    consumer = Consumer({
        **CONNECTION,
        "group.id": "billing",
        "enable.auto.commit": False,
        "session.timeout.ms": 6000,
        "heartbeat.interval.ms": 1000,
        "max.poll.interval.ms": 15000,
        "topic.metadata.refresh.interval.ms": 10000,
    })
    consumer.subscribe(["orders"], on_assign=start_at_committed)
    while not stopping.is_set():
        # librdkafka 2.16 can hang in a transaction, also with a timeout. SIGALRM ends the process.
        signal.alarm(45)
        order = consumer.poll(0.2)
        if order is not None:
            bill(order, consumer, producer)
    consumer.close()


def start_at_committed(consumer: Consumer, partitions: list[TopicPartition]) -> None:
    """Left to itself, librdkafka 2.16 can take a pending commit for none, and start at offset 0."""
    committed = consumer.committed(partitions, timeout=30) if partitions else []
    for partition in committed:
        if partition.error:
            raise KafkaException(partition.error)
        if partition.offset < 0:
            partition.offset = OFFSET_BEGINNING
    consumer.assign(committed)


def bill(order: Message, consumer: Consumer, producer: Producer) -> None:
    partition, offset = order.partition(), order.offset()
    if order.error() or partition is None or offset is None:
        raise KafkaException(order.error())
    offsets = [TopicPartition("orders", partition, offset + 1)]
    producer.begin_transaction()
    producer.produce("invoices", key=order.key(), value=order.value())
    if not COMMITS_LATER:
        producer.send_offsets_to_transaction(offsets, consumer.consumer_group_metadata())
    producer.commit_transaction()
    if COMMITS_LATER:
        consumer.commit(offsets=offsets, asynchronous=False)


if __name__ == "__main__":
    main()
