package check

import (
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/oracle"
)

// This file follows the committed records of the coordinators' internal topics, for the checkers
// in grouprecords.go, sharerecords.go, coordinatorstate.go and groupresponses.go.

// coordinators is what the committed records of all coordinators say.
type coordinators struct {
	logs       []*coordinatorLog // by partition.handle; nil for other partitions
	shares     map[coordlog.ShareKey]*shareLog
	watched    map[string]*watchedGroup
	topicNames map[string]string // by topic id
	letters    *Shares           // is told of the batches of its dead-letter topic; may be nil
}

// coordinatorLog is one partition of an internal topic.
type coordinatorLog struct {
	part    *partition
	kind    coordlog.Kind
	decoded map[storedForm]*coordlog.Batch      // as written, and as compaction left them
	topics  map[int32]map[string]coordlog.Topic // by batch: the topics that its writer knew
	applied []int32                             // the committed batches in store
	store   *coordlog.Store
	groups  map[string]*groupLog
	// incomplete are the groups and transactional ids of which a coordinator has loaded something
	// else than the committed records: because of a loss, or else with NoExcuse a missed tombstone.
	incomplete map[string]Excuse
	shortened  map[int32]scheduler.Instant // by node: when its log was last compacted or pruned
}

// storedForm identifies the bytes of a batch.
type storedForm struct {
	base int64
	form
}

var coordinatorKinds = map[string]coordlog.Kind{
	config.ConsumerOffsets:  coordlog.Groups,
	config.TransactionState: coordlog.Transactions,
	config.ShareGroupState:  coordlog.Shares,
}

// coordinatorLog returns nil for a partition that has no coordinator.
func (s *State) coordinatorLog(p *partition) *coordinatorLog {
	c := &s.coordinators
	for len(c.logs) <= p.handle {
		next := s.partitions[len(c.logs)]
		var l *coordinatorLog
		if kind, ok := coordinatorKinds[next.id.Topic]; ok {
			l = &coordinatorLog{
				part: next, kind: kind, store: coordlog.NewStore(kind),
				decoded: map[storedForm]*coordlog.Batch{}, groups: map[string]*groupLog{},
				topics:     map[int32]map[string]coordlog.Topic{},
				incomplete: map[string]Excuse{}, shortened: map[int32]scheduler.Instant{},
			}
		}
		c.logs = append(c.logs, l)
	}
	return c.logs[p.handle]
}

// observeCoordinatorLog takes an event of a replica after the model of the replica has.
func (s *State) observeCoordinatorLog(r *replica, e *event.Event) {
	l := s.coordinatorLog(r.part)
	if l == nil {
		if shares := s.coordinators.letters; shares != nil && e.Kind == event.Appended {
			shares.onAppended(r, e)
		}
		return
	}
	switch e.Kind {
	case event.Appended, event.BatchRetained:
		s.decodeBatch(l, r, e)
	case event.SegmentsReplaced, event.LogStartMoved:
		l.shortened[r.node.id] = s.now
	case event.HighWatermark, event.BecameLeader:
		s.followCommitted(l)
		s.noteIgnoredCommits(l, r)
	case event.CoordinatorLoaded:
		s.checkLoaded(l, r)
	}
}

func (s *State) decodeBatch(l *coordinatorLog, r *replica, e *event.Event) {
	var as slot
	as.took(e.Batch)
	key := storedForm{oracle.Batch(e.Batch).BaseOffset(), as.form}
	b := l.decoded[key]
	if b == nil {
		var err error
		if b, err = coordlog.Decode(e.Batch); err != nil {
			s.violate("P8", "I30", s.did(r.node.id, "wrote it"), "batch %s cannot be decoded: %v",
				recordName(r.part.id, key.base), err)
		}
		l.decoded[key] = b
	}
	if e.Kind == event.Appended && r.role == leading && l.kind == coordlog.Groups && needsTopics(b) {
		l.topics[r.last()] = s.topicsKnownTo(r.node.id)
	}
}

// needsTopics reports whether a batch has more than offset commits and classic metadata.
func needsTopics(b *coordlog.Batch) bool {
	for i := range b.Records {
		if r := &b.Records[i]; r.Value == nil || len(r.Key) > 1 && r.Key[1] > 2 {
			return true
		}
	}
	return false
}

