package schedule

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

// smallWorld is a small seed that is being drawn: three brokers, one feature, short timers and a
// few seconds. It costs a fraction of a large seed, and its faults meet the same partition.
//
// The function in the kind's row adds the feature to the options, and sets the other fields.
type smallWorld struct {
	*rand.Rand
	seed uint64
	turn uint64 // see turnIn
	o    *Options

	focus   event.Partition // the faults aim at its replicas
	quorum  bool            // they aim at the voters instead
	events  []event.Kind    // steps of the feature, which faults follow
	kinds   []Kind          // faults that suit the feature
	sorts   []sort          // of the groups of faults; nil: all
	clients []string        // hosts that faults cut off or delay
	extras  []Kind          // faults with a Beside that the seed has
	sizes   []int64         // of those faults; empty: as their Beside draws them
	// isCalm limits the faults that are not aimed at the feature's events. A feature with many steps
	// takes none of them while the cluster is down.
	isCalm bool
	// story has the faults of a situation that needs several of them in order; see stage.
	story []Fault
	// isStaged leaves the seed at most one ambush beside its story and its extras. More faults
	// would spoil the situation, or keep an admin client from its work.
	isStaged bool
	// hasNoAmbush takes that ambush too.
	hasNoAmbush bool
	// tune adapts the tiered topic and the consumer of old records to a story; may be nil.
	tune func(t *TopicOptions, late *ConsumerOptions)
}

// inTurn returns one of n scenarios. Consecutive default seeds of the kind get consecutive ones.
func (w *smallWorld) inTurn(n uint64) uint64 { return w.turn % n }

func (d *drawing) smallWorld(*rand.Rand) {
	name := d.kind.Name
	d.small = &smallWorld{
		Rand: virtual.Rand(d.Seed, name), seed: d.Seed, turn: turnIn(name, d.Seed), o: &d.Options,
	}
	d.small.drawOptions()
	d.kind.world(d.small)
}

// with switches to the stream of a feature.
func (w *smallWorld) with(r *rand.Rand) *smallWorld {
	w.Rand = r
	return w
}

func (d *drawing) smallFaults(r *rand.Rand) {
	d.Faults = append(d.Faults, d.small.with(r).drawFaults()...)
}

func (w *smallWorld) drawExtras() []Fault {
	faults := drawExtras(w.seed, w.extras, w.o)
	for i := range faults {
		if len(w.sizes) > 0 && slices.Contains(w.extras, faults[i].Kind) {
			faults[i].Size = pick(w.Rand, w.sizes...)
		}
	}
	return faults
}

// drawOptions draws what all small worlds begin with: one partition, a producer and a consumer.
func (w *smallWorld) drawOptions() {
	c := drawCluster(w.Rand)
	c.hurry()
	c.Brokers, c.Voters = 3, 3
	if c.Combined = w.IntN(2) == 0; !c.Combined {
		c.Voters = 1 // it survives the loss of all brokers, and each has a link to it
	}
	c.ReplicaLag, c.FetchWait = pickMillis(w.Rand, 1000, 1000, 3000), 500*time.Millisecond
	c.QuorumTimeout, c.AutoRebalance = time.Second, pickMillis(w.Rand, 1000, 300_000)
	c.RequestTimeout, c.DialTimeout = pickMillis(w.Rand, 1000, 2000, 10_000), time.Second
	c.MetadataAge = pickMillis(w.Rand, 500, 2000, 2000, 2000, 0, 0)
	c.SnapshotBytes, c.SegmentBytes, c.RetentionCheck = 20<<20, 0, 0
	c.Probes = w.IntN(6) / 5
	consumer := drawConsumer(w.Rand)
	consumer.Wait = 500 * time.Millisecond
	*w.o = Options{
		Cluster:   c,
		Topics:    []TopicOptions{{Name: "t0", Partitions: 1, RF: 3, MinISR: 2, SegmentBytes: 1 << 20}},
		Producers: []ProducerOptions{w.drawProducer(100, 200, 200, 200)},
		Consumers: []ConsumerOptions{consumer},
		For:       pickMillis(w.Rand, 6000, 8000), Settle: 90 * time.Second,
		Buggify: DrawBuggify(w.seed),
	}
	w.focus = firstPartition(w.topic())
}

// drawProducer draws a producer with acks=all and small records, at one of some intervals in ms.
func (w *smallWorld) drawProducer(intervals ...int) ProducerOptions {
	p := plainProducer()
	p.Interval, p.Idempotent = pickMillis(w.Rand, intervals...), w.IntN(2) == 0
	p.Records, p.Version = pick(w.Rand, 1, 4), pick(w.Rand, 7, 9, 12, 13)
	return p
}

func (w *smallWorld) topic() *TopicOptions { return &w.o.Topics[0] }
