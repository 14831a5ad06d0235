package group

import (
	"slices"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
	"github.com/twmb/franz-go/pkg/kerr"
)

// shareGroup is a share group (KIP-932). Several members may have one partition, so no member waits
// for another: a member gets its target with its next heartbeat. It is Kafka's ShareGroup.
type shareGroup struct {
	*modernGroup[partitionSet, shareMetadata]

	ready     shareReady
	preparing bool // the share coordinator begins or deletes states of the group; in no record
}

// shareMember is a member of a share group. It is never static, and has nothing to revoke.
type shareMember = modernMember[partitionSet, shareMetadata]

// shareMetadata is a share consumer's subscription.
type shareMetadata struct {
	topics []string // sorted, each once
}

func (x shareMetadata) equal(o shareMetadata) bool { return slices.Equal(x.topics, o.topics) }

func newShareGroup(m *machine, g *Group) *shareGroup {
	c := &shareGroup{}
	c.modernGroup = newModernGroup(m, g, c, modernFormat{event.ShareGroup, 0, recordKeys{
		group: keyShareGroup, member: keyShareMember, current: keyShareCurrent,
		targetMetadata: keyShareTargetMetadata, target: keyShareTargetMember,
	}})
	return c
}

// share is the group's members if it is a share group; else, or if there is no group, nil.
func (m *machine) share(id string) *shareGroup {
	c, _ := membersOf[*shareGroup](m, id)
	return c
}

func (c *shareGroup) timing() Timing { return c.share().Timing(c.group.id) }
func (c *shareGroup) maxSize() int   { return c.share().MaxSize }

// stateName implements members. Kafka has no other states for share groups.
func (c *shareGroup) stateName() string {
	if len(c.members) == 0 {
		return "Empty"
	}
	return "Stable"
}

// checkCommit implements members: a share group has no committed offsets.
func (c *shareGroup) checkCommit(committer) error { return kerr.GroupIDNotFound }

func (c *shareGroup) checkCommitOf(committer, topicPartition) error { return kerr.GroupIDNotFound }

func (c *shareGroup) checkFetch(*string, int32) error { return kerr.GroupIDNotFound }

func (c *shareGroup) checkDeleteOffsets() error { return kerr.GroupIDNotFound }

// isSubscribed implements members.
func (c *shareGroup) isSubscribed(topic string) bool {
	for _, mb := range c.members { // order: any will do
		if _, found := slices.BinarySearch(mb.meta.topics, topic); found {
			return true
		}
	}
	return false
}

// tombstones implements members.
func (c *shareGroup) tombstones() []coordinator.Record {
	return append(c.membershipTombstones(),
		c.groupTombstone(keyShareReady), c.groupTombstone(keyShareGroup))
}

// removal implements modernType.
func (c *shareGroup) removal(gone []*shareMember) []coordinator.Record {
	return []coordinator.Record{c.epochRecord(c.epoch+1, c.hash(c.membersAfter(nil, gone...)))}
}
