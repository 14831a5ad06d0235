package schedule

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
)

// FailureCase is one place of a cluster that fails in one way, while a sentry measures the outages.
type FailureCase struct {
	Topology string `json:"topology"` // "combined" or "separate" controllers
	Way      string `json:"way"`
	// Place is a node (n1), a rack (r1), a link (n1-n2), one direction of it (n1>n2), or all links.
	Place string `json:"place"`
}

func (c FailureCase) String() string { return c.Topology + "/" + c.Way + "/" + c.Place }

// The topologies of a FailureCase. Both have three racks, each with two brokers and one voter.
const (
	combinedControllers = "combined"
	separateControllers = "separate"
)

// failurePlace is the nodes on the two sides of a failure.
type failurePlace struct {
	name            string
	shape           shape
	inside, outside []string
}

// shape is a set of sorts of place.
type shape uint8

const (
	aNode shape = 1 << iota
	aRack
	aLink
	aDirection
	allLinks

	machines = aNode | aRack
)

// FailureCases returns every place times every way to fail, in both topologies.
func FailureCases() (all []FailureCase) {
	for _, w := range failureWays {
		for _, topology := range []string{combinedControllers, separateControllers} {
			for _, p := range failurePlaces(zonedCluster(topology)) {
				if w.at&p.shape != 0 {
					all = append(all, FailureCase{topology, w.name, p.name})
				}
			}
		}
	}
	return all
}

func zonedCluster(topology string) *ClusterOptions {
	c := DefaultCluster()
	c.Brokers, c.Racks, c.Combined = 6, 3, topology == combinedControllers
	c.Retransmit = 15 * time.Minute // as Linux
	return &c
}

func failurePlaces(c *ClusterOptions) (all []failurePlace) {
	nodes := NodeNames(c)
	around := func(name string, s shape, isInside func(node string) bool) {
		p := failurePlace{name: name, shape: s, outside: slices.DeleteFunc(NodeNames(c), isInside)}
		p.inside = slices.DeleteFunc(NodeNames(c), func(n string) bool { return !isInside(n) })
		all = append(all, p)
	}
	for _, rack := range c.rackNames() {
		around(rack, aRack, func(node string) bool { return c.rackOfHost(node) == rack })
	}
	for _, a := range nodes {
		around(a, aNode, func(node string) bool { return node == a })
	}
	for i, a := range nodes {
		for j, b := range nodes {
			if i < j {
				all = append(all, failurePlace{a + "-" + b, aLink, []string{a}, []string{b}})
			}
			if i != j {
				all = append(all, failurePlace{a + ">" + b, aDirection, []string{a}, []string{b}})
			}
		}
	}
	return append(all, failurePlace{"all", allLinks, nodes, nodes})
}

// failureBegins is when the fault of a case begins: with a round of the sentry, after its setup.
const failureBegins = 3 * time.Second

// Schedule returns one of FailureCases as a schedule with default timeouts. The caller adds the
// properties of a model.
func (c FailureCase) Schedule(seed uint64) *Schedule {
	return c.withLag(seed, DefaultCluster().ReplicaLag)
}

func (c FailureCase) withLag(seed uint64, lag time.Duration) *Schedule {
	cluster, w := zonedCluster(c.Topology), c.way()
	cluster.ReplicaLag = lag
	places := failurePlaces(cluster)
	p := places[slices.IndexFunc(places, func(p failurePlace) bool { return p.name == c.Place })]
	s := &Schedule{Scenario: c.String(), Seed: seed, Options: zonedOptions(cluster)}
	lasts, sentry := min(w.sort.lasts, 3*lag+2*time.Second), &s.Options.Sentry
	s.Options.For, sentry.Interval = failureBegins+lasts, w.sort.interval
	if w.sort.onlySlows {
		sentry.Timeout = lag / 2
	}
	for i, f := range w.faults(p) {
		f.Label, f.At, f.For = fmt.Sprintf("%s/%d", f.Kind, i), failureBegins, lasts
		s.Faults = append(s.Faults, f)
	}
	return s
}

func (c FailureCase) way() *failureWay {
	isNamed := func(w failureWay) bool { return w.name == c.Way }
	return &failureWays[slices.IndexFunc(failureWays, isNamed)]
}

// zonedOptions has the sentry, and one slow client of each sort, whose histories are checked.
func zonedOptions(c *ClusterOptions) Options {
	o := Options{
		Cluster: *c, Settle: 90 * time.Second, Sentry: plainSentry(), Offsets: PlainOffsets(),
		Transactions: PlainTransactions(), Shares: PlainShares(),
		Topics:    []TopicOptions{{Name: "t0", SegmentBytes: 1 << 20}},
		Producers: []ProducerOptions{plainProducer()}, Groups: []GroupOptions{PlainGroup()},
		Txns: []TxnOptions{PlainTxn()},
		// A schedule sets the session timeout, which turns off the default silence timeout.
		Properties: []string{config.KeySilence + "=2000", config.KeyCutOffHandOver + "=true"},
	}
	o.Producers[0].Idempotent, o.Producers[0].Interval = true, time.Second
	o.Groups[0].Members, o.Groups[0].Commit = 1, 2*time.Second
	o.Txns[0].Interval = 3 * time.Second
	o.Shares.Members, o.Shares.Lock = 1, 5*time.Second

	// Each broker leads a partition of each ring. Both rings together use every link between racks.
	near, far := ring(c.Brokers, 1, 2), ring(c.Brokers, 5, 4)
	for _, t := range []*TopicOptions{&o.Offsets, &o.Transactions.Log, &o.Shares.Log} {
		t.spread(near)
	}
	o.Sentry.Topic.spread(slices.Concat(near, near, far))
	o.Topics[0].spread(far[:2])
	return o
}

// ring returns an assignment for each broker: itself, and the brokers at some distances after it.
func ring(brokers int, distances ...int) (assignments []string) {
	for i := range brokers {
		replicas := strconv.Itoa(1 + i)
		for _, d := range distances {
			replicas += "," + strconv.Itoa(1+(i+d)%brokers)
		}
		assignments = append(assignments, replicas)
	}
	return assignments
}

func (t *TopicOptions) spread(assignments []string) {
	t.Partitions, t.RF, t.MinISR = len(assignments), 3, 2
	t.Replicas = strings.Join(assignments, "/")
}
