package share

import (
	"time"

	"github.com/lockstep/lockstep/core/dlq"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/sharestate"
	"github.com/twmb/franz-go/pkg/kerr"
)

// Records that a group gives up become archived in two steps if the group has a dead-letter topic
// (KIP-1191). First the coordinator stores that they are being archived. Then their dead letters are
// written, and the coordinator stores that they are archived. A leader that takes over in between
// writes the dead letters again: it cannot know whether they are written.

// writeDeadLetters writes those of the records that are stored as being archived.
func (p *Partition) writeDeadLetters(stored []sharestate.Batch) {
	for _, b := range stored {
		if b.Delivery != sharestate.Archiving {
			continue
		}
		for i := p.runs.at(b.First); i < len(p.runs.all) && p.runs.all[i].first <= b.Last; i++ {
			if r := p.runs.all[i]; r.state == sharestate.Archiving {
				r.first, r.last = max(r.first, b.First), min(r.last, b.Last)
				p.writeDeadLetter(&r)
			}
		}
	}
}

// resumeArchiving goes on where the last leader was. Why the records were given up is not stored.
func (p *Partition) resumeArchiving() {
	l := p.limits()
	for i := range p.runs.all {
		if r := &p.runs.all[i]; r.state == sharestate.Archiving {
			r.rejected = r.count < l.deliveries
			p.writeDeadLetter(r)
		}
	}
}

func (p *Partition) writeDeadLetter(r *run) {
	first, last := r.first, r.last
	p.letters++
	p.m.letters.Write(dlq.Letter{
		Group: p.key.Group, Source: p.id, First: first, Last: last,
		Deliveries: r.count, Rejected: r.rejected, IsMine: p.isCurrent,
	}, func(err error) {
		if err == dlq.ErrNotMine {
			p.end(kerr.NotLeaderForPartition)
			return
		}
		p.archived(first, last) // without a dead letter, perhaps, rather than hold up the group
	})
}

// isCurrent reports whether the broker still leads the partition in the same epoch.
func (p *Partition) isCurrent() bool {
	leads := p.m.replicas.Partition(p.id)
	return !p.gone && leads != nil && leads.IsLeader() && leads.LeaderEpoch() == p.epoch
}

// storeAgainAfter is the time between two attempts to store that records are archived.
const storeAgainAfter = time.Second

// archived has the coordinator store that records need nothing more.
func (p *Partition) archived(first, last int64) {
	if p.gone {
		return
	}
	p.store(p.runs.endArchiving(first, last), func(err error) {
		switch {
		case p.gone:
		case err != nil:
			p.m.env.Loop.AfterFunc(storeAgainAfter, func() { p.archived(first, last) })
		default:
			invariant.Check(p.letters > 0, "share partition %s has no dead letter under way", p.id)
			p.letters--
			p.endIfUnused()
		}
	})
}
