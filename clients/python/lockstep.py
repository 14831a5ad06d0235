"""A Kafka cluster for a test: it starts in milliseconds, and the test decides what breaks.

    with lockstep.Cluster(topics=["orders:3"]) as cluster:
        producer = KafkaProducer(bootstrap_servers=cluster.brokers)
        ...
        cluster.kill("leader:orders/0")
        cluster.wait_for_leader("orders")

Any Kafka client works. A Cluster runs the program lockstep: $LOCKSTEP, or the one on the PATH. If the
block raises an exception, the run's recording is saved to a file for "lockstep replay FILE".

Nodes are named n1, n2 and so on, or by their role: "controller", "leader:orders/0". CLIENTS is the host
of all clients.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
import tempfile
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Iterable, Mapping
from typing import Any

CLIENTS = "clients"


class Error(Exception):
    """An operation failed; the message gives the cause."""


class Cluster:
    """A simulated cluster of several brokers."""

    def __init__(
        self,
        brokers: int = 3,
        *,
        topics: Iterable[str] = (),
        settings: Mapping[str, object] | None = None,
        seed: int = 1,
        time: str = "wall",
        command: str | None = None,
    ) -> None:
        """topics are "name" or "name:partitions", settings are keys of server.properties."""
        program = command or os.environ.get("LOCKSTEP", "lockstep")
        args = [program, "serve", "--attached", "--port=0", f"--brokers={brokers}", f"--seed={seed}", f"--time={time}"]
        args += [f"--topic={t}" for t in ([topics] if isinstance(topics, str) else topics)]
        args += [f"--set={key}={value}" for key, value in (settings or {}).items()]
        self._recording: str | None = None
        try:
            # It ends when its standard input does: with this program, if nobody has stopped it.
            self._process = subprocess.Popen(
                args, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True
            )
        except OSError as why:
            advice = "put lockstep on the PATH, or set $LOCKSTEP to its path"
            raise Error(f"cannot run {program}: {why.strerror}; {advice}") from None
        assert self._process.stdout and self._process.stderr
        line = self._process.stdout.readline()
        if not line:
            raise Error(self._process.communicate()[1].strip())
        notice = json.loads(line)
        self.brokers: str = notice["brokers"]  # for bootstrap.servers
        self.control: str = notice["control"]  # the address of the control API

    def __enter__(self) -> Cluster:
        return self

    def __exit__(self, kind: object, *_: object) -> None:
        try:
            recording = self.stop()
        except Error as gone:
            if kind is None:
                raise
            print(f"there is no recording: {gone}", file=sys.stderr)
            return
        if kind is not None:
            with tempfile.NamedTemporaryFile("w", prefix="lockstep-", suffix=".txt", delete=False) as file:
                file.write(recording)
            print(f"see what happened in the cluster with: lockstep replay {file.name}", file=sys.stderr)

    def stop(self) -> str:
        """Stops the cluster, if it is running, and returns its recording."""
        if self._recording is None:
            try:
                self._recording = str(self.ask("POST", "/stop"))
            except Error:
                self._process.kill()
                raise
            finally:
                self._process.wait()
                for pipe in (self._process.stdin, self._process.stdout, self._process.stderr):
                    if pipe:
                        pipe.close()
        return self._recording

    def ask(self, method: str, path: str, body: Mapping[str, object] | None = None) -> Any:
        """Sends a request to the control API, which /openapi.json describes."""
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.control + path, data, method=method)
        try:
            with urllib.request.urlopen(request) as answer:
                text = answer.read().decode()
                return json.loads(text) if "json" in answer.headers["Content-Type"] else text
        except urllib.error.HTTPError as refused:
            raise Error(json.load(refused)["error"]) from None
        except OSError as gone:
            raise Error(f"the cluster at {self.control} has ended: {gone}") from None

    def strike(self, kind: str, target: str = "", peer: str = "", size: int = 0, lasts: str = "0s") -> str:
        """Injects any fault of "lockstep faults", and returns the name of the affected host."""
        fault = {"kind": kind, "target": target, "peer": peer, "size": size, "for": lasts}
        return self.ask("POST", "/faults", fault)["target"]

    def kill(self, node: str) -> str:
        """Kills a broker's process. Its written data survives, and heal restarts it."""
        return self.strike("kill", node)

    def lose_power(self, node: str) -> str:
        """Cuts the machine's power: data that was not fsynced is lost."""
        return self.strike("power-loss", node, size=1)

    def freeze(self, node: str) -> str:
        """Pauses a broker's process until heal."""
        return self.strike("pause", node)

    def cut(self, a: str, b: str) -> None:
        """Drops all messages between two hosts until heal."""
        self.strike("partition", a, b)

    def isolate(self, host: str) -> None:
        """Partitions a host from all others until heal."""
        self.strike("isolate", host)

    def heal(self, what: str = "") -> None:
        """Ends the faults that affect a host, or all faults."""
        self.ask("DELETE", "/faults?of=" + urllib.parse.quote(what))

    def restart(self, node: str) -> None:
        """Kills a broker and restarts it at once, at the same address."""
        self.ask("POST", "/restart", {"node": node})

    def move_leader(self, partition: str) -> None:
        """Moves the leadership of a partition, such as "orders/0", to another broker."""
        self.ask("POST", "/move-leader", {"partition": partition})

    def advance(self, duration: str) -> None:
        """Advances simulated time at once, such as by "30s". Timeouts expire."""
        self.ask("POST", "/time", {"advance": duration})

    def jump(self, duration: str) -> None:
        """Moves the wall clocks of all brokers, such as by "168h": records expire."""
        self.ask("POST", "/time", {"jump": duration})

    def wait(self, condition: str, **details: object) -> None:
        """Waits until a condition of the control API holds."""
        self.ask("POST", "/wait", {"for": condition, **details})

    def wait_for_leader(self, of: str) -> None:
        """Waits until a live broker leads a partition, or every partition of a topic."""
        self.wait("leader", partition=of)

    def wait_for_group(self, group: str, members: int) -> None:
        """Waits until a consumer group is stable with the given number of members."""
        self.wait("group", group=group, count=members)

    def state(self) -> Any:
        """Returns the current state of the cluster."""
        return self.ask("GET", "/state")

    def records(self) -> Any:
        """Reports the records that were acknowledged to clients, and those of them that are lost."""
        return self.ask("GET", "/records")
