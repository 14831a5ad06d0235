"""Run with: lockstep test --topic orders:3 --topic shipments:3 -- pytest -q test_shipping.py"""

import contextlib
import os
import threading
import time
import urllib.request

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaException, Producer, TopicPartition

import shipping

BROKERS = os.environ["KAFKA_BOOTSTRAP_SERVERS"]
# Requests of this client id trigger no fault. A broker that loses power closes no connection, so
# only a timeout tells a client about it.
OWN = {"bootstrap.servers": BROKERS, "client.id": "lockstep-test", "socket.timeout.ms": 3000}
ORDERS = {f"order-{i}".encode() for i in range(10)}


def test_every_order_is_shipped():
    shop = Producer({**OWN, "enable.idempotence": True})
    for order in sorted(ORDERS):
        shop.produce("orders", key=order)
    shop.flush()

    stop = threading.Event()
    service = threading.Thread(target=shipping.run, args=(BROKERS, stop))
    service.start()
    try:
        wait_until_all_orders_are_committed()  # lockstep test has the time limit
    finally:
        stop.set()
        service.join()
    heal = urllib.request.Request(os.environ["LOCKSTEP_CONTROL"] + "/faults", method="DELETE")
    urllib.request.urlopen(heal).close()
    assert not ORDERS - read_shipments(), "these orders were never shipped"


def wait_until_all_orders_are_committed():
    partitions = [TopicPartition("orders", p) for p in range(3)]
    with contextlib.closing(Consumer({**OWN, "group.id": "shipping"})) as observer:
        while True:
            with contextlib.suppress(KafkaException):
                committed = observer.committed(partitions, timeout=5)
                if sum(max(p.offset, 0) for p in committed) == len(ORDERS):
                    return
            time.sleep(0.5)


def read_shipments():
    config = {**OWN, "group.id": "test", "enable.auto.commit": False, "enable.partition.eof": True,
              "auto.offset.reset": "earliest"}
    shipped, unread = set(), {0, 1, 2}
    with contextlib.closing(Consumer(config)) as consumer:
        consumer.assign([TopicPartition("shipments", p, OFFSET_BEGINNING) for p in unread])
        while unread:
            message = consumer.poll()
            if not message.error():
                shipped.add(message.key())
            elif message.error().name() == "_PARTITION_EOF":
                unread.discard(message.partition())
    return shipped
