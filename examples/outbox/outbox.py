"""A consumer that books orders in SQLite, and sends a shipment for each through an outbox.

    lockstep test --app 'python outbox.py' --input orders --sample orders.json \\
        --output shipments --check 'python check.py'

kcat -J wrote orders.json. $BUG plants a common bug:

book-twice    it books an order that it reads again
delete-first  it deletes a row of the outbox before the broker has acknowledged it
"""

import json
import os
import signal
import sqlite3
import threading

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer

BUG = os.environ.get("BUG")
CONNECTION = {
    "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
    "client.id": "outbox-" + os.environ.get("LOCKSTEP_INSTANCE", "1"),
    "socket.timeout.ms": 3000,
    "topic.metadata.refresh.interval.ms": 10000,
}
TABLES = """
    CREATE TABLE IF NOT EXISTS booked (id TEXT PRIMARY KEY);
    CREATE TABLE IF NOT EXISTS balances (customer TEXT PRIMARY KEY, cents INTEGER);
    CREATE TABLE IF NOT EXISTS outbox (row INTEGER PRIMARY KEY AUTOINCREMENT, id TEXT);
"""


def main() -> None:
    """An error ends the process. Its supervisor starts it again, from the committed offsets."""
    stopping = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    db = sqlite3.connect(os.environ["LOCKSTEP_RUN_DIR"] + "/shop.db")
    db.executescript(TABLES)
    producer = Producer({**CONNECTION, "message.timeout.ms": 10000})
    consumer = Consumer({
        **CONNECTION,
        "group.id": "shop",
        "enable.auto.offset.store": False,  # it commits only records that are booked
        "auto.commit.interval.ms": 1000,
        "auto.offset.reset": "earliest",
        "session.timeout.ms": 6000,
        "heartbeat.interval.ms": 1000,
        "max.poll.interval.ms": 15000,
    })
    consumer.subscribe(["orders"])
    while not stopping.is_set():
        record = consumer.poll(0.2)
        if record is not None:
            book(record, db)
            consumer.store_offsets(message=record)
        relay(db, producer)
    consumer.close()


def book(record: Message, db: sqlite3.Connection) -> None:
    value = record.value()
    if record.error() or value is None:
        raise KafkaException(record.error())
    order = json.loads(value)
    with db:  # one transaction
        is_new = db.execute("INSERT OR IGNORE INTO booked VALUES (:order_id)", order).rowcount
        if is_new or BUG == "book-twice":
            db.execute(
                "INSERT INTO balances VALUES (:customer, :cents)"
                " ON CONFLICT DO UPDATE SET cents = cents + :cents",
                order,
            )
            db.execute("INSERT INTO outbox (id) VALUES (:order_id)", order)


def relay(db: sqlite3.Connection, producer: Producer) -> None:
    for row, order_id in db.execute("SELECT row, id FROM outbox ORDER BY row").fetchall():
        producer.produce("shipments", json.dumps({"order_id": order_id}), on_delivery=check)
        if BUG != "delete-first":
            producer.flush()
        with db:
            db.execute("DELETE FROM outbox WHERE row = ?", (row,))


def check(error: KafkaError | None, _: Message) -> None:
    if error:
        raise KafkaException(error)


if __name__ == "__main__":
    main()
