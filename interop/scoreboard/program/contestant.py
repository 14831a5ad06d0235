"""A client of Python does what scoreboard.Task says: librdkafka, by confluent-kafka, or aiokafka."""

import asyncio
import json
import sys
import threading
import time
from typing import Any

_speaking = threading.Lock()


def say(**event: Any) -> None:
    """Writes a scoreboard.Event."""
    line = json.dumps(event) + "\n"
    with _speaking:
        sys.stdout.write(line)
        sys.stdout.flush()


def content(n: int, partitions: int) -> dict[str, Any]:
    partition = n % partitions
    return {"key": str(partition).encode(), "value": str(n).encode(), "partition": partition}


def listen(enough: threading.Event, over: threading.Event) -> None:
    sys.stdin.readline()
    enough.set()
    sys.stdin.read()
    over.set()


def with_librdkafka(task: dict[str, Any], enough: threading.Event, over: threading.Event) -> None:
    from confluent_kafka import Consumer, KafkaError, Message, Producer

    def consume() -> None:
        settings = {"bootstrap.servers": task["brokers"], "group.id": task["group"], "auto.offset.reset": "earliest"}
        consumer = Consumer(settings)
        consumer.subscribe([task["topic"]])
        while not over.is_set():
            message = consumer.poll(0.2)
            if message is not None and not message.error():
                say(got=int(message.value()), partition=message.partition(), offset=message.offset())
        consumer.close()

    def told(error: KafkaError | None, message: Message) -> None:
        if error:
            say(failed=int(message.value()), error=str(error))
        else:
            say(acked=int(message.value()), partition=message.partition(), offset=message.offset())

    reader = threading.Thread(target=consume)
    reader.start()
    producer = Producer({"bootstrap.servers": task["brokers"], **task["producer"]})
    began, n = time.monotonic(), 0
    while not enough.is_set():
        say(sent=n)
        producer.produce(task["topic"], on_delivery=told, **content(n, task["partitions"]))
        n += 1
        while (left := began + n * task["everyMs"] / 1000 - time.monotonic()) > 0:
            producer.poll(left)
    producer.flush()
    say(flushed=True)
    reader.join()


async def with_aiokafka(task: dict[str, Any], enough: threading.Event, over: threading.Event) -> None:
    from aiokafka import AIOKafkaConsumer, AIOKafkaProducer

    async def consume() -> None:
        consumer = AIOKafkaConsumer(
            task["topic"], bootstrap_servers=task["brokers"], group_id=task["group"], auto_offset_reset="earliest"
        )
        await consumer.start()
        while not over.is_set():
            for records in (await consumer.getmany(timeout_ms=200)).values():
                for r in records:
                    say(got=int(r.value), partition=r.partition, offset=r.offset)
        await consumer.stop()

    async def tell(n: int, answer: asyncio.Future[Any]) -> None:
        try:
            told = await answer
            say(acked=n, partition=told.partition, offset=told.offset)
        except Exception as error:  # whatever the library raises is its word
            say(failed=n, error=f"{type(error).__name__}: {error}")

    reader = asyncio.create_task(consume())
    producer = AIOKafkaProducer(bootstrap_servers=task["brokers"], **task["producer"])
    await producer.start()
    began, n, answers = time.monotonic(), 0, []
    while not enough.is_set():
        say(sent=n)
        try:
            answer = await producer.send(task["topic"], **content(n, task["partitions"]))
            answers.append(asyncio.create_task(tell(n, answer)))
        except Exception as error:
            say(failed=n, error=f"{type(error).__name__}: {error}")
        n += 1
        await asyncio.sleep(max(0, began + n * task["everyMs"] / 1000 - time.monotonic()))
    await asyncio.gather(*answers)
    say(flushed=True)
    await reader
    await producer.stop()


def main() -> None:
    task = json.loads(sys.stdin.readline())
    enough, over = threading.Event(), threading.Event()
    threading.Thread(target=listen, args=(enough, over), daemon=True).start()
    try:
        if task["client"] == "aiokafka":
            asyncio.run(with_aiokafka(task, enough, over))
        else:
            with_librdkafka(task, enough, over)
    except Exception as error:
        say(error=f"{type(error).__name__}: {error}")
        raise


main()
