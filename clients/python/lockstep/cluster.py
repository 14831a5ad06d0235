"""The cluster, and its control API."""

import json
import subprocess
import sys
import tempfile
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Iterable, Mapping
from dataclasses import asdict, dataclass
from typing import Any

from . import _failures
from ._program import find_program

CLIENTS = "clients"

# The control API is on loopback, so $http_proxy must not apply.
_http = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Error(Exception):
    """An operation failed; the message gives the cause."""


@dataclass(frozen=True)
class Requests:
    """Selects the next requests of an API, such as "Produce"."""

    api: str
    client: str = ""  # a client id, where a final * matches any rest; empty: all
    topic: str = ""  # that the request names; empty: any
    count: int = 0  # 0: one, or all for count_requests; -1: all until heal


def _each(values: Iterable[str]) -> list[str]:
    return [values] if isinstance(values, str) else list(values)


def _text(value: object) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)


class Cluster:
    """A simulated cluster of several brokers."""

    def __init__(
        self,
        brokers: int | None = None,
        *,
        topics: Iterable[str] = (),
        settings: Mapping[str, object] | None = None,
        seed: int = 1,
        time: str = "wall",
        command: str | None = None,
        tls: bool = False,
        sasl: Iterable[str] = (),
        users: Mapping[str, str] | Iterable[str] = (),
        acls: Iterable[str] = (),
    ) -> None:
        """Starts the cluster, by default with three brokers.

        topics are "name" or "name:partitions", settings are keys of server.properties. sasl is
        "PLAIN", "SCRAM-SHA-256" or "SCRAM-SHA-512". users are names, or passwords by name; "admin"
        always exists. acls are rules such as "allow billing read,write topic:orders".
        """
        program = command or find_program()
        args = [program, "serve", "--attached", "--port=0", f"--seed={seed}", f"--time={time}"]
        args += [] if brokers is None else [f"--brokers={brokers}"]
        args += [f"--topic={t}" for t in _each(topics)]
        args += [f"--set={key}={_text(value)}" for key, value in (settings or {}).items()]
        args += ["--tls"] if tls else []
        args += [f"--sasl={mechanism}" for mechanism in _each(sasl)]
        if isinstance(users, Mapping):
            users = [f"{name}:{password}" for name, password in users.items()]
        args += [f"--user={user}" for user in _each(users)]
        args += [f"--acl={rule}" for rule in _each(acls)]
        self._recording: str | None = None
        try:
            # It ends when its standard input does: with this program, if nobody has stopped it.
            self._process = subprocess.Popen(
                args, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, encoding="utf-8"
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
        self._security: dict[str, Any] = notice.get("security", {})
        self.ca_file: str | None = self._security.get("caFile")  # a PEM file; None without TLS
        self._is_under_test: bool = notice.get("underTest", False)
        self._earlier_failure = _failures.latest()
        _failures.watch(self)

    def __enter__(self) -> Cluster:
        return self

    def __exit__(self, _kind: object, error: BaseException | None, _traceback: object) -> None:
        self._close(_failures.is_failure(error), is_raising=error is not None)

    def _close(self, has_failed: bool, *, is_raising: bool = False) -> None:
        latest = _failures.latest()
        has_failed = has_failed or latest not in (None, self._earlier_failure)
        self._earlier_failure = latest
        if has_failed:
            print(self.keep_recording(), file=sys.stderr)
            _failures.forget(self)
        try:
            self._stop()
        except Error:
            if not has_failed and not is_raising:  # otherwise it would hide the test's own error
                raise

    def password(self, user: str) -> str:
        """Returns the password of a SASL user."""
        passwords: dict[str, str] = self._security.get("passwords", {})
        if user not in passwords:
            raise Error(f"there is no user {user!r}")
        return passwords[user]

    def client_config(self, user: str | None = None) -> dict[str, Any]:
        """Returns the properties with which confluent-kafka connects, by default as the first user."""
        config = {"bootstrap.servers": self.brokers}
        if self._security:
            config["security.protocol"] = self._security["protocol"]
        if self.ca_file:
            config["ssl.ca.location"] = self.ca_file
        if user := user or self._security.get("user"):
            config["sasl.username"], config["sasl.password"] = user, self.password(user)
            config["sasl.mechanism"] = self._security["mechanism"]
        return config

    def keep_recording(self) -> str:
        """Saves the run so far after a failure, and returns a line that names the file."""
        try:
            if self._is_under_test:
                if self._recording is None:
                    self.ask("POST", "/failed")
                return "lockstep test keeps the recording"
            recording = self.recording()
        except Error as why:
            return f"there is no recording: {why}"
        with tempfile.NamedTemporaryFile(prefix="lockstep-", suffix=".txt", delete=False) as file:
            file.write(recording.encode())
        return f"see what happened in the cluster with: lockstep explain {file.name} or lockstep replay {file.name}"

    def recording(self) -> str:
        """Returns the run so far, which "lockstep replay" runs again."""
        return self._recording or str(self.ask("GET", "/recording"))

    def stop(self) -> str:
        """Stops the cluster, if it is running, and returns its recording."""
        self._close(False)
        return self.recording()

    @property
    def is_running(self) -> bool:
        """Whether the cluster has not been stopped."""
        return self._process.poll() is None

    def _stop(self) -> None:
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

    def ask(self, method: str, path: str, body: Mapping[str, object] | None = None) -> Any:
        """Sends a request to the control API, which /openapi.json describes."""
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.control + path, data, method=method)
        try:
            with _http.open(request) as answer:
                text = answer.read().decode()
                return json.loads(text) if "json" in answer.headers["Content-Type"] else text
        except urllib.error.HTTPError as refused:
            raise Error(json.load(refused)["error"]) from None
        except OSError as gone:
            raise Error(f"the cluster at {self.control} has ended: {gone}") from None

    def strike(self, kind: str, target: str = "", peer: str = "", size: int = 0, lasts: str = "0s") -> str:
        """Injects any fault of "lockstep faults", and returns the name of the affected host."""
        fault = {"kind": kind, "target": target, "peer": peer, "size": size, "for": lasts}
        return str(self.ask("POST", "/faults", fault).get("target", ""))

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

    def stall_client(self, client: str) -> str:
        """Holds the requests and responses of a client id until heal. A final * matches any rest.

        Like the other faults of clients and requests, it returns a label for heal and hits.
        """
        return self._label({"kind": "stall-client", "client": client})

    def cut_client(self, client: str) -> str:
        """Closes the connections of a client id, and each new one, until heal."""
        return self._label({"kind": "cut-client", "client": client})

    def zombie_client(self, client: str) -> str:
        """Like stall_client, but at heal even the requests that the client gave up on arrive."""
        return self._label({"kind": "zombie-client", "client": client})

    def fail_requests(self, requests: Requests, error: str, *, applied: bool = False) -> str:
        """Responds with an error such as "NOT_ENOUGH_REPLICAS"; if applied, after the broker handled them."""
        return self._label({"kind": "fail-request", **asdict(requests), "error": error, "applied": applied})

    def delay_requests(self, requests: Requests, delay: str) -> str:
        """Makes requests reach the broker late, such as by "5s"."""
        return self._label({"kind": "delay-request", **asdict(requests), "delay": delay})

    def lose_responses(self, requests: Requests) -> str:
        """Lets the broker apply requests, and closes the connection in place of the response."""
        return self._label({"kind": "lose-response", **asdict(requests)})

    def count_requests(self, requests: Requests) -> str:
        """Only counts requests, for hits and wait_for_hits."""
        return self._label({"kind": "count-requests", **asdict(requests)})

    def _label(self, fault: Mapping[str, object]) -> str:
        return str(self.ask("POST", "/faults", fault)["label"])

    def hits(self, label: str) -> int:
        """Returns how many requests a fault has hit, also after its end."""
        return int(self.ask("GET", "/hits?of=" + urllib.parse.quote(label))["hits"])

    def wait_for_hits(self, label: str, count: int = 1) -> None:
        """Waits until a fault has hit a number of requests."""
        self.wait("hits", fault=label, count=count)

    def heal(self, what: str = "") -> None:
        """Ends the faults of a host, a client id or a label, or all faults."""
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

    def wait_for_commit(self, group: str, partition: str, offset: int) -> None:
        """Waits until a group has committed at least an offset in a partition such as "orders/0"."""
        self.wait("committed", group=group, partition=partition, offset=offset)

    def wait_for_group(self, group: str, members: int) -> None:
        """Waits until a consumer group is stable with the given number of members."""
        self.wait("group", group=group, count=members)

    def state(self) -> Any:
        """Returns the current state of the cluster."""
        return self.ask("GET", "/state")

    def records(self) -> Any:
        """Reports the records that were acknowledged to clients, and those of them that are lost."""
        return self.ask("GET", "/records")
