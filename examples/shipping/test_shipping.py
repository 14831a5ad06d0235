"""Run with: lockstep test --topic orders:3 --topic shipments:3 -- pytest -q test_shipping.py"""

import os
import threading
import time

from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition

import shipping

BROKERS = os.environ["KAFKA_BOOTSTRAP_SERVERS"]
# Requests of this client id trigger no fault. A broker that loses power closes no connection, so
# only a timeout tells a client about it.
OWN = {"bootstrap.servers": BROKERS, "client.id": "lockstep-test", "socket.timeout.ms": 3000}
ORDERS = {f"order-{i}".encode() for i in range(10)}
PATIENCE = 45  # seconds without a new shipment: longer than a fault and a rebalance


def test_every_order_is_shipped():
    shop = Producer(OWN)
    for order in sorted(ORDERS):
        shop.produce("orders", key=order)
    assert shop.flush(60) == 0

    stop = threading.Event()
    service = threading.Thread(target=shipping.run, args=(BROKERS, stop))
    service.start()
    try:
        shipped = read_shipments()
    finally:
        stop.set()
        service.join()
    assert not ORDERS - shipped, "these orders were never shipped"


def read_shipments():
    consumer = Consumer({**OWN, "group.id": "test", "enable.auto.commit": False,
                         "auto.offset.reset": "earliest"})
    consumer.assign([TopicPartition("shipments", p, OFFSET_BEGINNING) for p in range(3)])
    shipped, deadline = set(), time.monotonic() + PATIENCE
    while shipped != ORDERS and time.monotonic() < deadline:
        shipment = consumer.poll(0.2)
        if shipment is not None and not shipment.error():
            shipped.add(shipment.key())
            deadline = time.monotonic() + PATIENCE
    consumer.close()
    return shipped
