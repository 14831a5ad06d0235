package logmodel

import (
	"slices"
	"sort"

	"github.com/lockstep/lockstep/core/event"
)

// Outcome is how a transaction ended, as a log or a client knows it.
type Outcome int8

// The outcomes.
const (
	Open Outcome = iota
	Committed
	Aborted
	Undecided // the client will never know
)

// Verb is what happened to a transaction that has ended.
func (o Outcome) Verb() string {
	if o == Committed {
		return "committed"
	}
	return "aborted"
}

// Txns is the transactions in a partition's committed log.
type Txns struct {
	Open  map[int32][]int32 // batches without a marker, by producer
	ended []endedBatch      // by offset
}

// endedBatch is a batch of a transaction that has its marker.
type endedBatch struct {
	base, next int64
	outcome    Outcome
}

// TxnEnd is a committed marker, with the batches that it ends.
type TxnEnd struct {
	Batches []int32
	Marker  int32
}

// onTxnCommitted takes a batch, of a transaction or a marker, that is committed now.
func (c *Cluster) onTxnCommitted(p *Partition, id int32) {
	b, lost := &p.Batches[id], &p.Committed.Lost
	if !b.Control && lost.Pending[b.Producer] {
		p.affect(id)
	}
	if ended := p.applyTxnBatch(id); len(ended) > 0 {
		call(c.On.TxnEnded, p, TxnEnd{ended, id})
	}
	// A new leader may bring markers that are older than the lost one. They do not replace it.
	if b.Marker != Open && !p.IsEpochSuperseded(b.Epoch) {
		delete(lost.Pending, b.Producer)
	}
}

// applyTxnBatch opens, continues or ends a transaction. It returns the batches that a marker ends.
func (p *Partition) applyTxnBatch(id int32) (ended []int32) {
	switch b := &p.Batches[id]; {
	case !b.Control:
		if p.Txns.Open == nil {
			p.Txns.Open = map[int32][]int32{}
		}
		p.Txns.Open[b.Producer] = append(p.Txns.Open[b.Producer], id)
	case b.Marker != Open:
		ended = p.Txns.Open[b.Producer]
		delete(p.Txns.Open, b.Producer)
		for _, of := range ended {
			p.Txns.add(endedBatch{p.Batches[of].Base, p.Batches[of].Next, b.Marker})
		}
	}
	return ended
}

// replayTxns derives the transactions again, from a committed log that has lost its end.
func (p *Partition) replayTxns() {
	p.Txns = Txns{}
	for _, id := range p.Committed.Batches {
		if p.Batches[id].Transactional {
			p.applyTxnBatch(id)
		}
	}
}

// add puts a batch in its place: near the end.
func (t *Txns) add(b endedBatch) {
	at := len(t.ended)
	for at > 0 && t.ended[at-1].base > b.base {
		at--
	}
	t.ended = slices.Insert(t.ended, at, b)
}

// Outcome is how the transaction of a batch in the committed log ended; Committed for one of none.
func (p *Partition) Outcome(b *Batch) Outcome {
	if !b.Transactional || b.Control {
		return Committed
	}
	return p.Txns.OutcomeAt(b.Base)
}

// IsUncommitted reports whether a batch is of a transaction that is known not to be committed.
func (p *Partition) IsUncommitted(id int32) bool {
	return p.Outcome(&p.Batches[id]) != Committed && !p.Committed.Lost.Batches[id]
}

// OutcomeAt is how the transaction of a record ended; Open if it has not.
func (t *Txns) OutcomeAt(offset int64) Outcome {
	i := sort.Search(len(t.ended), func(i int) bool { return t.ended[i].next > offset })
	if i < len(t.ended) && t.ended[i].base <= offset {
		return t.ended[i].outcome
	}
	return Open
}

// OutcomeAt is how the transaction of a record in the committed log ended.
func (c *Cluster) OutcomeAt(id event.Partition, offset int64) Outcome {
	return c.Intern(id).Txns.OutcomeAt(offset)
}

// OpenTxn is a transaction in a log: open, or ended by a marker that may not be committed.
type OpenTxn struct {
	producer    int32
	First, last int64 // last: the marker's offset; none
}

// HasRecordsOf reports whether a transaction has records between the log start and an offset.
func (r *Replica) HasRecordsOf(t OpenTxn, below int64) bool {
	for i := r.SlotAt(max(t.First, r.LogStart)); i < len(r.Slots); i++ {
		if b := r.At(i); b.Producer == t.producer {
			return !b.Control && b.Base < below
		}
	}
	return false
}

// noteTxn takes a batch of a transaction, or a marker, that was appended.
func (r *Replica) noteTxn(b *Batch) {
	for r.overTxns < len(r.Txns) && r.Txns[r.overTxns].last >= 0 {
		r.overTxns++
	}
	at := slices.IndexFunc(r.Txns[r.overTxns:], func(t OpenTxn) bool {
		return t.producer == b.Producer && t.last < 0
	})
	switch {
	case !b.Control && at < 0:
		r.Txns = append(r.Txns, OpenTxn{b.Producer, b.Base, None})
	case b.Control && b.Marker != Open && at >= 0:
		r.Txns[r.overTxns+at].last = b.Base
	}
}

// recountTxns reads the transactions from the log: its end was cut off.
func (r *Replica) recountTxns() {
	r.Txns, r.overTxns = r.Txns[:0], 0
	for i := range r.Slots {
		if b := r.At(i); b.Transactional {
			r.noteTxn(b)
		}
	}
}

// StableEnd is the last stable offset for a high watermark.
func (r *Replica) StableEnd(highWatermark int64) int64 {
	r.Txns = slices.DeleteFunc(r.Txns, func(t OpenTxn) bool {
		return t.last >= 0 && t.last < highWatermark
	})
	r.overTxns = 0
	end := highWatermark
	for _, t := range r.Txns {
		end = min(end, t.First)
	}
	return max(end, r.LogStart)
}

// IsMarkerCleaned reports whether a cleaner has rewritten or removed the committed marker that ends
// the transaction of a batch.
func (p *Partition) IsMarkerCleaned(id int32) bool {
	b := &p.Batches[id]
	for _, later := range p.Committed.Batches[p.Committed.After(p, b.Next):] {
		if m := &p.Batches[later]; m.Producer == b.Producer && m.Marker != Open {
			return m.IsRewritten()
		}
	}
	return false
}
