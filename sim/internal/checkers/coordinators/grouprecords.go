package coordinators

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I28, the committed records of groups (P7): epochs do not go back, and rise when a member leaves
// or subscribes anew; a partition or task has one owner; a target assignment is what its assignor
// promises for the subscriptions; a member gains only what its target has; and no offset is
// deleted while a member reads its topic.

// WatchGroup says that only the simulator's own members and admin use a group.
func (c *Checker) WatchGroup(id string) { c.watched[id] = true }

// groupBatch is what one batch has done to one group.
type groupBatch struct {
	*GroupLog
	id        string
	was       *coordlog.Group // nil: the batch has only offsets of the group
	assigned  bool            // it has a new target assignment
	deletions []coordlog.Change
	err       error
}

func (c *Checker) onGroupsCommitted(l *CoordinatorLog, batch int32, changes []coordlog.Change) {
	var touched []*groupBatch
	for _, change := range changes {
		k := coordlog.ParseKey(change.Key)
		at := slices.IndexFunc(touched, func(b *groupBatch) bool { return b.id == k.Group })
		if at < 0 {
			at, touched = len(touched), append(touched, &groupBatch{
				GroupLog: l.Group(k.Group), id: k.Group,
			})
		}
		b := touched[at]
		b.note(k, change)
		if !c.applyToGroup(b.GroupLog, k, change, batch) {
			b.err = fmt.Errorf("%s cannot be decoded", k)
		}
	}
	for _, b := range touched {
		b.notePresence(c.Now)
		if b.was != nil && b.was.Exists() && !b.Exists() {
			b.RestartedAt = c.Now
		}
		if b.was != nil && b.was.Exists() && (b.was.Classic == nil) != (b.Classic == nil) {
			b.ConvertedAt = c.Now
		}
		if err := c.checkGroupBatch(b, l.topics[batch]); err != nil &&
			!c.IsIncomplete(judge.I28, l, b.id, c.Now) {
			c.ledger.Compare(judge.I28).Fail("P7",
				c.Did(l.Partition.Registration.Leader, "committed it"),
				"in group %s after record %s, %v", b.id,
				logmodel.RecordName(l.Partition.ID, l.Partition.Batches[batch].Next-1), err)
		}
	}
	delete(l.topics, batch)
}

// note runs before a change is applied.
func (b *groupBatch) note(k coordlog.Key, c coordlog.Change) {
	switch {
	case k.Part == coordlog.OffsetPart && c.New == nil && c.Old != nil:
		b.deletions = append(b.deletions, c)
	case k.Part != coordlog.OffsetPart && b.was == nil:
		was := *b.Group
		was.Members, was.Current = maps.Clone(was.Members), maps.Clone(was.Current)
		was.Regexes = maps.Clone(was.Regexes)
		b.was = &was
	}
	b.assigned = b.assigned || k.Part == coordlog.TargetEpochPart && c.New != nil
}

// checkGroupBatch returns the first broken invariant. Topics are nil for a batch that is committed
// a second time after a loss: it was checked the first time.
func (c *Checker) checkGroupBatch(b *groupBatch, topics map[string]coordlog.Topic) error {
	if b.err != nil {
		return b.err
	}
	for _, change := range b.deletions {
		if err := c.checkOffsetDeletion(b, change, topics); err != nil {
			return err
		}
	}
	if b.was == nil {
		return nil
	}
	c.ledger.Compare(judge.I28) // onGroupsCommitted reports the first error
	if err := b.checkEpochs(); err != nil || b.Classic != nil {
		return err
	}
	if err := b.CheckOwners(c.unitText); err != nil || b.was.Classic != nil && b.was.Size() > 0 {
		return err // a migrated group begins with the assignment that a member has made
	}
	if b.assigned && len(b.Members) > 0 && topics != nil {
		c.ledger.Compare(judge.I28) // onGroupsCommitted reports the first error
		if err := b.CheckTargets(topics, c.unitText); err != nil {
			return fmt.Errorf("the target assignment of epoch %d is wrong: %w", b.TargetEpoch, err)
		}
	}
	if topics != nil {
		if err := b.checkUndelayed(topics, c.unitText); err != nil {
			return err
		}
	}
	return b.checkMembers(c.unitText)
}

