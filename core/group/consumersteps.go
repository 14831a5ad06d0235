package group

import (
	"slices"

	"github.com/lockstep/lockstep/core/event"
)

// consumerSteps are the heartbeatSteps of a consumer group, except update: that differs between
// ConsumerGroupHeartbeat and JoinGroup.
type consumerSteps struct {
	heartbeat[partitionSet, consumerMetadata]
	group *consumerGroup
	owned partitionSet // that the member reports; nil: it does not report them
	regex regexChange
}

// mayBeBehind implements heartbeatSteps: all reported partitions are the member's, those included
// that it must revoke.
func (v *consumerSteps) mayBeBehind() bool {
	for p := range v.owned { // order: all are looked up
		if !v.was.assigned.has(p) && !v.was.revoking.has(p) {
			return false
		}
	}
	return v.owned != nil
}

// maybeBump implements heartbeatSteps: the member wants other topics or another assignor, or the
// subscribed topics have changed.
func (v *consumerSteps) maybeBump() (err error) {
	c := v.group
	if v.regex, err = c.changeRegex(v.was.meta.regex, v.is.meta.regex); err != nil {
		return err
	}
	if v.regex.gone != "" {
		v.add(c.regexTombstone(v.regex.gone))
	}
	wantsOther := !slices.Equal(v.was.meta.topics, v.is.meta.topics) || v.regex.resolved ||
		v.assignorChanged()
	if !wantsOther && !v.topicsMayDiffer() {
		return nil
	}
	s := c.subscriptions(v.is, v.replaces)
	if v.regex.gone != "" {
		s.regexes = without(s.regexes, v.regex.gone)
	}
	switch hash := s.hash(); {
	case wantsOther:
		v.bump(event.ReasonSubscription, c.epochRecord(c.epoch+1, hash))
	case hash != c.metadataHash:
		v.bump(event.ReasonTopics, c.epochRecord(c.epoch+1, hash))
	case c.hasLostTargets(s):
		v.bump(event.ReasonLostAssignment, c.epochRecord(c.epoch+1, hash))
	}
	if c.oldMetadata {
		v.add(c.groupTombstone(keyPartitionMetadata))
	}
	return nil
}

// assignorChanged reports whether the group is to be assigned by another assignor than before.
func (v *consumerSteps) assignorChanged() bool {
	c := v.group
	return !sameString(v.was.meta.assignor, v.is.meta.assignor) &&
		c.assignorOf(c.subscriptions(nil)) != c.assignorOf(c.subscriptions(v.is, v.replaces))
}

func (c *consumerGroup) assignorOf(s *subscriptions) string {
	return s.preferredAssignor(c.machine.coordinator.cfg.Assignors[0])
}

// hasLostTargets reports whether partitions are assigned to no member though nothing has
// changed. The group's log has lost records then, in an unclean election or after a compaction of
// what was lost later.
func (c *consumerGroup) hasLostTargets(s *subscriptions) bool {
	if c.epoch != c.assignmentEpoch {
		return false
	}
	partitions := 0
	for _, name := range s.topics() {
		if t := s.image.Topic(name); t != nil {
			partitions += len(t.Partitions)
		}
	}
	return len(together(c.target)) < partitions
}

func without(regexes map[string]*resolvedRegex, gone string) map[string]*resolvedRegex {
	rest := make(map[string]*resolvedRegex, len(regexes))
	for regex, r := range regexes { // order: a map
		if regex != gone {
			rest[regex] = r
		}
	}
	return rest
}

// assign implements heartbeatSteps.
func (v *consumerSteps) assign(members []*consumerMember) map[string]partitionSet {
	s := &subscriptions{members: members, regexes: v.group.regexes, image: v.group.image()}
	return s.assignment(v.oldTarget).assign(v.group.assignorOf(s))
}

// reconcile implements heartbeatSteps.
func (v *consumerSteps) reconcile(epoch int32, target partitionSet) (*consumerMember, error) {
	resubscribed := !slices.Equal(v.was.meta.topics, v.is.meta.topics) || v.regex.changed
	if !resubscribed && v.is.isReconciledTo(epoch) {
		return v.is, nil
	}
	c := v.group
	wanted := (&subscriptions{regexes: c.regexes, image: c.image()}).ids(v.is)
	r := &reconciliation{
		member: v.is, epoch: epoch, target: target, owned: v.owned, resubscribed: resubscribed,
		subscribed: func(topic [16]byte) bool { return wanted[topic] },
		isFree:     func(p topicPartition) bool { return !c.othersOwn(p, v.was) },
	}
	return r.next()
}

// maybeResolve starts to resolve regular expressions, with the permissions of the sender.
func (v *consumerSteps) maybeResolve(from Sender) {
	if len(v.regex.resolve) > 0 && !v.group.resolving && !v.group.waitsForRoom() {
		v.group.resolve(v.regex.resolve, from.Sees)
	}
}
