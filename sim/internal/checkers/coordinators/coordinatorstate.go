package coordinators

import (
	"fmt"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/lockstep/lockstep/sim/internal/inspect"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
	"github.com/lockstep/lockstep/sim/internal/oracle"
)

// I30, the state of a coordinator: when it has loaded a partition, and at the end of a run, it has
// what an independent replay of its log gives. And its log, compacted or pruned, still says what
// all committed records say.

// coordinatorInspector is an Inspector that can look into coordinators.
type coordinatorInspector interface {
	DumpCoordinator(node int32, p event.Partition) ([]coordinator.Replayed, bool)
}

// coordinatorPromises are by coordlog.Kind.
var coordinatorPromises = [...]string{"P7", "P6", "P11"}

// checkLoaded runs when a coordinator has replayed its log, before it does anything else.
func (c *Checker) checkLoaded(l *CoordinatorLog, r *logmodel.Replica) {
	l.loaded[r.Node.ID] = c.Now
	if c.FollowCommitted(l); !r.IsNewestLeader() &&
		(c.ledger.IsCoordinated() || c.ledger.Waives(judge.I30, judge.CoordinatorDeposed, true)) {
		return // with coordination no response may show its state, which I31 checks
	}
	c.checkLogComplete(l, r)
	c.checkCoordinator(l, r, "after it has loaded")
}

// auditCoordinator runs at the end of a run.
func (c *Checker) auditCoordinator(r *logmodel.Replica, _ inspect.Replica) {
	if l := c.CoordinatorLog(r.Partition); l != nil && r.IsNewestLeader() {
		c.FollowCommitted(l)
		c.checkCoordinator(l, r, "")
	}
}

// replay returns the state that a replica's log has below an offset.
func (l *CoordinatorLog) replay(r *logmodel.Replica, end int64) *coordlog.Store {
	store := coordlog.NewStore(l.kind)
	for i := r.First; i < len(r.Slots) && r.At(i).Next <= end; i++ {
		if r.Slots[i].Gone {
			continue
		}
		b := *l.decoded[storedForm{r.At(i).Base, r.Slots[i].Form}]
		for len(b.Records) > 0 && b.Records[0].Offset < r.LogStart {
			b.Records = b.Records[1:]
		}
		store.Apply(&b)
	}
	return store
}

// checkLogComplete compares a new coordinator's log with all records that were committed. Where
// it may differ, the checkers continue from the log.
func (c *Checker) checkLogComplete(l *CoordinatorLog, r *logmodel.Replica) {
	actual := l.replay(r, r.Partition.Committed.End)
	check := c.ledger.Compare(judge.I30)
	for _, d := range l.store.Diff(actual) {
		// A replica that was away for longer than delete.retention.ms has a record, and neither
		// the tombstone nor the abort marker that ended it.
		missed := l.kind != coordlog.Shares && d.New != nil && (d.Old == nil || d.New.Transactional)
		switch {
		case c.staysIncomplete(l, d):
		case check.Waives(judge.TombstoneMissed, missed && r.Partition.Cleaned.To > 0):
			l.markIncomplete(d.Key, judge.TombstoneMissed)
		case check.Waives(l.lossExcuse(), !r.Partition.Committed.IsWhole(r.Partition)):
			l.markIncomplete(d.Key, l.lossExcuse()) // removed for a later record that is lost
		default:
			check.Fail(coordinatorPromises[l.kind], c.Did(r.Node.ID, "loaded it"),
				"in broker %d's log of %s, %s is %s, but the committed records give %s",
				r.Node.ID, r.Partition.ID, l.keyText(d.Key), l.valueText(d.New), l.valueText(d.Old))
			return
		}
	}
	c.replaceStore(l, actual)
}

func (l *CoordinatorLog) lossExcuse() judge.Waiver {
	return [...]judge.Waiver{judge.OffsetsLost, judge.DecisionsLost, judge.RecordsLost}[l.kind]
}

// checkCoordinator compares a coordinator's state with its log. An empty moment is the end.
func (c *Checker) checkCoordinator(l *CoordinatorLog, r *logmodel.Replica, moment string) {
	in, ok := c.Inspector.(coordinatorInspector)
	if !ok {
		return
	}
	records, loaded := in.DumpCoordinator(r.Node.ID, r.Partition.ID)
	if !loaded {
		return
	}
	want, got := l.replay(r, r.End), coordlog.NewStore(l.kind)
	for _, x := range records {
		one := []oracle.Record{{Key: x.Key, Value: x.Value}}
		got.Apply(&coordlog.Batch{Records: one, Producer: x.ProducerID})
	}
	check := c.ledger.Compare(judge.I30)
	for _, d := range append(want.Diff(got), want.DiffPending(got)...) {
		switch {
		case l.kind == coordlog.Groups && isOnlyInMemory(d, moment == ""),
			c.staysIncomplete(l, d):
		case check.Waives(judge.TombstoneMissed, moment != "" && d.Old == nil &&
			l.shortened[r.Node.ID] > r.Since):
			// it was removed while the coordinator loaded
			l.markIncomplete(d.Key, judge.TombstoneMissed)
		default:
			if moment == "" {
				moment = "at the end"
			}
			check.Fail(coordinatorPromises[l.kind], c.Did(r.Node.ID, "replayed its log"),
				"in the coordinator of %s on broker %d %s, %s is %s, but its log gives %s",
				r.Partition.ID, r.Node.ID, moment, l.keyText(d.Key), l.valueText(d.New),
				l.valueText(d.Old))
			return
		}
	}
}

// isOnlyInMemory reports whether a difference is one that the log need not have: a default, or a
// rebalance of a classic group that has been running since it was loaded.
func isOnlyInMemory(d coordlog.Change, running bool) bool {
	k := coordlog.ParseKey(d.Key)
	if running && k.Part == coordlog.ClassicPart {
		return true
	}
	return d.Old == nil && coordlog.IsDefault(k, d.New.Value)
}

func (l *CoordinatorLog) keyText(key string) string {
	switch l.kind {
	case coordlog.Groups:
		return coordlog.ParseKey(key).String()
	case coordlog.Shares:
		k := coordlog.ParseShareKey(key)
		return fmt.Sprintf("the state of partition %d for share group %s", k.Partition, k.Group)
	}
	return "transactional id " + coordlog.Owner(key)
}

func (l *CoordinatorLog) valueText(e *coordlog.Entry) string {
	switch {
	case e == nil:
		return "absent"
	case l.kind == coordlog.Groups:
		return fmt.Sprintf("%x", e.Value)
	}
	return "[" + string(e.Value) + "]"
}
