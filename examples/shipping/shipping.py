"""A service that writes at least one shipment for each order. $BUG plants a common bug:

commit-first            it commits an order's offset before it writes the shipment
ignored-delivery-error  it takes flush() for success
"""

import os
import time

from confluent_kafka import Consumer, KafkaException, Producer

BUG = os.environ.get("BUG")


def run(brokers, stop):
    """Ships orders until stop is set. After an error it starts again from the committed offsets."""
    while not stop.is_set():
        connection = {"bootstrap.servers": brokers, "client.id": "shipping", "socket.timeout.ms": 3000}
        producer = Producer({**connection, "message.timeout.ms": 3000})
        consumer = Consumer({
            **connection, "group.id": "shipping", "enable.auto.commit": False,
            "auto.offset.reset": "earliest", "session.timeout.ms": 6000, "heartbeat.interval.ms": 1000,
            # librdkafka can drop the Metadata request before its first JoinGroup, and then waits for this.
            "topic.metadata.refresh.interval.ms": 10000,
        })
        try:
            consumer.subscribe(["orders"])
            while not stop.is_set():
                order = consumer.poll(0.2)
                if order is not None:
                    handle(order, consumer, producer)
        except KafkaException as error:
            print("shipping restarts:", error)
        finally:
            producer.purge()
            consumer.close()


def handle(order, consumer, producer):
    if order.error():
        raise KafkaException(order.error())
    if BUG == "commit-first":
        consumer.commit(order, asynchronous=False)
    time.sleep(0.05)  # packing
    results = []
    producer.produce("shipments", key=order.key(), on_delivery=lambda error, _: results.append(error))
    producer.flush()
    if results[0] and BUG != "ignored-delivery-error":
        raise KafkaException(results[0])
    consumer.commit(order, asynchronous=False)
