package schedule

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
)

// An availability seed has a light load, no buggify site, and at most two faults that are long or
// permanent. The cluster has time to react to them, so the checkers A1 to A11 can time the
// reaction, and can require that nothing happens after it.

// clientCut is the label of the fault that isolates a client.
const clientCut = "isolate/client"

func (d *drawing) availabilityWorld(r *rand.Rand) {
	d.Options = drawLightOptions(r)
	s, o, kind := d.Schedule, &d.Options, d.kind
	isQuiet, n := kind.family == quietFamily, r.IntN(16)
	if kind.tiered {
		n = max(n, 5) // the checkers of quotas and throttles count on every byte of the run
	}
	switch {
	case isQuiet:
		s.drawQuietFailure(r)
	case n < 2:
		o.drawQuotas(r)
	case n < 4:
		s.drawThrottle(r)
	case n == 4:
		o.drawBusyPartition(r)
	case n < 9:
		s.drawLongFaults(r, drawPartition(r, o))
	default:
		s.drawCoordinated(r)
	}
}

// drawLightOptions draws a cluster that survives the loss of any node, and two slow clients.
func drawLightOptions(r *rand.Rand) Options {
	c := drawCluster(r)
	c.Brokers, c.Voters = pick(r, 3, 3, 3, 3, 4, 5), 3
	if c.Brokers == 5 && c.Combined {
		c.Voters = 5
	}
	c.Session = pickMillis(r, 1500, 3000, 3000, 6000, 9000)
	c.Heartbeat, c.ReplicaLag = c.Session/4, pickMillis(r, 1000, 1000, 3000, 30_000)
	c.FetchWait, c.RetentionCheck, c.CleanerBackoff = 500*time.Millisecond, 0, 0
	c.RequestTimeout, c.DialTimeout = 2*time.Second, 2*time.Second
	topic := TopicOptions{
		Name: "t0", Partitions: pick(r, 1, 2, 3), RF: 3, MinISR: pick(r, 1, 2, 2, 2),
		SegmentBytes: 1 << 20,
	}
	producer, consumer := plainProducer(), PlainConsumer()
	producer.Interval, producer.Idempotent = 400*time.Millisecond, r.IntN(2) == 0
	consumer.Wait, consumer.Sessions = 2*time.Second, true
	return Options{
		Cluster: c, Topics: []TopicOptions{topic},
		Producers: []ProducerOptions{producer}, Consumers: []ConsumerOptions{consumer},
		For: 16 * time.Second, Settle: 90 * time.Second,
		// A follower then gives up a fetch from a silent leader soon enough for a short run.
		Properties: []string{"replica.socket.timeout.ms=4000"},
	}
}

// drawLongFaults draws no, one or two faults around a partition, and makes the run long enough
// for the reaction and a calm stretch after it. The second fault begins during the reaction to the
// first, or after it.
func (s *Schedule) drawLongFaults(r *rand.Rand, p event.Partition) {
	o := &s.Options
	at := span{2 * time.Second, 5 * time.Second}.draw(r)
	reaction := o.Cluster.Session + 4*time.Second
	for i := range pick(r, 0, 1, 1, 1, 1, 1, 2, 2, 2, 2) {
		f := drawLongFault(r, p)
		f.Label, f.At = fmt.Sprintf("%s/%d", f.Kind, i), at
		if f.Permanent = slices.Contains(permanentKinds, f.Kind) && r.IntN(3) > 0; !f.Permanent {
			f.For = reaction + span{0, 6 * time.Second}.draw(r)
		}
		s.Faults = append(s.Faults, f)
		o.For = max(o.For, (at + max(f.For, reaction) + 12*time.Second).Truncate(time.Second))
		at += pick(r, span{0, o.Cluster.Session}, span{reaction, 2 * reaction}).draw(r)
	}
}

func drawLongFault(r *rand.Rand, p event.Partition) Fault {
	leader, follower := of(RoleLeader, p), of(RoleFollower, p)
	f := Fault{
		Kind: pick(r, Kill, Kill, PowerLoss, Pause, Isolate, IsolateNodes, CleanRestart,
			FailingDisk, FrozenDisk),
		Target: pick(r, leader, leader, follower, RoleController),
	}
	switch f.Kind {
	case FrozenDisk: // with Kafka's timing a leader whose disk hangs is not replaced
		f.Target = follower
	case FailingDisk: // an idle controller would not notice
		f.Target = pick(r, leader, follower)
	}
	return f
}

