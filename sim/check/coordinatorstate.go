package check

import (
	"fmt"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/lockstep/lockstep/sim/internal/judge"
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

// isNewestLeader reports whether a replica leads, and no other has led a later epoch.
func (r *replica) isNewestLeader() bool {
	leaders := r.part.leaders
	return r.role == leading && r.epoch >= r.part.committed.leaderEpoch &&
		len(leaders) > 0 && leaders[len(leaders)-1].node == r.node.id
}

// checkLoaded runs when a coordinator has replayed its log, before it does anything else.
func (s *State) checkLoaded(l *coordinatorLog, r *replica) {
	if s.followCommitted(l); s.exempt(judge.CoordinatorDeposed, !r.isNewestLeader()) {
		return
	}
	s.checkLogComplete(l, r)
	s.checkCoordinator(l, r, "after it has loaded")
}

// auditCoordinator runs at the end of a run.
func (s *State) auditCoordinator(r *replica) {
	if l := s.coordinatorLog(r.part); l != nil && r.isNewestLeader() {
		s.followCommitted(l)
		s.checkCoordinator(l, r, "")
	}
}

// replay returns the state that a replica's log has below an offset.
func (l *coordinatorLog) replay(r *replica, end int64) *coordlog.Store {
	store := coordlog.NewStore(l.kind)
	for i := r.first; i < len(r.slots) && r.at(i).next <= end; i++ {
		if r.slots[i].gone {
			continue
		}
		b := *l.decoded[storedForm{r.at(i).base, r.slots[i].form}]
		for len(b.Records) > 0 && b.Records[0].Offset < r.logStart {
			b.Records = b.Records[1:]
		}
		store.Apply(&b)
	}
	return store
}

// checkLogComplete compares a new coordinator's log with all records that were committed. Where
// it may differ, the checkers continue from the log.
func (s *State) checkLogComplete(l *coordinatorLog, r *replica) {
	actual := l.replay(r, r.part.committed.end)
	s.compared(judge.I30)
	for _, d := range l.store.Diff(actual) {
		owner := coordlog.Owner(d.Key)
		// A replica that was away for longer than delete.retention.ms has a record, and neither
		// the tombstone nor the abort marker that ended it.
		missed := l.kind != coordlog.Shares && d.New != nil && (d.Old == nil || d.New.Transactional)
		switch {
		case s.isIncomplete(l, owner):
		case s.exempt(judge.TombstoneMissed, missed && r.part.cleaned.to > 0):
			l.incomplete[owner] = NoExcuse
		case s.excuses.takeIf(l.lossExcuse(), !r.part.committed.isWhole(r.part)):
			l.incomplete[owner] = l.lossExcuse() // it was removed for a later record that is lost
		default:
			s.violate(coordinatorPromises[l.kind], "I30", s.did(r.node.id, "loaded it"),
				"in broker %d's log of %s, %s is %s, but the committed records give %s",
				r.node.id, r.part.id, l.keyText(d.Key), l.valueText(d.New), l.valueText(d.Old))
			return
		}
	}
	s.replaceStore(l, actual)
}

func (l *coordinatorLog) lossExcuse() Excuse {
	return [...]Excuse{OffsetsLost, DecisionsLost, RecordsLost}[l.kind]
}

// checkCoordinator compares a coordinator's state with its log. An empty moment is the end.
func (s *State) checkCoordinator(l *coordinatorLog, r *replica, moment string) {
	in, ok := s.in.(coordinatorInspector)
	if !ok {
		return
	}
	records, loaded := in.DumpCoordinator(r.node.id, r.part.id)
	if !loaded {
		return
	}
	want, got := l.replay(r, r.end), coordlog.NewStore(l.kind)
	for _, x := range records {
		one := []oracle.Record{{Key: x.Key, Value: x.Value}}
		got.Apply(&coordlog.Batch{Records: one, Producer: x.ProducerID})
	}
	s.compared(judge.I30)
	for _, d := range append(want.Diff(got), want.DiffPending(got)...) {
		owner := coordlog.Owner(d.Key)
		switch {
		case l.kind == coordlog.Groups && isOnlyInMemory(d, moment == ""), s.isIncomplete(l, owner):
		case s.exempt(judge.TombstoneMissed, moment != "" && d.Old == nil &&
			l.shortened[r.node.id] > r.since):
			l.incomplete[owner] = NoExcuse // it was removed while the coordinator loaded
		default:
			if moment == "" {
				moment = "at the end"
			}
			s.violate(coordinatorPromises[l.kind], "I30", s.did(r.node.id, "replayed its log"),
				"in the coordinator of %s on broker %d %s, %s is %s, but its log gives %s", r.part.id,
				r.node.id, moment, l.keyText(d.Key), l.valueText(d.New), l.valueText(d.Old))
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

func (l *coordinatorLog) keyText(key string) string {
	switch l.kind {
	case coordlog.Groups:
		return coordlog.ParseKey(key).String()
	case coordlog.Shares:
		k := coordlog.ParseShareKey(key)
		return fmt.Sprintf("the state of partition %d for share group %s", k.Partition, k.Group)
	}
	return "transactional id " + coordlog.Owner(key)
}

func (l *coordinatorLog) valueText(e *coordlog.Entry) string {
	switch {
	case e == nil:
		return "absent"
	case l.kind == coordlog.Groups:
		return fmt.Sprintf("%x", e.Value)
	}
	return "[" + string(e.Value) + "]"
}
