package verdict

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/kafka/electionrule"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/schedule"
)

const (
	// calm is how long clients work before anything dies: as long as the system may take to write
	// back what was not synced.
	calm = 30 * time.Second
	// jitter is how much later than calm the trouble may come.
	jitter = 2 * time.Second
	// aftermath is how long clients are watched after what died is back.
	aftermath = 15 * time.Second
	// settle is how long the cluster may then take until all is well.
	settle = 5 * time.Minute
	// rebalance is leader.imbalance.check.interval.seconds. The shortest one has the first replica
	// lead from the start, and shows within the aftermath what else would come minutes later.
	rebalance = time.Second

	interval     = 100 * time.Millisecond // mean time between two writes
	busyInterval = 2 * time.Millisecond   // of a busy producer
	rush         = 300 * time.Millisecond // how long before and after the trouble it is busy
	fetchWait    = 100 * time.Millisecond // longest wait of a consumer's fetch
	commitEvery  = 500 * time.Millisecond // time between two commits of a group, or two transactions
)

// Schedule is the run of a seed in which a trouble strikes. What died comes back after a while. The
// seed draws where the replicas are, when the trouble comes, and all that the simulator leaves to
// chance.
func (s *Setup) Schedule(t Trouble, away time.Duration, seed uint64) *schedule.Schedule {
	r := virtual.Rand(seed, "verdict")
	l := s.layout(t)
	replicas := s.place(r, s.Topic.RF)
	struck := replicas[0]
	at := (calm + time.Duration(r.Int64N(int64(jitter)))).Truncate(time.Millisecond)
	o := schedule.Options{
		Cluster: s.cluster(&l), For: calm + jitter + away + aftermath, Settle: settle, Unbounded: true,
		Topics:    []schedule.TopicOptions{s.Topic.options("t0", l.replicaList(replicas))},
		Producers: s.producers(at),
		Consumers: []schedule.ConsumerOptions{{Wait: fetchWait, MaxBytes: 1 << 20, Version: 13}},
	}
	if t < Offsets && s.Producer.Acks == -1 && len(s.Distances) > 0 {
		o.Producers = append(o.Producers, s.crowd())
	}
	if s.Pipelining {
		o.Properties = append(o.Properties, config.KeyPipelining+"=true")
	}
	o.Properties = electionrule.With(o.Properties, s.ElectionRule)
	if s.LockstepDefaults {
		o.Properties = append(o.Properties, s.profile()...)
	}
	if s.Coordination {
		o.Properties = append(o.Properties, config.KeyCoordination+"=true")
	}
	if s.FetchPipelining {
		o.Properties = append(o.Properties, config.KeyFetchPipelining+"=true")
	}
	if s.FastFailover {
		o.Properties = append(o.Properties, schedule.FastFailover)
	}
	if s.hasSilence() {
		o.Properties = append(o.Properties, config.KeySilence+"="+millis(s.Silence))
	}
	switch t {
	case Offsets:
		replicas = s.place(r, s.Offsets.RF)
		struck = replicas[0]
		o.Offsets = s.Offsets.options(config.ConsumerOffsets, l.replicaList(replicas))
		o.Groups = []schedule.GroupOptions{group()}
	case State:
		replicas = s.place(r, s.State.RF)
		struck = replicas[0]
		o.Transactions.Version = schedule.NewestTxnVersion
		o.Transactions.Log = s.State.options(config.TransactionState, l.replicaList(replicas))
		o.Txns = []schedule.TxnOptions{transactions()}
	}
	if s.needsRacks(t) {
		s.addRacks(&o, &l)
	}
	return &schedule.Schedule{
		Build: schedule.Build(), Scenario: "verdict/" + t.String(), Seed: seed, Options: o,
		Faults: s.faults(t, &l, struck, at, away),
	}
}

// profile is lockstepd's defaults, apart from those that the topics have as their own values.
func (s *Setup) profile() []string {
	return []string{
		config.KeyDefaults + "=" + config.DefaultsLockstep,
		config.KeyJournalBytes + "=" + config.DefaultJournalBytes,
		"log.flush.interval.messages=" + forever,
		fmt.Sprint("offsets.topic.replication.factor=", s.Offsets.RF),
		fmt.Sprint("transaction.state.log.replication.factor=", s.State.RF),
	}
}

// options is the topic as a schedule has it, with one partition.
func (t *Topic) options(name, replicas string) schedule.TopicOptions {
	return schedule.TopicOptions{
		Name: name, Partitions: 1, RF: t.RF, MinISR: t.MinISR, Unclean: t.Unclean, Replicas: replicas,
		FlushMessages: t.FlushMessages, FlushTime: t.FlushTime, SegmentBytes: 1 << 20,
		Compact: config.IsInternal(name),
	}
}

