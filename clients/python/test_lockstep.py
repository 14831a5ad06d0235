import os
import re
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from contextlib import redirect_stderr
from io import StringIO

import lockstep


def can_connect(address: str) -> bool:
    host, port = address.split(":")
    try:
        socket.create_connection((host, int(port)), 5).close()
    except ConnectionRefusedError:
        return False
    except ConnectionResetError:  # a listener that closes resets the connections in its queue
        return can_connect(address)
    return True


class ClusterTest(unittest.TestCase):
    def test_broker_dies_and_comes_back_at_its_address(self) -> None:
        with lockstep.Cluster(topics=["orders:2"], settings={"min.insync.replicas": 1}) as cluster:
            killed = cluster.kill("leader:orders/0")
            cluster.wait_for_leader("orders")
            address = cluster.brokers.split(",")[int(killed[1:]) - 1]
            self.assertFalse(can_connect(address))
            leaders = {p["leader"] for t in cluster.state()["topics"] for p in t["partitions"]}
            self.assertNotIn(int(killed[1:]), leaders)
            cluster.heal()
            cluster.wait("well")
            self.assertTrue(can_connect(address))
            cluster.move_leader("orders/0")
            cluster.advance("1m")
            self.assertEqual(cluster.records()["lost"], 0)

    def test_errors_name_the_cause(self) -> None:
        with self.assertRaisesRegex(lockstep.Error, "between 1 and 9"):
            lockstep.Cluster(brokers=99)
        with lockstep.Cluster(brokers=1) as cluster:
            with self.assertRaisesRegex(lockstep.Error, "no host"):
                cluster.kill("n7")
            with self.assertRaisesRegex(lockstep.Error, "there is no /nothing"):
                cluster.ask("GET", "/nothing")
        with self.assertRaisesRegex(lockstep.Error, "has ended"):
            cluster.kill("n1")
        with self.assertRaisesRegex(lockstep.Error, r"cannot run /no/lockstep: .*\$LOCKSTEP"):
            lockstep.Cluster(command="/no/lockstep")

    def test_stopped_cluster_stays_so(self) -> None:
        with lockstep.Cluster(brokers=1, topics="orders") as cluster:
            self.assertEqual([t["name"] for t in cluster.state()["topics"]], ["orders"])
            recording = cluster.stop()
            self.assertIn("topic name=orders", recording)
        self.assertEqual(cluster.stop(), recording)

    def test_error_of_the_test_is_not_hidden_by_a_dead_cluster(self) -> None:
        told = StringIO()
        with self.assertRaises(ZeroDivisionError), redirect_stderr(told):
            with lockstep.Cluster(brokers=1) as cluster:
                cluster._process.kill()
                cluster._process.wait()
                _ = 1 / 0
        self.assertIn("there is no recording", told.getvalue())

    def test_cluster_ends_with_its_program(self) -> None:
        script = "import lockstep, os; print(lockstep.Cluster(brokers=1).control, flush=True); os.kill(os.getpid(), 9)"
        here = os.path.dirname(os.path.abspath(__file__))
        said = subprocess.run([sys.executable, "-B", "-c", script], stdout=subprocess.PIPE, text=True, cwd=here)
        self.assertLess(said.returncode, 0)
        end = time.monotonic() + 10
        while can_connect(said.stdout.strip().removeprefix("http://")):
            self.assertLess(time.monotonic(), end, "the cluster goes on")
            time.sleep(0.05)

    def test_failure_leaves_a_recording_that_replays(self) -> None:
        told = StringIO()
        with self.assertRaises(ZeroDivisionError), redirect_stderr(told):
            with lockstep.Cluster(brokers=1):
                _ = 1 / 0
        found = re.search(r"replay (\S+)", told.getvalue())
        assert found
        self.assertTrue(found[1].startswith(tempfile.gettempdir()))
        program = os.environ.get("LOCKSTEP", "lockstep")
        subprocess.run([program, "verify", found[1]], check=True, stdout=subprocess.DEVNULL)
        os.remove(found[1])


if __name__ == "__main__":
    unittest.main()
