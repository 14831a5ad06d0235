package coordinators

import (
	"slices"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
	"github.com/lockstep/lockstep/sim/internal/oracle"
)

// This file follows the committed records of the coordinators' internal topics, for the checkers
// in grouprecords.go, sharerecords.go, coordinatorstate.go and groupresponses.go.

// CoordinatorLog is one partition of an internal topic.
type CoordinatorLog struct {
	Partition  *logmodel.Partition
	kind       coordlog.Kind
	decoded    map[storedForm]*coordlog.Batch      // as written, and as compaction left them
	topics     map[int32]map[string]coordlog.Topic // by batch: the topics that its writer knew
	applied    []int32                             // the committed batches in store
	store      *coordlog.Store
	groups     map[string]*GroupLog
	incomplete map[string]*incompleteOwner // by group or transactional id
	shortened  map[int32]scheduler.Instant // by node: when its log was last compacted or pruned
	loaded     map[int32]scheduler.Instant // by node: when it last loaded it
	loadedAt   scheduler.Instant           // when a coordinator last loaded it
}

// storedForm identifies the bytes of a batch.
type storedForm struct {
	base int64
	logmodel.Form
}

var coordinatorKinds = map[string]coordlog.Kind{
	config.ConsumerOffsets:  coordlog.Groups,
	config.TransactionState: coordlog.Transactions,
	config.ShareGroupState:  coordlog.Shares,
}

// CoordinatorLog returns nil for a partition that has no coordinator.
func (c *Checker) CoordinatorLog(p *logmodel.Partition) *CoordinatorLog {
	for len(c.logs) <= p.Handle {
		next := c.Partitions[len(c.logs)]
		var l *CoordinatorLog
		if kind, ok := coordinatorKinds[next.ID.Topic]; ok {
			l = &CoordinatorLog{
				Partition: next, kind: kind, store: coordlog.NewStore(kind),
				decoded: map[storedForm]*coordlog.Batch{}, groups: map[string]*GroupLog{},
				topics:     map[int32]map[string]coordlog.Topic{},
				incomplete: map[string]*incompleteOwner{}, shortened: map[int32]scheduler.Instant{},
				loaded: map[int32]scheduler.Instant{},
			}
		}
		c.logs = append(c.logs, l)
	}
	return c.logs[p.Handle]
}

// observeCoordinatorLog takes an event of a replica after the model of the replica has.
func (c *Checker) observeCoordinatorLog(r *logmodel.Replica, e *event.Event) {
	l := c.CoordinatorLog(r.Partition)
	if l == nil {
		return
	}
	switch e.Kind {
	case event.Appended, event.BatchRetained:
		c.decodeBatch(l, r, e)
	case event.SegmentsReplaced, event.LogStartMoved:
		l.shortened[r.Node.ID] = c.Now
	case event.HighWatermark, event.BecameLeader:
		c.FollowCommitted(l)
		c.noteIgnoredCommits(l, r)
	case event.CoordinatorLoaded:
		l.loadedAt = c.Now
		c.checkLoaded(l, r)
	}
}

