"""Clients of librdkafka. ../survivor_test.go describes the commands and events."""

import os
import sys
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition


class Survivor:
    producer: Producer

    def __init__(self, bootstrap: str, name: str) -> None:
        self.name = name
        self.thread = ThreadPoolExecutor(1)
        self.settings: dict[str, Any] = {"bootstrap.servers": bootstrap, "client.id": name}

    def run(self, command: str, *args: str) -> None:
        try:
            getattr(self, command)(*args)
            self.report("done ")
        except Exception as error:
            self.report(f"error {error!r}")

    def idempotent(self) -> None:
        self.producer = Producer({**self.settings, "enable.idempotence": True})

    def transactional(self) -> None:
        self.settings |= {"transactional.id": self.name, "transaction.timeout.ms": 600_000}
        self.idempotent()
        self.producer.init_transactions()

    def begin(self) -> None:
        self.producer.begin_transaction()

    def send(self, value: str) -> None:
        results: list[KafkaError | None] = []
        self.producer.produce(self.name, value, on_delivery=lambda error, _: results.append(error))
        while not results:
            self.producer.poll(1)
        if results[0]:
            raise KafkaException(results[0])

    def commit(self) -> None:
        self.producer.commit_transaction()

    def abort(self) -> None:
        self.producer.abort_transaction()

    def consume(self, topic: str, protocol: str, reset: str) -> None:
        self.settings |= {
            "group.id": self.name,
            "group.protocol": "consumer" if protocol == "consumer" else "classic",
            "auto.offset.reset": "error" if reset == "none" else reset,
            "auto.commit.interval.ms": 1000,
        }
        consumer = Consumer(self.settings)
        if protocol == "assigned":
            consumer.assign([TopicPartition(topic, 0)])
        else:
            consumer.subscribe([topic])
        while True:
            if (message := consumer.poll(1)) is None:
                continue
            if message.error():
                self.report(f"error {message.error()!r}")
            else:
                self.report(f"record {(message.value() or b'').decode()}")

    def report(self, event: str) -> None:
        os.write(1, f"{self.name} {event}\n".encode())  # one write, so threads do not mix lines


def main() -> None:
    clients: dict[str, Survivor] = {}
    for line in sys.stdin:
        name, *words = line.split()
        if name not in clients:
            clients[name] = Survivor(sys.argv[1], name)
        clients[name].thread.submit(clients[name].run, *words)
    os._exit(0)  # the consumers never return


main()
