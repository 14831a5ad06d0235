package logmodel

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
)

// Fit is how an appended batch relates to the log, and to the batches that leaders wrote.
type Fit uint8

// The fits. Only Original and Copy are legal.
const (
	Original  Fit = iota // the leader of its epoch writes it
	Copy                 // of a batch that a leader wrote
	Altered              // a leader wrote other bytes at its offset and in its epoch
	Unwritten            // no leader of its epoch wrote a batch at its offset
	Misplaced            // it does not continue the log
)

// Append is a batch that a replica is about to append.
type Append struct {
	Event *event.Event
	Fit   Fit
	Known int32 // the batch that a leader wrote there, or None
}

func (r *Replica) fit(e *event.Event) Append {
	p, b := r.Partition, record.Batch(e.Batch)
	if e.Offset != r.End &&
		(e.Offset < r.End || !p.AreGone(r.End, e.Offset) && !r.copiesGap(e.Offset)) {
		return Append{e, Misplaced, None}
	}
	switch id := p.Lookup(r.Last(), e.Epoch, e.Offset); {
	case id < 0 && (r.Role != Leading || r.Epoch != e.Epoch):
		return Append{e, Unwritten, None}
	case id < 0:
		return Append{e, Original, None}
	case p.Batches[id].Next == b.NextOffset() &&
		p.Batches[id].HasForm(Form{b.CRC(), int32(len(b))}):
		return Append{e, Copy, id}
	default:
		return Append{e, Altered, id}
	}
}

// BeginsEpoch reports whether a batch of an epoch would be the log's first one of that epoch.
func (r *Replica) BeginsEpoch(epoch int32) bool {
	return len(r.Slots) == 0 || r.At(len(r.Slots)-1).Epoch != epoch
}

func (c *Cluster) onAppended(r *Replica, e *event.Event) bool {
	a, b := r.fit(e), record.Batch(e.Batch)
	call(c.On.Appending, r, a)
	id := a.Known
	switch a.Fit {
	case Misplaced, Unwritten:
		return false
	case Original:
		id = c.writeOriginal(r, b)
	case Altered:
		id = r.Partition.write(c.batchOf(b))
	}
	if r.BeginsEpoch(e.Epoch) {
		c.mark(r, dirtyEpochs)
	}
	r.push(id)
	r.Slots[len(r.Slots)-1].Took(b)
	c.onVotersAppended(r, b)
	return true
}

func (c *Cluster) writeOriginal(r *Replica, b record.Batch) int32 {
	p := r.Partition
	id := p.write(c.batchOf(b))
	p.Batches[id].Parent = r.parentOf(b.BaseOffset())
	p.noteKeys(id, b)
	c.noteDecisions(p, id, b)
	if b.IsTransactional() {
		c.noteTxn(p, id, b)
	}
	return id
}
