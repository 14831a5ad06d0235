package check

import (
	"slices"

	"github.com/lockstep/lockstep/sim/internal/judge"
)

// The scope of a loss that the configuration allows. The excuses records-lost, decisions-lost and
// transaction-hangs cover the offsets, transactions and transactional ids that lost records, and
// the checkers go on with all others.

// lostRecords is what some leader of a partition committed, and the committed log does not have.
type lostRecords struct {
	offsets []offsetRange // other records may be there now

	// pending has the producers that lost a transactional batch or a marker, until their next marker
	// is committed. That marker may end the rest of one transaction together with the next one.
	pending map[int32]bool
	batches map[int32]bool // the lost batches, and the transactional ones of pending producers
	txns    map[int32]bool // of the history, that have such a batch
}

// has reports whether a record that was committed at an offset is lost.
func (l *lostRecords) has(offset int64) bool {
	return slices.ContainsFunc(l.offsets, func(r offsetRange) bool {
		return r.from <= offset && offset < r.to
	})
}

// hasBelow reports whether a record that was committed below an offset is lost.
func (l *lostRecords) hasBelow(offset int64) bool {
	return slices.ContainsFunc(l.offsets, func(r offsetRange) bool { return r.from < offset })
}

func (l *lostRecords) addOffsets(from, to int64) {
	if n := len(l.offsets) - 1; n >= 0 && l.offsets[n].from <= from && from <= l.offsets[n].to {
		l.offsets[n].to = max(l.offsets[n].to, to)
	} else if from < to {
		l.offsets = append(l.offsets, offsetRange{from, to})
	}
}

// affect notes that a batch is lost, or that a loss may change how its transaction ends.
func (p *partition) affect(id int32) {
	l := &p.committed.lost
	if l.batches == nil {
		l.pending, l.batches, l.txns = map[int32]bool{}, map[int32]bool{}, map[int32]bool{}
	}
	l.batches[id] = true
	if txn := p.batches[id].txn; txn >= 0 {
		l.txns[txn] = true
	}
}

// noteLost takes a batch that a leader committed, and that the committed log does not have.
func (s *State) noteLost(p *partition, id int32) {
	b := &p.batches[id]
	p.affect(id)
	p.committed.lost.addOffsets(b.base, b.next)
	if b.transactional {
		s.lostTxnRecords, p.committed.lost.pending[b.producer] = true, true
		for _, open := range p.txns.open[b.producer] {
			p.affect(open)
		}
	}
	for _, d := range p.decided[id] {
		s.decisions.lose(d.id)
	}
}

// noteSupersededCommit takes the high watermark of a leader that an unclean election has replaced.
func (s *State) noteSupersededCommit(r *replica, hw int64) {
	p, c := r.part, &r.part.committed
	c.lost.addOffsets(c.cut, hw)
	for i := r.slotAt(hw) - 1; i >= 0; i-- {
		id := r.slots[i].batch
		if c.at(p, r.at(i).base) == id {
			return
		}
		if !c.lost.batches[id] {
			s.noteLost(p, id)
		}
	}
}

// lose notes that the coordinator has lost a record of a transactional id.
func (d *decisions) lose(transactionalID string) {
	if d.lost == nil {
		d.lost = map[string]bool{}
	}
	d.lost[transactionalID] = true
}

// areLost reports whether the coordinator has lost a record of a producer's transactional id.
func (d *decisions) areLost(producerID int64) bool {
	id, known := d.owners[producerID]
	return known && d.lost[id]
}

// decisionsLost is decisions.areLost for a producer of the history.
func (h *History) decisionsLost(producer int) bool {
	return h.state != nil && len(h.state.decisions.lost) > 0 &&
		slices.ContainsFunc(h.inits, func(i initialized) bool {
			return int(i.producer) == producer && h.state.decisions.areLost(i.id)
		})
}

// lostIn returns what a partition of the history has lost.
func (h *History) lostIn(partition int) *lostRecords {
	if h.state == nil {
		return &lostRecords{}
	}
	return &h.state.intern(h.partitions[partition].id).committed.lost
}

// mayHangIn reports whether a transaction may stay open for ever in a partition: the coordinator has
// ended it before the partition lost its marker, or has lost what it knew of it.
func (s *State) mayHangIn(p *partition) bool {
	for producer := range p.txns.open { // order: any one is enough
		if s.decisions.areLost(s.ids[producer]) {
			return true
		}
	}
	return len(p.committed.lost.pending) > 0
}

// MayHang reports whether a transaction may stay open for ever: records of it, its markers, or what
// its coordinator knew are lost as the configuration allows.
func (s *State) MayHang() bool {
	return len(s.decisions.lost) > 0 || slices.ContainsFunc(s.partitions, s.mayHangIn)
}

// ExcuseHang takes the excuse for a run whose clients have not finished, if MayHang.
func (s *State) ExcuseHang() bool {
	s.hangs = s.excuses.takeIf(TransactionHangs, s.MayHang())
	return s.hangs
}

// hasLostTransactions reports whether any transaction of the run has lost records or decisions.
func (s *State) hasLostTransactions() bool {
	return s.exempt(judge.BackupSourceLost, s.lostTxnRecords || len(s.decisions.lost) > 0)
}