// checkUndelayed checks what must not wait for the assignment interval: the empty assignment after
// the last member, and a share member's loss of a topic that it has dropped.
func (b *groupBatch) checkUndelayed(topics map[string]coordlog.Topic, name coordlog.Namer) error {
	if len(b.Members) == 0 && len(b.was.Members) > 0 && !b.assigned {
		return errors.New("the last member is removed, and its assignment stays the latest")
	}
	if b.Protocol != coordlog.Share {
		return nil
	}
	for _, id := range slices.Sorted(maps.Keys(b.Current)) {
		was, is := b.was.Members[id], b.Members[id]
		if was == nil || is == nil || was == is {
			continue
		}
		for _, u := range b.Current[id].Assigned {
			isItsTopic := func(topic string) bool { return topics[topic].ID == u.Name }
			if slices.ContainsFunc(was.Topics, isItsTopic) &&
				!slices.ContainsFunc(is.Topics, isItsTopic) {
				return fmt.Errorf("%s keeps %s, though it has dropped the topic", id, name(u))
			}
		}
	}
	return nil
}

func (b *groupBatch) checkEpochs() error {
	was := b.was
	switch {
	case b.Classic != nil && was.Classic != nil && b.Classic.Generation < was.Classic.Generation:
		return fmt.Errorf("the generation went back from %d to %d",
			was.Classic.Generation, b.Classic.Generation)
	case b.Classic != nil || !b.Exists():
	case b.Epoch < was.Epoch:
		return fmt.Errorf("the group epoch went back from %d to %d", was.Epoch, b.Epoch)
	case b.TargetEpoch < was.TargetEpoch || b.TargetEpoch > max(b.Epoch, 1):
		return fmt.Errorf("the assignment epoch went from %d to %d, in group epoch %d",
			was.TargetEpoch, b.TargetEpoch, b.Epoch)
	case len(b.Members) < len(was.Members) && b.Epoch == was.Epoch:
		return fmt.Errorf("a member is removed, and the group epoch is still %d", b.Epoch)
	}
	return nil
}

// staticLeaveEpoch is the epoch of a static member that has left and will return.
const staticLeaveEpoch = -2

// hasResubscribed reports whether a member names other topics than before, or reads others because
// of its regular expression. One that is not resolved yet needs no new assignment.
func (b *groupBatch) hasResubscribed(id string) bool {
	was, is := b.was.Members[id], b.Members[id]
	if was == nil {
		return false
	}
	if !slices.Equal(was.Topics, is.Topics) {
		return true
	}
	matched, resolved := b.Regexes[is.Regex]
	if is.Regex != "" && !resolved {
		return false
	}
	if _, known := b.was.Regexes[is.Regex]; resolved && !known {
		return true // the target may have the topics of the member's previous expression
	}
	all := func(matched []string) []string {
		return slices.Compact(slices.Sorted(slices.Values(slices.Concat(is.Topics, matched))))
	}
	return !slices.Equal(all(b.was.Regexes[was.Regex]), all(matched))
}

func (b *groupBatch) checkMembers(name coordlog.Namer) error {
	for _, id := range slices.Sorted(maps.Keys(b.Members)) {
		if b.Epoch == b.was.Epoch && b.hasResubscribed(id) {
			return fmt.Errorf("%s subscribes to other topics, and the group epoch is still %d", id,
				b.Epoch)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(b.Current)) {
		was, is := b.was.Current[id], b.Current[id]
		switch {
		case b.Members[id] == nil:
			return fmt.Errorf("%s has an assignment but is not a member", id)
		case is.Epoch > max(b.TargetEpoch, 1):
			return fmt.Errorf("%s is in epoch %d, beyond the assignment epoch %d",
				id, is.Epoch, b.TargetEpoch)
		case was == nil || was == is:
			continue // a new member may have taken the place of a static one
		case is.Epoch < was.Epoch && is.Epoch != staticLeaveEpoch && is.Epoch != 0:
			return fmt.Errorf("%s went back from epoch %d to %d", id, was.Epoch, is.Epoch)
		}
		for _, u := range is.Assigned {
			if !slices.Contains(was.Assigned, u) && !slices.Contains(b.Targets[id], u) {
				return fmt.Errorf("%s gains %s, which is not in its target assignment", id, name(u))
			}
		}
	}
	return nil
}

// checkOffsetDeletion: an offset is deleted with its topic, or else only if no member reads the
// topic. checkOffsetCause requires the expiry or a request.
func (c *Checker) checkOffsetDeletion(
	b *groupBatch, change coordlog.Change, topics map[string]coordlog.Topic,
) error {
	k, o := coordlog.ParseKey(change.Key), coordlog.ReadOffset(change.Old.Value)
	if topic, exists := topics[k.Name]; !exists || o.TopicID != "" && o.TopicID != topic.ID {
		return nil
	}
	c.ledger.Compare(judge.I28) // onGroupsCommitted reports the first error
	if member := b.Subscriber(k.Name); member != "" {
		return fmt.Errorf("%s is deleted, though %s reads the topic", k, member)
	}
	return nil
}

// IsWatched reports whether WatchGroup was called for a group.
func (c *Checker) IsWatched(id string) bool { return c.watched[id] }
