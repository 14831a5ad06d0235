package backup

import (
	"encoding/binary"
	"sort"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/sim/internal/inspect"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
	"github.com/lockstep/lockstep/sim/internal/oracle"
	"github.com/twmb/franz-go/pkg/kbin"
)

// diskLog is a replica's committed log as both tiers have it. It is valid until the next event.
type diskLog struct {
	start   int64
	batches []record.Batch
	// of transactional batches, by base offset, if they have a marker
	outcomes map[int64]logmodel.Outcome
}

// readLog returns nil if the node does not have the log open.
func readLog(in inspect.Inspector, node int32, id event.Partition) *diskLog {
	r := in.Replica(node, id)
	if r == nil {
		return nil
	}
	l := &diskLog{start: r.LogStartOffset(), outcomes: map[int64]logmodel.Outcome{}}
	next, open := l.start, map[int64][]int64{}
	read := func(segment []byte, end int64) {
		b, rest, err := record.Parse(segment)
		for ; err == nil && b.NextOffset() <= end; b, rest, err = record.Parse(rest) {
			if b.NextOffset() > next { // else it is deleted, or another segment has it too
				next = b.NextOffset()
				l.add(b, open)
			}
		}
	}
	if store, ok := in.(bucket); ok && logmodel.LocalStartOf(r) > l.start {
		store.EachObject(func(key string, content []byte) {
			k, _ := oracle.ParseObjectKey(key)
			if k.Suffix == "log" && k.IsOf(id.Topic, r.TopicID(), id.Index) {
				read(content, logmodel.LocalStartOf(r))
			}
		})
	}
	for _, name := range in.Files(node, r.TopicID(), id.String()+"/") {
		if strings.HasSuffix(strings.TrimSuffix(name, ".swap"), ".log") {
			read(in.File(node, r.TopicID(), name), r.HighWatermark())
		}
	}
	return l
}

// bucket is an Inspector of a cluster that may have tiered storage.
type bucket interface {
	// EachObject visits the objects in the order of their keys.
	EachObject(visit func(key string, content []byte))
}

func (l *diskLog) add(b record.Batch, open map[int64][]int64) {
	l.batches = append(l.batches, b)
	producer := b.ProducerID()
	switch {
	case b.IsControl():
		outcome := logmodel.Aborted
		if m, _ := record.ParseMarker(b); m.Commit {
			outcome = logmodel.Committed
		}
		for _, base := range open[producer] {
			l.outcomes[base] = outcome
		}
		delete(open, producer)
	case b.IsTransactional() && b.Count() > 0:
		open[producer] = append(open[producer], b.BaseOffset())
	}
}

// batchAt returns the batch with a base offset, or nil.
func (l *diskLog) batchAt(base int64) record.Batch {
	i := sort.Search(len(l.batches), func(i int) bool { return l.batches[i].BaseOffset() >= base })
	if i == len(l.batches) || l.batches[i].BaseOffset() != base {
		return nil
	}
	return l.batches[i]
}

// each visits the records of all batches but markers.
func (l *diskLog) each(visit func(b record.Batch, r record.Record)) {
	var scratch record.Scratch
	for _, b := range l.batches {
		if !b.IsControl() {
			_ = b.Each(&scratch, func(r record.Record) error { // P8 is about corrupt batches
				visit(b, r)
				return nil
			})
		}
	}
}

// shareKey is a partition of a share group.
type shareKey struct {
	group     string
	topic     [16]byte
	partition int32
}

// shareStates reads a partition of __share_group_state. For each key with a snapshot it returns the
// offset after the last record that the state has been about.
// deletedAt has the offset after the batch with each key's last tombstone.
func (l *diskLog) shareStates() (states, deletedAt map[shareKey]int64) {
	const snapshot = 0 // the other version of a key is that of an update
	states, deletedAt = map[shareKey]int64{}, map[shareKey]int64{}
	l.each(func(b record.Batch, r record.Record) {
		k, v := kbin.Reader{Src: r.Key}, kbin.Reader{Src: r.Value}
		kind := k.Int16()
		key := shareKey{group: k.String(), topic: k.Uuid(), partition: k.Int32()}
		if r.Value == nil {
			delete(states, key)
			deletedAt[key] = b.NextOffset()
			return
		}
		reached, exists := states[key]
		if kind == snapshot {
			v.Span(2 + 3*4) // the version and three epochs
			reached, exists = v.Int64(), true
			v.Span(2 * 8) // two timestamps
		} else {
			v.Span(2 + 2*4) // the version and two epochs
			reached = max(reached, v.Int64())
		}
		for n := v.CompactArrayLen(); n > 0 && v.Ok(); n-- {
			state := v.Span(2*8 + 1 + 2 + 1) // two offsets, the state, the count and no tags
			reached = max(reached, int64(binary.BigEndian.Uint64(state[8:]))+1)
		}
		if exists {
			states[key] = reached
		}
	})
	return states, deletedAt
}
