package group

import (
	"slices"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// shareGroup is the members of a share group (KIP-932). Several may have one partition, so nobody
// waits for anybody: a member has what the target says as soon as it asks. It is Kafka's ShareGroup,
// and like a consumerGroup all in records.
type shareGroup struct {
	machine *machine
	group   *Group

	epoch           int32
	metadataHash    uint64
	assignmentEpoch int32
	assignedAt      int64 // ms
	members         map[string]*shareMember
	target          map[string]partitionSet
	ready           shareReady

	// What follows is in no record.
	timers      map[string]scheduler.Timer
	checkedAt   int64 // the version of the topics with which metadataHash was last compared
	stableEpoch int32
	preparing   bool // the share coordinator begins or deletes states of the group
	gone        bool
}

// shareMember is a member of a share group. It is not changed: what happens to it makes another.
type shareMember struct {
	id            string
	epoch         int32
	previousEpoch int32
	rackID        *string
	client        Client
	topics        []string // sorted, each once
	assigned      partitionSet
}

const shareType = "share"

func newShareGroup(m *machine, g *Group) *shareGroup {
	return &shareGroup{
		machine: m, group: g, assignmentEpoch: 0, checkedAt: -1,
		members: map[string]*shareMember{}, target: map[string]partitionSet{},
		timers: map[string]scheduler.Timer{},
	}
}

// share is the group's members if it is a share group; else, or if there is no group, nil.
func (m *machine) share(id string) *shareGroup {
	g := m.groups[id]
	if g == nil {
		return nil
	}
	c, _ := g.members.(*shareGroup)
	return c
}

func (c *shareGroup) image() *metadata.Image { return c.machine.coordinator.image() }

// kind implements members.
func (c *shareGroup) kind() string { return shareType }

func (c *shareGroup) groupType() event.GroupType { return event.ShareGroup }

func (c *shareGroup) report() reporter {
	return reporter{c.machine.coordinator.events, c.group.id, event.ShareGroup}
}

func (c *shareGroup) isSettled() bool {
	for _, mb := range c.members { // order: any will do
		if mb.epoch != c.assignmentEpoch {
			return false
		}
	}
	return c.epoch <= c.assignmentEpoch
}

func (c *shareGroup) protocolType() string { return shareType }
func (c *shareGroup) isEmpty() bool        { return len(c.members) == 0 }
func (c *shareGroup) size() int            { return len(c.members) }

// stateName implements members.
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
		if _, found := slices.BinarySearch(mb.topics, topic); found {
			return true
		}
	}
	return false
}

// offsetsAge implements members.
func (c *shareGroup) offsetsAge(o *offset) (since int64, ok bool) { return o.committedAt, true }

// tombstones implements members.
func (c *shareGroup) tombstones() (records []coordinator.Record) {
	id := c.group.id
	for _, member := range sortedKeys(c.members) {
		records = append(records, c.memberTombstones(member)...)
	}
	return append(records,
		tombstone(consumerKey(keyShareTargetMetadata, id)),
		tombstone(consumerKey(keyShareReady, id)),
		tombstone(consumerKey(keyShareGroup, id)))
}

func (c *shareGroup) memberTombstones(member string) []coordinator.Record {
	id := c.group.id
	return []coordinator.Record{
		tombstone(memberKey(keyShareCurrent, id, member)),
		tombstone(memberKey(keyShareTargetMember, id, member)),
		tombstone(memberKey(keyShareMember, id, member)),
	}
}

// describe implements members. As with consumer groups, who asks for classic ones hears nothing.
func (c *shareGroup) describe(to *kmsg.DescribeGroupsResponseGroup) { to.State = deadState }

// load implements members: everybody has one session to show that it lives.
func (c *shareGroup) load() {
	for _, id := range sortedKeys(c.members) {
		c.heard(id)
	}
}

// unload implements members: nobody waits here.
func (c *shareGroup) unload(error) {
	c.gone = true
	for _, id := range sortedKeys(c.timers) {
		c.stopTimer(id)
	}
}

// heard begins a member's session anew.
func (c *shareGroup) heard(id string) {
	c.stopTimer(id)
	timeout := c.machine.coordinator.cfg.Share.Timing(c.group.id).Session
	c.timers[id] = c.machine.after(timeout, func() { c.fence(id) })
}

func (c *shareGroup) stopTimer(id string) {
	if t := c.timers[id]; t != nil {
		t.Stop()
		delete(c.timers, id)
	}
}

// fence takes a member out of the group. If that cannot be stored now, it is tried again.
func (c *shareGroup) fence(id string) {
	if c.members[id] == nil || c.gone {
		return
	}
	if err := c.remove(id, event.ReasonSessionTimeout, nil); err != nil {
		c.timers[id] = c.machine.after(retryFencing, func() { c.fence(id) })
	}
}

// remove takes a member out. The others get what it had with their next heartbeats.
func (c *shareGroup) remove(id string, why event.Reason, answer func(error)) error {
	records := append(c.memberTombstones(id), c.epochRecord(c.epoch+1, c.metadataHash))
	if err := c.machine.log.Append(records, answer); err != nil {
		return err
	}
	c.stopTimer(id)
	c.report().removed(id, why)
	c.report().departed(id, why, c.epoch, len(c.members))
	return nil
}
