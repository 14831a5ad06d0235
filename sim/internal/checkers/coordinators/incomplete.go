package coordinators

import (
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// The scope of a waiver for a coordinator that has loaded other records than the committed ones,
// because of a loss or of a missed tombstone.

// incompleteOwner is a group, transactional id or share-partition with such records.
type incompleteOwner struct {
	why judge.Waiver
	// keys may differ between the replicas. Each has the end of the committed log at the load.
	keys    map[string]int64
	endedAt scheduler.Instant // when a key was last written again
}

// markIncomplete notes a key that a coordinator has loaded with another value.
func (l *CoordinatorLog) markIncomplete(key string, why judge.Waiver) {
	owner := coordlog.Owner(key)
	if l.incomplete[owner] == nil {
		l.incomplete[owner] = &incompleteOwner{why: why, keys: map[string]int64{}}
	}
	l.incomplete[owner].keys[key] = l.Partition.Committed.End
}

// noteRewritten ends the doubt about an offset or a transactional id with its next record, which
// replaces the value on every replica. The records of members build on each other, so a wrong one
// can outlast its key.
func (c *Checker) noteRewritten(l *CoordinatorLog, changes []coordlog.Change) {
	if len(l.incomplete) == 0 || l.kind == coordlog.Shares {
		return
	}
	for _, change := range changes {
		o := l.incomplete[coordlog.Owner(change.Key)]
		if o == nil ||
			l.kind == coordlog.Groups && coordlog.ParseKey(change.Key).Part != coordlog.OffsetPart {
			continue
		}
		// A marker may commit an offset that was written before the load.
		if end, ok := o.keys[change.Key]; ok && (change.New == nil || change.New.Offset >= end) {
			delete(o.keys, change.Key)
			o.endedAt = c.Now
		}
	}
}

// IsIncomplete reports whether a group or id had incomplete records at or after a time.
func (c *Checker) IsIncomplete(
	id judge.ID, l *CoordinatorLog, owner string, since scheduler.Instant,
) bool {
	o := l.incomplete[owner]
	return o != nil && c.ledger.Waives(id, o.why, len(o.keys) > 0 || since <= o.endedAt)
}

// staysIncomplete reports whether an earlier load explains a difference, and adds its key. The
// offsets of a transaction whose abort marker was missed stay pending, and can differ at any time.
func (c *Checker) staysIncomplete(l *CoordinatorLog, d coordlog.Change) bool {
	owner, since := coordlog.Owner(d.Key), c.Now
	if d.Old != nil && d.Old.Transactional || d.New != nil && d.New.Transactional {
		since = 0
	}
	if !c.IsIncomplete(judge.I30, l, owner, since) {
		return false
	}
	l.markIncomplete(d.Key, l.incomplete[owner].why)
	return true
}
