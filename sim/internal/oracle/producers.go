package oracle

import (
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"slices"
)

// Producer is the state that a log keeps of one idempotent or transactional producer.
type Producer struct {
	ID               int64
	Epoch            int16
	CoordinatorEpoch int32           // of its last marker, or -1
	LastTimestamp    int64           // of its last batch or marker
	TxnFirstOffset   int64           // of its open transaction, or -1
	Batches          []ProducerBatch // the last five of its epoch, oldest first
}

// ProducerBatch is what a broker needs to recognize a retried batch.
type ProducerBatch struct {
	FirstOffset, LastOffset int64
	LastSequence            int32
}

// Producers replays batches into producer state. A replay that begins after offset 0 cannot know
// what earlier batches left behind, and accepts any state that refers only to them.
type Producers struct {
	from int64
	all  []*replayed // in the order of their first batches
	byID map[int64]*replayed
}

type replayed struct {
	Producer
	knowsTxn, knowsCoordinator bool  // no batch before the replay can affect that field
	oldestTimestamp            int64 // of all its batches
	firstOffset                int64
}

// NewProducers returns a replay that is to get every batch from an offset on.
func NewProducers(from int64) *Producers {
	return &Producers{from: from, byID: map[int64]*replayed{}}
}

// apply replays the next batch. If the batch aborts a transaction, or may abort one that began
// before the replay, it returns the entry that the transaction index is expected to have.
func (ps *Producers) apply(b Batch) (expectedAbort, bool) {
	if b.ProducerID() < 0 {
		return expectedAbort{}, false
	}
	p := ps.get(b.ProducerID())
	if p.Epoch != b.ProducerEpoch() {
		p.Epoch, p.Batches = b.ProducerEpoch(), p.Batches[:0]
	}
	p.LastTimestamp = b.MaxTimestamp()
	p.oldestTimestamp = min(p.oldestTimestamp, p.LastTimestamp)
	p.firstOffset = min(p.firstOffset, b.BaseOffset())
	if b.IsControl() {
		return ps.endTxn(p, b)
	}
	if b.IsTransactional() && p.TxnFirstOffset < 0 {
		p.TxnFirstOffset = b.BaseOffset()
	}
	last := ProducerBatch{b.BaseOffset(), b.LastOffset(), -1}
	if b.BaseSequence() >= 0 {
		last.LastSequence = (b.BaseSequence() + b.int32(lastDeltaAt)) & math.MaxInt32
	}
	const retained = 5
	if len(p.Batches) == retained {
		p.Batches = slices.Delete(p.Batches, 0, 1)
	}
	p.Batches = append(p.Batches, last)
	return expectedAbort{}, false
}

func (ps *Producers) get(id int64) *replayed {
	p := ps.byID[id]
	if p == nil {
		p = &replayed{
			Producer: Producer{ID: id, Epoch: -1, CoordinatorEpoch: -1, TxnFirstOffset: -1},
			knowsTxn: ps.from == 0, knowsCoordinator: ps.from == 0, oldestTimestamp: math.MaxInt64,
			firstOffset: math.MaxInt64,
		}
		ps.all, ps.byID[id] = append(ps.all, p), p
	}
	return p
}

// endTxn replays a control batch. Compaction may have emptied it on the leader: then it aborts
// whatever is open, and the index entry has the last stable offset -1.
func (ps *Producers) endTxn(p *replayed, b Batch) (expectedAbort, bool) {
	marker, hasMarker := b.Marker()
	if !hasMarker && b.Count() > 0 {
		return expectedAbort{}, false
	}
	e := expectedAbort{abortedTxn{p.ID, p.TxnFirstOffset, b.BaseOffset(), -1}, !p.knowsTxn}
	p.TxnFirstOffset, p.knowsTxn = -1, true
	if hasMarker {
		p.CoordinatorEpoch, p.knowsCoordinator = marker.CoordinatorEpoch, true
		e.lastStableOffset = b.LastOffset() + 1
		for _, other := range ps.all {
			if other.TxnFirstOffset >= 0 {
				e.lastStableOffset = min(e.lastStableOffset, other.TxnFirstOffset)
			}
		}
	}
	return e, !marker.Commit && (e.firstOffset >= 0 || e.mayBeOlder)
}

