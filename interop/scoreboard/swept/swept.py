"""Plain applications of the Python clients. main.go describes the arguments and the roles."""

import asyncio
import os
import queue
import signal
import sys
import threading
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any

BROKERS = os.environ["KAFKA_BOOTSTRAP_SERVERS"]
NAME = "app-" + os.environ["LOCKSTEP_INSTANCE"]
RDKAFKA: dict[str, Any] = {"bootstrap.servers": BROKERS, "client.id": NAME}
RDKAFKA_GROUP = {**RDKAFKA, "group.id": "g", "auto.offset.reset": "earliest"}
PYTHON: dict[str, Any] = {"bootstrap_servers": BROKERS.split(","), "client_id": NAME}
PYTHON_GROUP = {**PYTHON, "group_id": "g", "auto_offset_reset": "earliest"}

stop = threading.Event()
lines: queue.Queue[bytes] = queue.Queue()


def report(value: bytes | None, error: object = None) -> None:
    """Prints a record that is acknowledged or consumed, or logs its error."""
    if error:
        print(repr(error), file=sys.stderr)
    else:
        os.write(1, (value or b"") + b"\n")


def read_input() -> None:
    with open(0, "rb", closefd=False) as stdin:
        for line in stdin:
            lines.put(line.rstrip(b"\n"))


def new_lines() -> Iterator[bytes]:
    while not lines.empty():
        yield lines.get()


def librdkafka_producer() -> None:
    from confluent_kafka import Producer

    producer = Producer({**RDKAFKA, "enable.idempotence": True})
    while not stop.is_set():
        for line in new_lines():
            producer.produce("out", line, line, on_delivery=lambda e, m: report(m.value(), e))
        producer.poll(0.02)
    producer.flush()


def librdkafka_consumer() -> None:
    from confluent_kafka import Consumer

    consumer = Consumer(RDKAFKA_GROUP)
    consumer.subscribe(["in"])
    while not stop.is_set():
        if (message := consumer.poll(0.2)) is not None:
            report(message.value(), message.error())
    consumer.close()


def librdkafka_pipeline() -> None:
    from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

    def retry(call: Callable[..., object], *args: object) -> None:
        while True:
            try:
                call(*args)
                return
            except KafkaException as error:
                if not error.args[0].retriable():
                    raise

    producer = Producer({**RDKAFKA, "transactional.id": NAME})
    retry(producer.init_transactions)
    consumer = Consumer({**RDKAFKA_GROUP, "enable.auto.commit": False})
    batch: list[Any] = []
    consumer.subscribe(["in"], on_revoke=lambda *_: batch.clear())
    while not stop.is_set():
        message = consumer.poll(0 if batch else 0.2)
        if message is not None:
            if message.error():
                report(None, message.error())
            else:
                batch.append(message)
        elif batch:
            producer.begin_transaction()
            try:
                for m in batch:
                    producer.produce("out", m.value(), m.key())
                ends = {m.partition(): m.offset() + 1 for m in batch}
                offsets = [TopicPartition("in", *end) for end in ends.items()]
                group = consumer.consumer_group_metadata()
                retry(producer.send_offsets_to_transaction, offsets, group)
                retry(producer.commit_transaction)
            except KafkaException as error:
                if error.args[0].fatal():
                    raise
                report(None, error)
                retry(producer.abort_transaction)
                for first in {m.partition(): m.offset() for m in reversed(batch)}.items():
                    consumer.seek(TopicPartition("in", *first))
            batch.clear()
    consumer.close()


def kafka_python_producer() -> None:
    from kafka import KafkaProducer

    producer = KafkaProducer(**PYTHON)
    while not stop.wait(0.02):
        for line in new_lines():
            sent = producer.send("out", line, line)
            sent.add_callback(lambda value, _: report(value), line).add_errback(report, line)
    producer.close()


def kafka_python_consumer() -> None:
    from kafka import KafkaConsumer

    consumer = KafkaConsumer("in", **PYTHON_GROUP)
    while not stop.is_set():
        for records in consumer.poll(1000).values():
            for record in records:
                report(record.value)
    consumer.close()


async def aiokafka_producer() -> None:
    from aiokafka import AIOKafkaProducer

    def on_result(line: bytes, sent: asyncio.Future[Any]) -> None:
        report(line, sent.exception())

    async with AIOKafkaProducer(**PYTHON, enable_idempotence=True) as producer:
        while not stop.is_set():
            for line in new_lines():
                sent = await producer.send("out", line, line)
                sent.add_done_callback(partial(on_result, line))
            await asyncio.sleep(0.02)


async def aiokafka_consumer() -> None:
    from aiokafka import AIOKafkaConsumer

    async with AIOKafkaConsumer("in", **PYTHON_GROUP) as consumer:
        while not stop.is_set():
            for records in (await consumer.getmany(timeout_ms=200)).values():
                for record in records:
                    report(record.value)


PROGRAMS: dict[str, Callable[[], None]] = {
    "librdkafka producer": librdkafka_producer,
    "librdkafka consumer": librdkafka_consumer,
    "librdkafka pipeline": librdkafka_pipeline,
    "kafka-python producer": kafka_python_producer,
    "kafka-python consumer": kafka_python_consumer,
    "aiokafka producer": lambda: asyncio.run(aiokafka_producer()),
    "aiokafka consumer": lambda: asyncio.run(aiokafka_consumer()),
}

signal.signal(signal.SIGTERM, lambda *_: stop.set())
threading.Thread(target=read_input, daemon=True).start()
PROGRAMS[" ".join(sys.argv[1:])]()
