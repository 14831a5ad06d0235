package logmodel

import (
	"slices"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// The scope of a loss that the configuration allows. The excuses records-lost, decisions-lost and
// transaction-hangs cover the offsets, transactions and transactional ids that lost records, and
// the checkers go on with all others.

// LostRecords is what some leader of a partition committed, and the committed log does not have.
type LostRecords struct {
	Offsets []OffsetRange // other records may be there now
	// At is the time of the last loss. A write that was sent later is not lost.
	At scheduler.Instant

	// Pending has the producers that lost a transactional batch or a marker, until their next
	// marker is committed. That marker may end the rest of one transaction together with the next
	// one.
	Pending map[int32]bool
	Batches map[int32]bool // the lost batches, and the transactional ones of pending producers
	Txns    map[int32]bool // of the history, that have such a batch
}

// Has reports whether a record that was committed at an offset is lost.
func (l *LostRecords) Has(offset int64) bool {
	return slices.ContainsFunc(l.Offsets, func(r OffsetRange) bool {
		return r.From <= offset && offset < r.To
	})
}

// HasBelow reports whether a record that was committed below an offset is lost.
func (l *LostRecords) HasBelow(offset int64) bool {
	return slices.ContainsFunc(l.Offsets, func(r OffsetRange) bool { return r.From < offset })
}

// HasLostSince reports whether the partition may have lost committed records at or after a time.
func (p *Partition) HasLostSince(t scheduler.Instant) bool {
	return !p.Committed.IsWhole(p) && t <= p.Committed.Lost.At
}

func (l *LostRecords) addOffsets(from, to int64) {
	if n := len(l.Offsets) - 1; n >= 0 && l.Offsets[n].From <= from && from <= l.Offsets[n].To {
		l.Offsets[n].To = max(l.Offsets[n].To, to)
	} else if from < to {
		l.Offsets = append(l.Offsets, OffsetRange{from, to})
	}
}

// affect notes that a batch is lost, or that a loss may change how its transaction ends.
func (p *Partition) affect(id int32) {
	l := &p.Committed.Lost
	if l.Batches == nil {
		l.Pending, l.Batches, l.Txns = map[int32]bool{}, map[int32]bool{}, map[int32]bool{}
	}
	l.Batches[id] = true
	if txn := p.Batches[id].Txn; txn >= 0 {
		l.Txns[txn] = true
	}
}

// noteLost takes a batch that a leader committed, and that the committed log does not have.
func (c *Cluster) noteLost(p *Partition, id int32) {
	b := &p.Batches[id]
	p.affect(id)
	p.Committed.Lost.addOffsets(b.Base, b.Next)
	if b.Transactional {
		if c.LostTxnRecords == nil {
			c.LostTxnRecords = map[int32]bool{}
		}
		c.LostTxnRecords[b.Producer], p.Committed.Lost.Pending[b.Producer] = true, true
		for _, open := range p.Txns.Open[b.Producer] {
			p.affect(open)
		}
	}
	for _, d := range p.decided[id] {
		c.Decisions.lose(d.ID)
	}
}

// noteSupersededCommit takes the high watermark of a leader that an unclean election has replaced.
func (c *Cluster) noteSupersededCommit(r *Replica, hw int64) {
	p, committed := r.Partition, &r.Partition.Committed
	committed.Lost.addOffsets(committed.cut, hw)
	for i := r.SlotAt(hw) - 1; i >= 0; i-- {
		id := r.Slots[i].Batch
		if committed.At(p, r.At(i).Base) == id {
			return
		}
		if !committed.Lost.Batches[id] {
			c.noteLost(p, id)
		}
	}
}

// lose notes that the coordinator has lost a record of a transactional id.
func (d *Decisions) lose(transactionalID string) {
	if d.Lost == nil {
		d.Lost, d.lostThrough = map[string]bool{}, map[int64]int16{}
	}
	d.Lost[transactionalID] = true
	for producerID, owner := range d.owners { // order: each on its own
		if owner == transactionalID {
			d.lostThrough[producerID] = d.highest[producerID]
		}
	}
}

// IsEpochLost reports whether a producer epoch existed when its transactional id last lost a
// record. The coordinator may have forgotten a transaction of such an epoch, and may issue the
// epoch again. It has all records of a higher epoch, and of a later producer id.
func (d *Decisions) IsEpochLost(producerID int64, epoch int16) bool {
	through, isLost := d.lostThrough[producerID]
	return isLost && epoch <= through
}

// AreLost reports whether the coordinator has lost a record of a producer's transactional id.
func (d *Decisions) AreLost(producerID int64) bool {
	id, known := d.owners[producerID]
	return known && d.Lost[id]
}

// HasLostEpoch is IsEpochLost for a batch. It is false outside of transactions.
func (c *Cluster) HasLostEpoch(b *Batch) bool {
	return b.Transactional && c.Decisions.IsEpochLost(c.IDs[b.Producer], b.ProducerEpoch)
}

// MayHangIn reports whether a transaction may stay open for ever in a partition: the coordinator
// has ended it before the partition lost its marker, or has lost what it knew of it.
func (c *Cluster) MayHangIn(p *Partition) bool {
	for producer := range p.Txns.Open { // order: any one is enough
		if c.Decisions.AreLost(c.IDs[producer]) {
			return true
		}
	}
	return len(p.Committed.Lost.Pending) > 0
}

// MayHang reports whether a transaction may stay open for ever: records of it, its markers, or what
// its coordinator knew are lost as the configuration allows.
func (c *Cluster) MayHang() bool {
	return len(c.Decisions.Lost) > 0 || slices.ContainsFunc(c.Partitions, c.MayHangIn)
}

// Loss counts records that were lost as the configuration allows.
type Loss struct {
	Reason  string `json:"reason"`
	Records int64  `json:"records"`
}

// AddLoss counts lost records under the reason of an excuse.
func AddLoss(losses []Loss, x judge.Waiver, records int64) []Loss {
	reason := x.Row().Text
	i := slices.IndexFunc(losses, func(l Loss) bool { return l.Reason == reason })
	if i < 0 {
		return append(losses, Loss{reason, records})
	}
	losses[i].Records += records
	return losses
}

// Losses are the committed records that were lost as the configuration allows, by reason.
func (c *Cluster) Losses() []Loss { return slices.Clone(c.losses) }