func (c *Checker) decodeBatch(l *CoordinatorLog, r *logmodel.Replica, e *event.Event) {
	var as logmodel.Slot
	as.Took(e.Batch)
	key := storedForm{oracle.Batch(e.Batch).BaseOffset(), as.Form}
	b := l.decoded[key]
	if b == nil {
		var err error
		if b, err = coordlog.Decode(e.Batch); err != nil {
			c.ledger.Compare(judge.I30).Fail("P8", c.Did(r.Node.ID, "wrote it"),
				"batch %s cannot be decoded: %v", logmodel.RecordName(r.Partition.ID, key.base),
				err)
		}
		l.decoded[key] = b
	}
	if e.Kind == event.Appended && r.Role == logmodel.Leading && l.kind == coordlog.Groups &&
		needsTopics(b) {
		l.topics[r.Last()] = c.topicsKnownTo(r.Node.ID)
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
func (c *Checker) topicsKnownTo(node int32) map[string]coordlog.Topic {
	topics := map[string]coordlog.Topic{}
	c.Inspector.Image(node).Topics(func(t *metadata.Topic) bool {
		topics[t.Name] = coordlog.Topic{ID: string(t.ID[:]), Partitions: len(t.Partitions)}
		c.topicNames[string(t.ID[:])] = t.Name
		return true
	})
	return topics
}

// written returns a batch as its leader wrote it.
func (l *CoordinatorLog) written(id int32) *coordlog.Batch {
	b := &l.Partition.Batches[id]
	return l.decoded[storedForm{b.Base, logmodel.Form{CRC: b.CRC, Size: b.Size}}]
}

// FollowCommitted brings the store up to date with the partition's committed batches.
func (c *Checker) FollowCommitted(l *CoordinatorLog) {
	committed := l.Partition.Committed.Batches
	if n := len(l.applied); n > len(committed) || n > 0 && committed[n-1] != l.applied[n-1] {
		c.rewind(l)
	}
	for _, id := range committed[len(l.applied):] {
		l.applied = append(l.applied, id)
		changes := l.store.Apply(l.written(id))
		c.noteRewritten(l, changes)
		switch l.kind {
		case coordlog.Groups:
			c.onGroupsCommitted(l, id, changes)
		case coordlog.Shares:
			c.onSharesCommitted(l, changes)
		}
	}
}

// rewind takes back the batches that were committed and then lost, as the configuration allows.
// What is left is an earlier state, of which every invariant holds.
func (c *Checker) rewind(l *CoordinatorLog) {
	committed, store, n := l.Partition.Committed.Batches, coordlog.NewStore(l.kind), 0
	for ; n < min(len(committed), len(l.applied)) && committed[n] == l.applied[n]; n++ {
		store.Apply(l.written(committed[n]))
	}
	for _, id := range l.applied[n:] {
		c.markLostBatch(l, id)
	}
	l.applied = l.applied[:n]
	c.replaceStore(l, store)
}

// replaceStore continues from another state than the records so far have left.
func (c *Checker) replaceStore(l *CoordinatorLog, store *coordlog.Store) {
	for _, change := range l.store.Diff(store) {
		switch l.kind {
		case coordlog.Groups:
			c.onGroupReverted(l, change)
		case coordlog.Shares:
			c.onShareReverted(change)
		}
	}
	l.store = store
}

// markLostBatch marks what a lost batch was about.
func (c *Checker) markLostBatch(l *CoordinatorLog, id int32) {
	if l.kind != coordlog.Groups {
		return // replaceStore finds the share state that differs
	}
	for _, g := range l.groups { // order: each on its own
		g.loseOffsets(id)
	}
	for _, r := range l.written(id).Records {
		if k := coordlog.ParseKey(string(r.Key)); k.Part != coordlog.OffsetPart {
			l.Group(k.Group).loseMembership(c.Now)
		}
	}
}

// noteIgnoredCommits takes the high watermark of a leader that does not know of an unclean
// election yet. It acknowledges writes that its successor will never have.
func (c *Checker) noteIgnoredCommits(l *CoordinatorLog, r *logmodel.Replica) {
	if l.kind != coordlog.Shares || r.Role != logmodel.Leading ||
		!r.Partition.IsEpochSuperseded(r.Epoch) {
		return // groupresponses.go sees from a response that its group coordinator was deposed
	}
	for i := r.Agreed; i < len(r.Slots) && r.At(i).Next <= r.HighWatermark; i++ {
		c.onSharesIgnored(l.written(r.Slots[i].Batch))
	}
}

// HasLostDecision reports whether a transaction wrote a commit in a producer epoch whose decisions
// may be lost.
func (c *Checker) HasLostDecision(
	l *CoordinatorLog, group string, p event.Partition, metadata string,
) bool {
	isCommit := func(r oracle.Record) bool {
		k := coordlog.ParseKey(string(r.Key))
		return k.Part == coordlog.OffsetPart && k.Group == group && k.Name == p.Topic &&
			k.Partition == p.Index && coordlog.ReadOffset(r.Value).Metadata == metadata
	}
	for id := range l.Partition.Batches {
		if !c.HasLostEpoch(&l.Partition.Batches[id]) {
			continue
		}
		if b := l.written(int32(id)); b != nil && slices.ContainsFunc(b.Records, isCommit) {
			return true
		}
	}
	return false
}

// mayHaveLost reports whether the partition has lost records since a group's first one.
func (l *CoordinatorLog) mayHaveLost(g *GroupLog) bool {
	return g.LostAt > 0 || l.Partition.Committed.Valid > 0 &&
		(len(g.presence) == 0 || l.Partition.HasLostSince(g.presence[0].since))
}

// FollowCoordinators is FollowCommitted for all partitions. A new leader's first high watermark
// comes without an event.
func (c *Checker) FollowCoordinators() {
	for _, l := range c.logs {
		if l != nil {
			c.FollowCommitted(l)
		}
	}
}