// Check compares a log's producers with the replay. It does not compare a producer for which
// mayHaveExpired is true of its oldest timestamp and its first offset: the log may have dropped its
// state since then.
func (ps *Producers) Check(got []Producer, mayHaveExpired func(timestamp, at int64) bool) error {
	for _, p := range got {
		if ps.byID[p.ID] == nil && (ps.from == 0 || ps.refersToReplay(&p)) {
			return fmt.Errorf("has producer %d, but the log has no batch of it from offset %d on",
				p.ID, ps.from)
		}
	}
	for _, want := range ps.all {
		err := errors.New("lacks the state")
		if i := slices.IndexFunc(got, func(p Producer) bool { return p.ID == want.ID }); i >= 0 {
			err = ps.compare(&got[i], want)
		}
		if err != nil && !mayHaveExpired(want.oldestTimestamp, want.firstOffset) {
			return fmt.Errorf("%w of producer %d", err, want.ID)
		}
	}
	return nil
}

func (ps *Producers) refersToReplay(p *Producer) bool {
	return p.TxnFirstOffset >= ps.from || len(ps.inReplay(p.Batches)) > 0
}

func (ps *Producers) inReplay(batches []ProducerBatch) []ProducerBatch {
	for len(batches) > 0 && batches[0].FirstOffset < ps.from {
		batches = batches[1:]
	}
	return batches
}

func (ps *Producers) compare(got *Producer, want *replayed) error {
	beganEarlier := !want.knowsTxn && got.TxnFirstOffset >= 0 && got.TxnFirstOffset < ps.from
	differs := func(field string, got, want any) error {
		return fmt.Errorf("has %v where the log has %v for the %s", got, want, field)
	}
	switch {
	case got.Epoch != want.Epoch:
		return differs("epoch", got.Epoch, want.Epoch)
	case !slices.Equal(ps.inReplay(got.Batches), want.Batches):
		return differs("last batches (offsets and last sequence)", got.Batches, want.Batches)
	case got.TxnFirstOffset != want.TxnFirstOffset && !beganEarlier:
		return differs("open transaction's first offset", got.TxnFirstOffset, want.TxnFirstOffset)
	case got.CoordinatorEpoch != want.CoordinatorEpoch && want.knowsCoordinator:
		return differs("coordinator epoch", got.CoordinatorEpoch, want.CoordinatorEpoch)
	case got.LastTimestamp != want.LastTimestamp:
		return differs("last timestamp", got.LastTimestamp, want.LastTimestamp)
	}
	return nil
}

// ParseProducerSnapshot decodes a .snapshot file. It returns false if the file is torn or corrupt.
// Consecutive entries of one producer are its batches; the last one has its other fields.
func ParseProducerSnapshot(file []byte) (all []Producer, ok bool) {
	in := reader{rest: file}
	version, crc := in.int(2), uint32(in.int(4))
	if version != 1 || crc != crc32.Checksum(in.rest, castagnoli) {
		return nil, false
	}
	for n := in.int(4); n > 0 && !in.failed; n-- {
		if id := in.int(8); len(all) == 0 || all[len(all)-1].ID != id {
			all = append(all, Producer{ID: id, Batches: make([]ProducerBatch, 0, 5)})
		}
		p := &all[len(all)-1]
		p.Epoch = int16(in.int(2))
		lastSequence, lastOffset, delta := in.int(4), in.int(8), in.int(4)
		if lastOffset >= 0 {
			b := ProducerBatch{lastOffset - delta, lastOffset, int32(lastSequence)}
			p.Batches = append(p.Batches, b)
		}
		p.LastTimestamp, p.CoordinatorEpoch = in.int(8), int32(in.int(4))
		p.TxnFirstOffset = in.int(8)
	}
	return all, !in.failed && len(in.rest) == 0
}