// topicsKnownTo returns the topics in a node's metadata, by name.
func (s *State) topicsKnownTo(node int32) map[string]coordlog.Topic {
	topics := map[string]coordlog.Topic{}
	if s.coordinators.topicNames == nil {
		s.coordinators.topicNames = map[string]string{}
	}
	s.in.Image(node).Topics(func(t *metadata.Topic) bool {
		topics[t.Name] = coordlog.Topic{ID: string(t.ID[:]), Partitions: len(t.Partitions)}
		s.coordinators.topicNames[string(t.ID[:])] = t.Name
		return true
	})
	return topics
}

// written returns a batch as its leader wrote it.
func (l *coordinatorLog) written(id int32) *coordlog.Batch {
	b := &l.part.batches[id]
	return l.decoded[storedForm{b.base, form{b.crc, b.size}}]
}

// followCommitted brings the store up to date with the partition's committed batches.
func (s *State) followCommitted(l *coordinatorLog) {
	committed := l.part.committed.batches
	if n := len(l.applied); n > len(committed) || n > 0 && committed[n-1] != l.applied[n-1] {
		s.rewind(l)
	}
	for _, id := range committed[len(l.applied):] {
		l.applied = append(l.applied, id)
		changes := l.store.Apply(l.written(id))
		switch l.kind {
		case coordlog.Groups:
			s.onGroupsCommitted(l, id, changes)
		case coordlog.Shares:
			s.onSharesCommitted(l, changes)
		}
	}
}

// rewind takes back the batches that were committed and then lost, as the configuration allows.
// What is left is an earlier state, of which every invariant holds.
func (s *State) rewind(l *coordinatorLog) {
	committed, store, n := l.part.committed.batches, coordlog.NewStore(l.kind), 0
	for ; n < min(len(committed), len(l.applied)) && committed[n] == l.applied[n]; n++ {
		store.Apply(l.written(committed[n]))
	}
	for _, id := range l.applied[n:] {
		s.markLostBatch(l, id)
	}
	l.applied = l.applied[:n]
	s.replaceStore(l, store)
}

// replaceStore continues from another state than the records so far have left.
func (s *State) replaceStore(l *coordinatorLog, store *coordlog.Store) {
	for _, change := range l.store.Diff(store) {
		switch l.kind {
		case coordlog.Groups:
			s.onGroupReverted(l, change)
		case coordlog.Shares:
			s.onShareReverted(change)
		}
	}
	l.store = store
}

// markLostBatch marks what a lost batch was about.
func (s *State) markLostBatch(l *coordinatorLog, id int32) {
	if l.kind != coordlog.Groups {
		return // replaceStore finds the share state that differs
	}
	for _, g := range l.groups { // order: each on its own
		g.loseOffsets(id)
	}
	for _, r := range l.written(id).Records {
		if k := coordlog.ParseKey(string(r.Key)); k.Part != coordlog.OffsetPart {
			l.group(k.Group).loseMembership(s.now)
		}
	}
}

// noteIgnoredCommits takes the high watermark of a leader that does not know of an unclean
// election yet. It acknowledges writes that its successor will never have.
func (s *State) noteIgnoredCommits(l *coordinatorLog, r *replica) {
	if l.kind != coordlog.Shares || r.role != leading || r.epoch >= r.part.committed.valid {
		return // groupresponses.go sees from a response that its group coordinator was deposed
	}
	for i := r.agreed; i < len(r.slots) && r.at(i).next <= r.hw; i++ {
		s.onSharesIgnored(l.written(r.slots[i].batch))
	}
}

// isIncomplete reports whether a coordinator has loaded incomplete records of a group or id.
func (s *State) isIncomplete(l *coordinatorLog, owner string) bool {
	excuse, incomplete := l.incomplete[owner]
	return incomplete && (s.exempt(judge.TombstoneMissed, excuse == NoExcuse) || s.excuses.take(excuse))
}

// followCoordinators is followCommitted for all partitions. A new leader's first high watermark
// comes without an event.
func (s *State) followCoordinators() {
	for _, l := range s.coordinators.logs {
		if l != nil {
			s.followCommitted(l)
		}
	}
}
