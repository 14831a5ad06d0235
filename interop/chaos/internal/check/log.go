package check

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lockstep/lockstep/interop/chaos/internal/history"
	"github.com/lockstep/lockstep/interop/chaos/internal/segment"
)

// place is an offset of a partition.
type place struct {
	history.Partition
	offset int64
}

func placeOf(e *history.Event) place { return place{e.Partition, e.Offset} }

func (p place) String() string { return fmt.Sprintf("offset %d of %s", p.offset, p.Name()) }

// record is the part of a stored record that compaction does not change.
type record struct {
	place
	id, key       string
	sum           uint32
	producer      int64
	leaderEpoch   int32
	transactional bool
	control       bool
}

func recordsOf(p history.Partition, b *segment.Batch) []record {
	records := make([]record, len(b.Decoded))
	for i, r := range b.Decoded {
		records[i] = record{
			place: place{p, b.FirstOffset + int64(r.OffsetDelta)},
			key:   string(r.Key),
			sum:   history.Sum(r.Key, r.Value, b.FirstTimestamp+r.TimestampDelta64),

			producer: b.ProducerID, leaderEpoch: b.PartitionLeaderEpoch,
			transactional: b.Attributes&segment.Transactional != 0,
			control:       b.Attributes&segment.Control != 0,
		}
		if len(r.Headers) == 1 {
			records[i].id = string(r.Headers[0].Value)
		}
	}
	return records
}

// commitKey is the key of a commit marker: version 0, type 1.
const commitKey = "\x00\x00\x00\x01"

// state is the outcome of a record according to the markers in its log.
type state int

const (
	open    state = iota
	visible       // committed, or not part of a transaction
	aborted
	marker
)

// partitionLog is the union of a partition's replicas and remote segments.
type partitionLog struct {
	history.Partition
	end     int64 // the final high watermark
	batches map[int64]*segment.Batch
	records map[int64]record

	// resolve sets these.
	ordered []record
	states  map[int64]state
	latest  map[string]int64 // the offset of each key's last visible record
}

func (l *partitionLog) compacted() bool {
	return l.Topic == history.Compacted ||
		l.Topic == "__consumer_offsets" || l.Topic == "__transaction_state"
}

// resolve gives each transactional record the outcome of its producer's next marker.
func (l *partitionLog) resolve() {
	l.states, l.latest = map[int64]state{}, map[string]int64{}
	for _, offset := range slices.Sorted(maps.Keys(l.records)) {
		l.ordered = append(l.ordered, l.records[offset])
	}
	next := map[int64]state{}
	for _, r := range slices.Backward(l.ordered) {
		s := visible
		switch {
		case r.control && r.key == commitKey:
			s, next[r.producer] = marker, visible
		case r.control:
			s, next[r.producer] = marker, aborted
		case r.transactional:
			s = next[r.producer]
		}
		l.states[r.offset] = s
		if s == visible {
			l.latest[r.key] = max(l.latest[r.key], r.offset)
		}
	}
}

// superseded reports whether a later value lets compaction remove the key's record at offset.
func (l *partitionLog) superseded(key string, offset int64) bool {
	return l.compacted() && l.latest[key] > offset
}

// stored returns the records of the clients' topics, without markers.
func (c *checker) stored() []record {
	var records []record
	for _, l := range c.logs {
		if !slices.Contains(history.Topics(), l.Topic) {
			continue
		}
		for _, r := range l.ordered {
			if !r.control {
				records = append(records, r)
			}
		}
	}
	return records
}

func (c *checker) stateOf(r record) state { return c.byName[r.Partition].states[r.offset] }
