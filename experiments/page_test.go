package experiments

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/experiments/availability"
)

var update = flag.Bool("update", false, "regenerate docs/experiments.md")

// pageHead has ' for the backquote.
const pageHead = `# Experiments

Each experiment answers one question about Kafka with runs of the production core in the
[simulator](simulator.md). It prints a table, and checks its statements against the numbers.

    $ lockstep experiment cap                       # the table
    $ lockstep experiment cap --svg cap.svg         # the picture
    $ lockstep experiment loss --seeds 1000 --json  # narrower intervals, and a link to a run of each case
    $ lockstep experiment acks --case all --schedule >run.txt && lockstep replay run.txt

The exit code is 1 if the numbers refute a statement or a run violates a guarantee. In the JSON,
'case' and 'column' are stable names, and 'label' is the text of the table. [Common claims](CLAIMS.md)
are checked with these experiments. Fewer seeds than the default can refute a true statement by chance.
'lockstep replay' accepts a link of the JSON, in quotes.

## CAP: network partitions

'lockstep experiment cap' splits the network in two for 60 s. No process fails. Side A has the
original leader and side B both followers. Each side has a producer and a consumer.

| Scenario | Controllers | Setting that decides | Effect |
|---|---|---|---|
| 1. The leader is isolated | side B | 'acks' | With 'acks=1' side A stays available, and all its writes are lost. With 'acks=all' it is unavailable, and nothing is lost. |
| 2. The followers are isolated | side A | 'min.insync.replicas' | With 1, 'acks=all' continues on side A. With 2 it stops, and consumers do not see writes with 'acks=1'. |
| 3. First 2, then 1 | side A, then B | 'unclean.leader.election.enable' | With 'true' side B elects an out-of-sync leader, and even writes with 'acks=all' are lost. With 'false' it waits. |

| Preset | 'acks' | 'min.insync.replicas' | 'unclean.leader.election.enable' | 'flush.messages' |
|---|---|---|---|---|
| AP | 1 | 1 | true | default |
| CP | all | 2 | false | default |
| CP+D | all | 2 | false | 1 |

The names are shorthand. CP loses no acknowledged write, but its reads are not linearizable: an
isolated leader serves stale reads. AP is not available on a side that has no leader.

Power loss is a different failure, which CAP does not cover. 'lockstep experiment durability' shows
it: when all replicas lose power at once, only an fsync before the acknowledgement (CP+D) helps.

## Sites

'lockstep experiment sites' spreads one cluster over [sites](schedules.md#racks-and-sites). A round
trip takes 10 ms between A and B, and 40 ms to C. A has the leader. Then A or B loses power, or A is
cut off.

| Layout | Replicas in A, B, C | Voters | 'acks=all' waits for | Survives the loss of |
|---|---|---|---|---|
| one site | 3, 0, 0 | 3, 0, 0 | no other site | nothing |
| two sites | 2, 2, 0 | 2, 1, 0 | B | B, but not A |
| two sites, equal voters | 2, 2, 0 | 2, 2, 0 | B | neither |
| two sites and a tie-breaker | 2, 2, 0 | 1, 1, 1 | B | A or B |
| three sites | 1, 1, 1 | 1, 1, 1 | C | A or B |
| a [standby](standby.md) in B | 3, 0, 0 | 3, 0, 0 | no other site | B; A by a promotion |

Electing a leader takes a majority of the voters, and at most one of two sites has it. The records
survive in the other site, but it gets a leader only when the majority returns, or when an operator
[recovers the quorum](recovery.md#a-lost-majority).

The row 'standby, promoted at once' runs the followers of 'lockstepd standby' in B, with a cut a
second. When A loses power, the nodes in B are promoted one after the other. Then they start, and so
do the producers.

- The outage lasts from the power loss to the first write that the promoted cluster acknowledges.
  It excludes the time to decide, the redirection of the clients, and CPU time. The stretched
  clusters need no operator. [Performance](figures.md#standby) has a promotion on real machines.
- A record is lost if A acknowledged it and the promoted cluster lacks it. The number of those grows
  with the distance, because a cut takes more than ten round trips.

## Measures

The experiments, the lessons and the web UI share these [definitions](../sim/measure/measure.go).

| Measure | Definition |
|---|---|
| availability | Share of the requests begun while a fault is active that succeed within 1 s. A write begins when the producer creates a batch; a read begins every 100 ms. A consumer whose fetches wait longer than 500 ms gets that wait plus 500 ms. |
| longest outage | Longest time without a successful request, from the first fault until the clients stop. |
| lost | Acknowledged records that no consumer can read after all faults have healed. With 'acks=0', a sent record counts as acknowledged. |
| stale reads | Share of the fetch responses during a fault that are empty, although a record newer than the consumer has seen was acknowledged more than 1 s before. |
| consumer lag | Largest age difference between the newest acknowledged record and the newest one that the consumer has seen, at an empty fetch response. |
| latency | Time from creating a batch to its acknowledgement: median (p50) or 99th percentile (p99). |

## Setup

Unless a case changes it, the cluster has three brokers, three dedicated controllers, and one
partition with replication factor 3 and 'min.insync.replicas=2'. Brokers have the default timeouts
of Kafka. Clients have 'request.timeout.ms=5000' instead of 30000. Computation takes no simulated time.
No experiment covers MirrorMaker.

The cluster has the rules of Apache Kafka. '--model lockstepd' selects
[those of lockstepd](simulator.md#which-broker-is-simulated), and '--election-rule most-complete' only
[its elections](recovery.md#elections-after-an-outage). Only a case that sets them has the silence
timeout and the reports of stalled links.

## All experiments

All experiments but one name a [mutant](campaigns.md#the-mutant-suite), a planted bug. With that bug in the core, the
experiment must exit with 1. 'make experiments' checks that. It builds the core once for each mutant,
and shows its progress on a terminal. Each build takes a minute or two on two cores.
`

func page() string {
	var b strings.Builder
	b.WriteString(strings.ReplaceAll(pageHead, "'", "`"))
	fmt.Fprintf(&b, "\n### `availability`\n\n%s It compares 28 configurations, and has no mutant.\n",
		availability.Doc)
	for _, e := range All() {
		fmt.Fprintf(&b, "\n### `%s`\n\n%s (Mutant %s.)\n\n", e.Name, e.Question, e.Mutant)
		for _, c := range e.Shape {
			fmt.Fprintf(&b, "- %s\n", c.Text)
		}
	}
	return b.String()
}

func TestPageOfExperimentsIsUpToDate(t *testing.T) {
	const name = "../docs/experiments.md"
	if *update {
		if err := os.WriteFile(name, []byte(page()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if is, err := os.ReadFile(name); err != nil || string(is) != page() {
		t.Errorf("%v; regenerate it: go test ./experiments -run Page -update", err)
	}
}
