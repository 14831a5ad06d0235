"""A Kafka cluster for a test: it starts in milliseconds, and the test decides what breaks.

    with lockstep.Cluster(topics=["orders:3"]) as cluster:
        producer = KafkaProducer(bootstrap_servers=cluster.brokers)
        ...
        cluster.kill("leader:orders/0")
        cluster.wait_for_leader("orders")

Any Kafka client works. A Cluster runs the program lockstep: $LOCKSTEP, or the one on the PATH. If the
block raises an exception, the run's recording is saved to a file for "lockstep replay FILE". Under
"lockstep test" the cluster has the faults of that run. pytest users get the fixture lockstep_cluster.

Nodes are named n1, n2 and so on, or by their role: "controller", "leader:orders/0". CLIENTS is the host
of all clients.
"""

from .cluster import CLIENTS, Cluster, Error, Requests

__all__ = ["CLIENTS", "Cluster", "Error", "Requests"]
