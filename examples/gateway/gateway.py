"""An HTTP service that writes each order that it accepts to a topic.

    lockstep test --app 'python gateway.py' --instances 2 --input 'POST /orders' --output orders

BUG=respond-early plants a common bug: it responds while the order is in the producer's buffer.
"""

import os
import queue
import threading
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from confluent_kafka import KafkaError, Producer

RESPONDS_EARLY = os.environ.get("BUG") == "respond-early"
producer = Producer({
    "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
    "client.id": "gateway-" + os.environ.get("LOCKSTEP_INSTANCE", "1"),
    "acks": "all",
    "socket.timeout.ms": 3000,
    "message.timeout.ms": 5000,
    "topic.metadata.refresh.interval.ms": 10000,
})


class Orders(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        order = self.rfile.read(int(self.headers["Content-Length"]))
        delivery: queue.Queue[KafkaError | None] = queue.Queue()
        producer.produce("orders", order, on_delivery=lambda error, _: delivery.put(error))
        error = None if RESPONDS_EARLY else delivery.get()
        self.send_response(HTTPStatus.SERVICE_UNAVAILABLE if error else HTTPStatus.CREATED)
        self.end_headers()
        if error:
            self.wfile.write(error.str().encode())

    def log_message(self, *_: object) -> None:
        pass


def main() -> None:
    server = ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Orders)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    while True:
        producer.poll(0.2)  # it calls on_delivery


if __name__ == "__main__":
    main()
