package apprun

import (
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/cluster"
)

// sighting is a record of a topic, or a line of an instance's standard output.
type sighting struct {
	at        scheduler.Instant // when the run saw it first
	stream    string            // a partition, or one start of an instance: it has an order
	partition event.Partition
	offset    int64 // -1 for a line
	output    int   // its index in Options.Outputs
	ids       []id
	state     txnState
}

// txnState is the state of a record's transaction.
type txnState uint8

const (
	committed txnState = iota // also without a transaction
	undecided
	aborted
)

// topicReader reads a topic from the disks of its leaders, up to the high watermarks.
type topicReader struct {
	name      string
	output    int // of its sightings
	samples   *Samples
	sightings []sighting // those of a partition are in its order
	taken     int        // sightings of an input that the ledger has
	next      []int64    // by partition
	// open has the indexes of the sightings in each open transaction.
	open    map[transaction][]int
	scratch record.Scratch
}

type transaction struct {
	partition int32
	producer  int64
}

func newTopicReader(name string, output int, samples *Samples) *topicReader {
	return &topicReader{name: name, output: output, samples: samples, open: map[transaction][]int{}}
}

// read adds what is new. It runs on the simulation's loop.
func (t *topicReader) read(c *cluster.Cluster) {
	for index := int32(0); ; index++ {
		p := event.Partition{Topic: t.name, Index: index}
		if c.Registration(p) == nil {
			return
		}
		if int(index) == len(t.next) {
			t.next = append(t.next, 0)
		}
		if leader := c.Leader(p); leader != nil && leader.Up() {
			t.readPartition(c, leader.ID, p)
		}
	}
}

func (t *topicReader) readPartition(c *cluster.Cluster, node int32, p event.Partition) {
	log := c.Replica(node, p)
	if log == nil || log.HighWatermark() <= t.next[p.Index] {
		return
	}
	names := slices.Sorted(slices.Values(c.Files(node, log.TopicID(), p.String()+"/")))
	for _, name := range names {
		if !cluster.IsSegment(name) {
			continue
		}
		for rest := c.File(node, log.TopicID(), name); len(rest) > 0; {
			batch, next, err := record.Parse(rest)
			if err != nil || batch.NextOffset() > log.HighWatermark() {
				return
			}
			if rest = next; batch.NextOffset() > t.next[p.Index] {
				t.next[p.Index] = batch.NextOffset()
				t.add(p, batch, c.World.Now())
			}
		}
	}
}

func (t *topicReader) add(p event.Partition, batch record.Batch, now scheduler.Instant) {
	txn := transaction{p.Index, batch.ProducerID()}
	if batch.IsControl() {
		state := aborted
		if marker, _ := record.ParseMarker(batch); marker.Commit {
			state = committed
		}
		for _, i := range t.open[txn] {
			t.sightings[i].state = state
		}
		delete(t.open, txn)
		return
	}
	_ = batch.Each(&t.scratch, func(r record.Record) error { // the broker has validated it
		s := sighting{
			at: now, stream: p.String(), partition: p, output: t.output,
			offset: batch.BaseOffset() + int64(r.OffsetDelta),
			ids:    t.samples.find(t.samples.find(nil, r.Key), r.Value),
		}
		for _, h := range r.Headers {
			s.ids = t.samples.find(s.ids, h.Value)
		}
		if batch.IsTransactional() {
			s.state, t.open[txn] = undecided, append(t.open[txn], len(t.sightings))
		}
		t.sightings = append(t.sightings, s)
		return nil
	})
}

// reread reads the topic from its start: an unclean election can remove records that read has
// seen. The records that are still there keep their times.
func (t *topicReader) reread(c *cluster.Cluster) {
	seen := map[place]scheduler.Instant{}
	for _, s := range t.sightings {
		seen[place{s.partition, s.offset}] = s.at
	}
	*t = *newTopicReader(t.name, t.output, t.samples)
	t.read(c)
	for i := range t.sightings {
		s := &t.sightings[i]
		if at, ok := seen[place{s.partition, s.offset}]; ok {
			s.at = at
		}
	}
}
