package backup

import (
	"encoding/binary"
	"maps"
	"slices"
	"sort"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// tail is what the search for a cut needs to know about the batches of one log. It follows open
// transactions through the whole log, and keeps details only of the window: the batches that were
// copied since openWindow.
type tail struct {
	topic string
	open  map[int64]run // by producer id: transactional batches without a marker so far
	txns  *txnLog       // of __transaction_state
	// named has the partitions that the coordinator's records refer to; nil: not collected yet.
	named map[event.Partition]bool

	isOpen        bool
	begin         position
	openAtBegin   map[int64]run
	batches       []tailBatch
	hasGap        bool // retention or compaction removed records before they were copied
	hasShareSetup bool // a share group began or ceased to use a partition
}

// tailBatch is a batch in the window.
type tailBatch struct {
	record.Header
	after    position
	isCommit bool         // of a marker
	offsets  []commit     // that a transactional batch of __consumer_offsets commits
	content  record.Batch // of a transactional batch of __consumer_offsets
}

// commit is a group's offset for a partition.
type commit struct {
	partition event.Partition
	offset    int64
}

// run is what one transaction wrote to one partition.
type run struct {
	first, last int64 // base offsets of its batches with records; -1: there is only a marker
	epoch       int16 // producer epoch of the marker or, without one, of the last batch
	marker      *tailBatch
}

func newTail(topic string) tail {
	t := tail{topic: topic, open: map[int64]run{}}
	if topic == config.TransactionState {
		t.txns = &txnLog{current: map[string]*transaction{}}
	}
	return t
}

// collectNames forgets which partitions were named so far, and closes the window.
func (t *tail) collectNames() {
	t.named, t.isOpen, t.batches = map[event.Partition]bool{}, false, nil
}

func (t *tail) openWindow(at position) {
	t.isOpen, t.begin, t.openAtBegin = true, at, maps.Clone(t.open)
	t.batches, t.hasGap, t.hasShareSetup = nil, false, false
	if t.txns != nil {
		t.txns.forgetCompleted()
	}
}

func (t *tail) add(b record.Batch, after position) {
	x := tailBatch{Header: b.Header(), after: after}
	if x.IsTransactional() {
		extendRun(t.open, &x)
	}
	switch {
	case x.IsControl():
		m, _ := record.ParseMarker(b)
		x.isCommit = m.Commit
	case t.txns != nil:
		t.txns.add(b, t.isOpen, t.named)
	case t.topic == config.ConsumerOffsets && t.named != nil:
		t.readOffsets(b, &x)
	}
	if !t.isOpen {
		return
	}
	if t.topic == config.ConsumerOffsets && x.IsTransactional() {
		x.content = slices.Clone(b)
	}
	t.batches = append(t.batches, x)
}

// extendRun adds a transactional batch to its producer's open run. A marker ends the run.
func extendRun(open map[int64]run, b *tailBatch) (ended run, isEnded bool) {
	r, isOpen := open[b.ProducerID]
	if !isOpen {
		r = run{first: -1, last: -1}
	}
	r.epoch = b.ProducerEpoch
	if b.IsControl() {
		delete(open, b.ProducerID)
		r.marker = b
		return r, true
	}
	if r.last = b.BaseOffset; !isOpen {
		r.first = b.BaseOffset
	}
	open[b.ProducerID] = r
	return r, false
}

// The versions of keys in __consumer_offsets that matter for a cut.
const (
	keyOffset     = 1  // and 0
	keyShareSetup = 15 // Kafka's ShareGroupStatePartitionMetadata
)

// readOffsets ignores records that do not parse, as a coordinator does.
func (t *tail) readOffsets(b record.Batch, x *tailBatch) {
	_ = b.Each(nil, func(r record.Record) error {
		if len(r.Key) < 2 {
			return nil
		}
		version := binary.BigEndian.Uint16(r.Key)
		t.hasShareSetup = t.hasShareSetup || version == keyShareSetup
		k, v := kmsg.NewOffsetCommitKey(), kmsg.NewOffsetCommitValue()
		if version > keyOffset || k.ReadFrom(r.Key) != nil || v.ReadFrom(r.Value) != nil {
			return nil
		}
		p := event.Partition{Topic: k.Topic, Index: k.Partition}
		if t.named[p] = true; x.IsTransactional() {
			x.offsets = append(x.offsets, commit{p, v.Offset})
		}
		return nil
	})
}

// positionAt returns the position after the last batch that ends at or below an offset.
func (t *tail) positionAt(end int64) position {
	i := sort.Search(len(t.batches), func(i int) bool { return t.batches[i].after.next > end })
	if i == 0 {
		return t.begin
	}
	return t.batches[i-1].after
}

// roundUp returns an end that does not split a batch.
func (t *tail) roundUp(end int64) int64 {
	i := sort.Search(len(t.batches), func(i int) bool { return t.batches[i].after.next >= end })
	if i < len(t.batches) && t.batches[i].BaseOffset < end {
		return t.batches[i].after.next
	}
	return end
}

// contentWithin returns the transactional batches of __consumer_offsets between two offsets.
func (t *tail) contentWithin(from, to int64) (batches []record.Batch) {
	for _, b := range t.batches {
		if b.content != nil && b.BaseOffset >= from && b.BaseOffset < to {
			batches = append(batches, b.content)
		}
	}
	return batches
}

// openAt returns the runs that are open at an offset of the window, by producer id.
func (t *tail) openAt(end int64) map[int64]run {
	open := maps.Clone(t.openAtBegin)
	for i := range t.batches {
		if b := &t.batches[i]; b.IsTransactional() && b.BaseOffset < end {
			extendRun(open, b)
		}
	}
	return open
}

// runs returns, by producer id and in log order, the runs whose marker lies between two offsets
// and those that are open at the second offset.
func (t *tail) runs(from, to int64) map[int64][]run {
	all, open := map[int64][]run{}, maps.Clone(t.openAtBegin)
	for i := range t.batches {
		b := &t.batches[i]
		if !b.IsTransactional() || b.BaseOffset >= to {
			continue
		}
		if r, isEnded := extendRun(open, b); isEnded && b.BaseOffset >= from {
			all[b.ProducerID] = append(all[b.ProducerID], r)
		}
	}
	for producer, r := range open { // order: into a map
		all[producer] = append(all[producer], r)
	}
	return all
}
