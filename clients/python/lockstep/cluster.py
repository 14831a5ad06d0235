"""The cluster, and its control API."""

from __future__ import annotations

import json
import subprocess
import sys
import tempfile
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Iterable, Mapping
from typing import Any

from . import _failures
from ._program import find_program

CLIENTS = "clients"

# The control API is on loopback, so $http_proxy must not apply.
_http = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Error(Exception):
    """An operation failed; the message gives the cause."""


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
    ) -> None:
        """Starts the cluster, by default with three brokers.

        topics are "name" or "name:partitions", settings are keys of server.properties.
        """
        program = command or find_program()
        args = [program, "serve", "--attached", "--port=0", f"--seed={seed}", f"--time={time}"]
        args += [] if brokers is None else [f"--brokers={brokers}"]
        args += [f"--topic={t}" for t in _each(topics)]
        args += [f"--set={key}={_text(value)}" for key, value in (settings or {}).items()]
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
        return f"see what happened in the cluster with: lockstep replay {file.name}"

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