// producers are one that writes all the time and, unless each record is waited for, one that is
// busy when the trouble comes: what is lost then are the records that no follower has yet, of which
// a slow producer hardly ever has one.
func (s *Setup) producers(at time.Duration) []schedule.ProducerOptions {
	p := &s.Producer
	steady := schedule.ProducerOptions{
		Acks: p.Acks, Idempotent: p.Idempotent, Interval: interval, Records: 1, Size: 20, Version: 9,
	}
	for _, d := range s.Distances {
		// A real producer would fill its batches. This one has a record in each, and they would
		// queue for its five requests in flight.
		steady.Interval = max(steady.Interval, d.RTT)
		if !s.Pipelining { // a leader then takes a round trip or two for each, one after the other
			steady.Interval = max(steady.Interval, 3*d.RTT)
		}
	}
	if steady.Acks == -1 {
		return []schedule.ProducerOptions{steady}
	}
	busy := steady
	busy.Interval = busyInterval
	busy.Keep = fmt.Sprintf("%d-%d", (at-rush)/busyInterval, (at+rush)/busyInterval)
	return []schedule.ProducerOptions{steady, busy}
}

// group is a consumer with Kafka's defaults that commits often.
func group() schedule.GroupOptions {
	g := schedule.PlainGroup()
	g.Members, g.Session, g.Rebalance, g.Commit = 1, 45*time.Second, 5*time.Minute, commitEvery
	return g
}

// transactions is a producer that does one small transaction after the other.
func transactions() schedule.TxnOptions {
	x := schedule.PlainTxn()
	x.IDs, x.Twins, x.Interval, x.Batches, x.Records, x.Aborts = 1, 1, commitEvery, 1, 1, 0
	return x
}

func (s *Setup) cluster(l *layout) schedule.ClusterOptions {
	c := schedule.DefaultCluster()
	c.Brokers, c.Voters, c.Combined = s.brokers(), s.controllers(), l.combined
	c.Session, c.Heartbeat, c.QuorumTimeout = s.Session, s.Heartbeat, s.QuorumTimeout
	c.ReplicaLag, c.FetchWait, c.AutoRebalance = s.ReplicaLag, s.FetchWait, rebalance
	c.RequestTimeout = s.Producer.RequestTimeout
	c.MetadataAge = 5 * time.Minute  // metadata.max.age.ms of clients
	c.Retransmit = 924 * time.Second // as Linux: the client's timeout comes first
	return c
}

// faults strike at a machine, and at those that share its fate.
func (s *Setup) faults(t Trouble, l *layout, struck int, at, away time.Duration) []schedule.Fault {
	var all []schedule.Fault
	strike := func(kind schedule.Kind, node int32) {
		label := fmt.Sprintf("%s/%d", kind, len(all))
		all = append(all, schedule.Fault{
			Label: label, Kind: kind, At: at, For: away, Target: schedule.NodeName(node),
		})
	}
	if t == Power {
		strike(schedule.Blackout, l.broker(struck))
		return all
	}
	for _, machine := range s.sharing(t, struck) {
		for _, node := range l.nodes[machine] {
			strike(t.kind(node), node)
		}
	}
	return all
}

// kind is how the trouble strikes a node. A disk that dies takes the machine down; the controller's
// part of it keeps its own.
func (t Trouble) kind(node int32) schedule.Kind {
	switch {
	case t == Process || t == rackCrash:
		return schedule.Kill
	case t == Disk && node < schedule.FirstVoter:
		return schedule.WipedDisk
	}
	return schedule.PowerLoss
}

// crowd stands for the other producers of a partition. It keeps the followers' fetches under way
// until shortly before the trouble, so that the latency is that of a busy partition.
func (s *Setup) crowd() schedule.ProducerOptions {
	const leastInterval, pause = 10 * time.Millisecond, 3 * time.Second
	p := schedule.ProducerOptions{Interval: leastInterval, Records: 1, Size: 20, Version: 9}
	for _, d := range s.Distances {
		p.Interval = max(p.Interval, d.RTT/4)
	}
	p.Keep = fmt.Sprintf("0-%d", (calm-pause)/p.Interval)
	return p
}

// isCrowd reports whether a producer is that of crowd, whose records do not count.
func isCrowd(o *schedule.Options, producer int) bool {
	return o.Producers[producer].Acks != o.Producers[0].Acks
}
