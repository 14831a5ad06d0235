package experiments

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/kafka/electionrule"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim"
)

// Plan is the schedule of a seed while a case changes it.
//
// It begins with three brokers, n1 to n3, and three controllers of their own; Kafka's default
// timeouts, but for clients, which wait 5 s for an answer and not 30; the topic t0 with one
// partition, which n1 leads, replicated three times, with min.insync.replicas 2; and a reader.
type Plan struct {
	*sim.Schedule
	Rand *rand.Rand // the same for each case of a seed
}

// The partition of the usual topic, as faults name its replicas.
const (
	leader   = "leader:t0/0"
	follower = "follower:t0/0"
)

func newPlan(e *Experiment, c *Case, seed uint64, rule string) *Plan {
	o := sim.Options{
		Cluster: sim.Canonical().Cluster, For: 30 * time.Second, Settle: 2 * time.Minute,
		Unbounded: true,
	}
	o.Cluster.Voters, o.Cluster.Combined = 3, false
	o.Cluster.MetadataAge = 5 * time.Minute
	o.Cluster.Retransmit = 924 * time.Second // as Linux: the client's timeout comes first
	o.Topics = []sim.TopicOptions{topic("t0", 3, 2)}
	o.Consumers = []sim.ConsumerOptions{{Wait: 100 * time.Millisecond, MaxBytes: 1 << 20,
		Version: 13}}
	s := &sim.Schedule{Build: sim.Build(), Scenario: e.Name, Seed: seed, Options: o}
	p := &Plan{Schedule: s, Rand: virtual.Rand(seed, "experiment")}
	c.Make(p)
	if rule == electionrule.Lockstepd && e.ownTiming && !p.Options.HasFastFailover() {
		p.Options.Properties = append(p.Options.Properties, config.KeyFastFailover+"=false")
	}
	p.Options.Properties = electionrule.ForExperiment(p.Options.Properties, rule)
	sim.SortFaults(p.Faults)
	return p
}

// topic is one with a partition, led by n1.
func topic(name string, rf, minISR int) sim.TopicOptions {
	replicas := "1,2,3,4,5"[:2*rf-1]
	return sim.TopicOptions{
		Name: name, Partitions: 1, RF: rf, MinISR: minISR, SegmentBytes: 1 << 20,
		Replicas: replicas,
	}
}

// The acks of producers.
const (
	acksAll  = -1
	acksOne  = 1
	acksNone = 0
)

func acksName(acks int) string {
	return map[int]string{acksNone: "0", acksOne: "1", acksAll: "all"}[acks]
}

// write adds a producer that makes a record every 50 ms on average; with acks=all it is idempotent.
func (p *Plan) write(acks int) *sim.ProducerOptions {
	p.Options.Producers = append(p.Options.Producers, sim.ProducerOptions{
		Acks: acks, Idempotent: acks == acksAll, Interval: 50 * time.Millisecond, Records: 1,
		Size: 20, Version: 9,
	})
	return &p.Options.Producers[len(p.Options.Producers)-1]
}

// The ends of the names of cases with keepBusy.
const oneFetch, severalFetches = ", one fetch", ", several fetches"

// keepBusy has a producer write every few milliseconds for the first seconds. The followers have one
// fetch in flight as in Apache Kafka, or several as in lockstepd, whatever the model is.
func (p *Plan) keepBusy(producer *sim.ProducerOptions, length time.Duration, fetches string) {
	producer.Interval = 5 * time.Millisecond
	producer.Keep = fmt.Sprintf("0-%d", length/producer.Interval)
	isOn := fmt.Sprint("=", fetches == severalFetches)
	p.Options.Properties = append(p.Options.Properties, config.KeyFetchPipelining+isOn)
	if fetches == severalFetches {
		p.Options.Properties = append(p.Options.Properties, config.KeyPipelining+isOn)
	}
}

// costsRoundTrips reports whether a busy partition's latency in ms is a round trip and a half with one
// fetch in flight, and little more than one with several.
func costsRoundTrips(t *Table, name, column string, rtt time.Duration) bool {
	ms := 1000 * rtt.Seconds()
	one, several := t.At(name+oneFetch, column)/ms, t.At(name+severalFetches, column)/ms
	return one > 1.3 && one < 1.8 && several > 1 && several < 1.15
}

// strike adds a fault; it begins up to a second after at, as the seed has it.
func (p *Plan) strike(k sim.Kind, at, d time.Duration, target string) *sim.Fault {
	at += time.Duration(p.Rand.Int64N(int64(time.Second))).Truncate(time.Millisecond)
	return p.strikeAt(k, at, d, target)
}

// strikeAt adds a fault that begins at the very moment.
func (p *Plan) strikeAt(k sim.Kind, at, d time.Duration, target string) *sim.Fault {
	p.Faults = append(p.Faults, sim.Fault{
		Label: fmt.Sprintf("%s/%d", k, len(p.Faults)), Kind: k, At: at, For: d, Target: target,
	})
	return &p.Faults[len(p.Faults)-1]
}

// split separates the hosts of a side from all other nodes and clients.
func (p *Plan) split(at, d time.Duration, side string) {
	p.strikeAt(sim.Split, at, d, "n1").Side = side
}
