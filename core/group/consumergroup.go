package group

import (
	"slices"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
)

// consumerGroup is a group of the consumer protocol (KIP-848). It is Kafka's ConsumerGroup.
//
// Invariant: a partition has at most one owner, in members' assigned or revoking.
type consumerGroup struct {
	*modernGroup[partitionSet, consumerMetadata]

	oldMetadata bool // there is a record of ConsumerGroupPartitionMetadata, which Kafka 4.1 gave up
	regexes     map[string]*resolvedRegex
	owners      map[topicPartition]int // members; during a load, stale records may make it more than 1
	matched     map[string]int         // members by the regular expression that they subscribe to

	ownerRemovals removals
	resolving     bool // regular expressions are being resolved; in no record
}

func newConsumerGroup(m *machine, g *Group) *consumerGroup {
	c := &consumerGroup{
		regexes: map[string]*resolvedRegex{}, owners: map[topicPartition]int{},
		matched: map[string]int{},
	}
	c.modernGroup = newModernGroup(m, g, c, modernFormat{event.ConsumerGroup, 1, recordKeys{
		group: keyConsumerGroup, member: keyMemberMetadata, current: keyCurrentAssignment,
		targetMetadata: keyTargetAssignmentMetadata, target: keyTargetAssignmentMember,
	}})
	return c
}

// consumer is the group's members if they are of the consumer protocol; else, or if there is no group, nil.
func (m *machine) consumer(id string) *consumerGroup {
	c, _ := membersOf[*consumerGroup](m, id)
	return c
}

func (c *consumerGroup) timing() Timing { return c.machine.coordinator.cfg.Timing(c.group.id) }
func (c *consumerGroup) maxSize() int   { return c.machine.coordinator.cfg.ConsumerMaxSize }

// index implements modernType.
func (c *consumerGroup) index(mb *consumerMember, delta int) {
	if regex := mb.meta.regex; regex != "" {
		if c.matched[regex] += delta; c.matched[regex] == 0 {
			delete(c.matched, regex)
		}
	}
	own := func(p topicPartition) {
		if c.owners[p] += delta; c.owners[p] == 0 {
			delete(c.owners, p)
			c.noteRemovedOwner()
		}
	}
	for p := range mb.assigned { // order: sums
		own(p)
	}
	for p := range mb.revoking { // order: sums
		if !mb.assigned.has(p) {
			own(p)
		}
	}
}

// othersOwn reports whether a member other than mb has a partition, or must still revoke it.
func (c *consumerGroup) othersOwn(p topicPartition, mb *consumerMember) bool {
	if mb.assigned.has(p) || mb.revoking.has(p) {
		return c.owners[p] > 1
	}
	return c.owners[p] > 0
}

// numClassic is how many members speak the classic protocol.
func (c *consumerGroup) numClassic() (n int) {
	for _, mb := range c.members { // order: a count
		if mb.isClassic() {
			n++
		}
	}
	return n
}

// checkCommitOf implements members.
func (c *consumerGroup) checkCommitOf(by committer, at topicPartition) error {
	return c.checkCommitSince(by, func(s partitionSet) (epoch int32, ok bool) {
		epoch, ok = s[at]
		return epoch, ok
	})
}

// isSubscribed implements members.
func (c *consumerGroup) isSubscribed(topic string) bool {
	for _, mb := range c.members { // order: any will do
		if _, found := slices.BinarySearch(mb.meta.topics, topic); found {
			return true
		}
	}
	for _, r := range c.regexes { // order: any will do
		if _, found := slices.BinarySearch(r.topics, topic); found {
			return true
		}
	}
	return false
}

// tombstones implements members; it deletes members too, when the group becomes one of another kind.
func (c *consumerGroup) tombstones() []coordinator.Record {
	records := c.membershipTombstones()
	for _, regex := range sortedKeys(c.regexes) {
		records = append(records, c.regexTombstone(regex))
	}
	return append(records, c.groupTombstone(keyPartitionMetadata), c.groupTombstone(keyConsumerGroup))
}