// drawCoordinatedClients adds a group or transactions. It returns the partition of their
// coordinator, and one of their clients.
func (o *Options) drawCoordinatedClients(r *rand.Rand) (home event.Partition, client string) {
	o.Offsets = PlainOffsets()
	home = o.HomeOf(ShareGroup)
	switch r.IntN(7) {
	case 0:
		o.Shares, client = PlainShares(), SharerName(1)
	case 1:
		o.Cluster.Threads = 2
		fallthrough
	case 2, 3, 4:
		o.Groups = []GroupOptions{drawLightGroup(r)}
		client = MemberName(0)
	default:
		o.Offsets, o.Transactions = TopicOptions{}, PlainTransactions()
		o.Transactions.Version = pick(r, 1, 2, 2)
		x := PlainTxn()
		x.Interval, x.Timeout, x.Hold = 300*time.Millisecond, 2*time.Second, 1500*time.Millisecond
		o.Txns, o.Consumers[0].Committed = []TxnOptions{x}, true
		home, client = o.transactionPartition(TransactionalID(0)), TransactorName(0)
	}
	return home, client
}

// drawCoordinated adds a group or transactions. Their coordinator fails, or one of their clients.
func (s *Schedule) drawCoordinated(r *rand.Rand) {
	o := &s.Options
	home, client := o.drawCoordinatedClients(r)
	o.For, o.Producers[0].Interval = 24*time.Second, time.Second
	cutsClient := r.IntN(2) == 0
	if !cutsClient || r.IntN(3) == 0 {
		s.drawLongFaults(r, home)
	}
	if cutsClient && len(s.Faults) < 2 {
		at := span{3 * time.Second, 6 * time.Second}.draw(r)
		if len(o.Txns) > 0 { // a cut rarely meets an open transaction, so the client abandons some
			o.Txns[0].Hold, at = 20*time.Second, at+9*time.Second
		}
		s.Faults = append(s.Faults, Fault{
			Label: clientCut, Kind: Isolate, Target: client,
			At: at, For: o.For - at,
		})
	}
}

func drawLightGroup(r *rand.Rand) GroupOptions {
	g := PlainGroup()
	g.Members, g.Deaths, g.Commit = pick(r, 2, 3), r.IntN(2), 2*time.Second
	g.Session, g.Rebalance = pickMillis(r, 1500, 3000), pickMillis(r, 1000, 2000)
	g.Protocol = pick(r, "", "", NativeProtocol, NativeProtocol, BothProtocols)
	g.Static = g.Protocol != BothProtocols && r.IntN(3) == 0
	return g
}

// drawQuotas has the producer and the consumer want more than their quotas allow.
func (o *Options) drawQuotas(r *rand.Rand) {
	o.Topics[0].Partitions, o.For = 1, 24*time.Second
	p, c := &o.Producers[0], &o.Consumers[0]
	p.Interval, p.Size, p.Quota = 100*time.Millisecond, 400, pick(r, 2000, 3000)
	c.MaxBytes, c.Quota = 500, pick(r, 700, 1000)
}

// drawBusyPartition has records arrive much faster than a follower's fetch makes its round trip.
// A follower then keeps up, but hardly ever fetches at the leader's current log end offset.
func (o *Options) drawBusyPartition(r *rand.Rand) {
	o.Cluster.MaxLinkDelay, o.Cluster.DiskSync = 20*time.Millisecond, time.Millisecond
	o.Cluster.ReplicaLag, o.Cluster.FetchWait = 500*time.Millisecond, 100*time.Millisecond
	o.For, o.Consumers, o.Topics[0].Partitions = 6*time.Second, nil, 1
	p := plainProducer()
	p.Acks, p.Interval = 1, 10*time.Millisecond
	// One connection would deliver its requests in bursts.
	o.Producers = slices.Repeat([]ProducerOptions{p}, pick(r, 3, 4))
}

// drawThrottle moves a replica that holds more than the throttle lets it copy during the run.
func (s *Schedule) drawThrottle(r *rand.Rand) {
	o := &s.Options
	o.Cluster.Brokers, o.Topics[0].Partitions = max(o.Cluster.Brokers, 4), 1
	o.For, o.Consumers = 28*time.Second, nil
	o.Properties = append(o.Properties,
		"replica.fetch.max.bytes=1200", fmt.Sprint("replication.quota.window.num=", QuotaWindows))
	p := &o.Producers[0]
	p.Interval, p.Size, p.Keep = 25*time.Millisecond, 1000, "1-100"
	s.Faults = []Fault{{
		Label: ThrottledReassign.String() + "/0", Kind: ThrottledReassign,
		At: 4 * time.Second, For: o.For - 4*time.Second,
		Target: of(RoleLeader, drawPartition(r, o)),
		Size:   r.Int64N(WaysToReassign) + WaysToReassign*pick[int64](r, 2000, 3000),
		Side:   pick(r, RoleLeader, RoleFollower),
	}}
}
