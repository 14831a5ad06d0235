package storage

import "github.com/lockstep/lockstep/core/invariant"

// checkDerived asserts that the active segment's indexes and the producer state describe only
// batches that the log has. It walks all of them, so it is costly.
func (l *Log) checkDerived() {
	l.checkIndexes(l.active)
	open := 0
	for _, p := range l.producers.sorted() {
		l.checkProducer(&p)
		if p.TxnFirstOffset >= 0 {
			open++
		}
	}
	previous := int64(-1)
	for _, t := range l.producers.txns {
		invariant.Check(previous <= t.first && max(t.first, t.last) < l.next,
			"%s: transaction %+v follows one at %d, and the log ends at %d",
			l.partition, t, previous, l.next)
		if previous = t.first; t.last < 0 {
			invariant.Check(l.producers.get(t.producerID).TxnFirstOffset == t.first,
				"%s: open transaction %+v is not in its producer's state", l.partition, t)
			open--
		}
	}
	invariant.Check(open == 0, "%s: the last stable offset ignores %d open transactions",
		l.partition, open)
}

func (l *Log) checkIndexes(g *segment) {
	last := indexEntry{-1, 0}
	for _, e := range g.index.entries {
		invariant.Check(e.relative > last.relative && e.position > last.position &&
			g.base+int64(e.relative) < l.next && int64(e.position) < g.size,
			"%s: index entry %v follows %v in segment %d of %d bytes, and the log ends at %d",
			l.partition, e, last, g.base, g.size, l.next)
		last = e
	}
	for _, e := range g.times.entries {
		invariant.Check(e.timestamp <= g.maxTimestamp && g.base+int64(e.relative) < l.next,
			"%s: time index entry %v in segment %d with latest timestamp %d, and the log ends at %d",
			l.partition, e, g.base, g.maxTimestamp, l.next)
	}
	marker := g.base - 1
	for _, t := range g.aborted.entries {
		invariant.Check(marker < t.LastOffset && t.LastOffset < l.next,
			"%s: aborted transaction %+v follows offset %d, and the log ends at %d",
			l.partition, t, marker, l.next)
		marker = t.LastOffset
	}
}

func (l *Log) checkProducer(p *ProducerState) {
	previous := int64(-1)
	for _, b := range p.Batches() {
		invariant.Check(previous < b.LastOffset && b.LastOffset < l.next,
			"%s: producer %d has a batch at %d after one at %d, and the log ends at %d",
			l.partition, p.ProducerID, b.LastOffset, previous, l.next)
		previous = b.LastOffset
	}
}
