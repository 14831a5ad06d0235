package group

import (
	"math"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/streams"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// streamsGroup is the members of a streams group (KIP-1071): threads of a Kafka Streams
// application. The first member tells the application's topology. The coordinator has the topics
// created that the application needs, and assigns its tasks to the members. It is Kafka's
// StreamsGroup, and like a consumerGroup all in records; core/streams decides what can be decided
// without the group.
//
// Invariant: a task is active in one member at most, those that must give it up included.
type streamsGroup struct {
	machine *machine
	group   *Group

	epoch           int32 // rises when an assignment is due
	raisedAt        int64 // ms, when that last was; without members, the last one left then
	metadataHash    uint64
	validatedEpoch  int32 // of the topology, once all its topics are there; -1 before
	settings        []streamsSetting
	described       int32 // epoch of the topology that a plugin of Kafka's describes; -1: none
	undescribable   int32 // epoch of the one that the plugin refused
	assignmentEpoch int32 // the group's epoch for which the target was computed
	assignedAt      int64 // ms, when that was; 0: unknown

	topology *streams.Topology // nil before the first member
	members  map[string]*streamsMember
	static   map[string]string        // member ids by instance id
	target   map[string]streams.Tasks // by member id
	holders  map[holding]int          // members

	// What follows is in no record.
	timers       memberTimers
	checkedAt    int64 // the version of the topics with which configured was made
	configured   *streams.Configured
	delayedUntil scheduler.Instant // when the first assignment of a new group is due
	offsets      map[string]taskOffsets
	endpoints    int32  // epoch of what members know about each other's endpoints
	shutdownBy   string // the member that wants all to end
	stableEpoch  int32
	gone         bool
}

// holding is a task in a role in a process, or in any process if that is empty.
type holding struct {
	role    streams.Role
	process string
	task    streams.Task
}

// streamsSetting is a setting that counted when the target was computed.
type streamsSetting struct{ key, value string }

const streamsType = "streams"

func newStreamsGroup(m *machine, g *Group) *streamsGroup {
	return &streamsGroup{
		machine: m, group: g, epoch: firstEpoch, assignmentEpoch: firstEpoch, checkedAt: -1,
		validatedEpoch: -1, described: -1, undescribable: -1,
		members: map[string]*streamsMember{}, static: map[string]string{},
		target:  map[string]streams.Tasks{},
		holders: map[holding]int{}, timers: memberTimers{}, offsets: map[string]taskOffsets{},
	}
}

// streams is the group's members if it is a streams group; else, or if there is no group, nil.
func (m *machine) streams(id string) *streamsGroup {
	g := m.groups[id]
	if g == nil {
		return nil
	}
	c, _ := g.members.(*streamsGroup)
	return c
}

// set replaces the member with the same id. As in a consumer group, only a new member takes its
// instance id from the member that has it.
func (c *streamsGroup) set(mb *streamsMember) {
	was := c.members[mb.id]
	c.forget(was)
	c.members[mb.id] = mb
	if mb.instanceID != nil && (was == nil || c.static[*mb.instanceID] == "") {
		c.static[*mb.instanceID] = mb.id
	}
	c.count(mb, 1)
}

// forget takes a member out of what is kept beside the members.
func (c *streamsGroup) forget(mb *streamsMember) {
	if mb == nil {
		return
	}
	if mb.instanceID != nil && c.static[*mb.instanceID] == mb.id {
		delete(c.static, *mb.instanceID)
	}
	c.count(mb, -1)
}

// count adds n to the holders of all that a member has.
func (c *streamsGroup) count(mb *streamsMember, n int) {
	for role := range mb.Assigned {
		for t := range mb.Assigned[role] { // order: sums
			c.hold(streams.Role(role), mb.processID, t, n)
		}
		for t := range mb.Revoking[role] { // order: sums
			if !mb.Assigned[role].Has(t) {
				c.hold(streams.Role(role), mb.processID, t, n)
			}
		}
	}
}

func (c *streamsGroup) hold(role streams.Role, process string, t streams.Task, n int) {
	for _, h := range []holding{{role, process, t}, {role, "", t}} {
		if c.holders[h] += n; c.holders[h] == 0 {
			delete(c.holders, h)
		}
		if process == "" {
			return
		}
	}
}

// drop takes a member out of the group.
func (c *streamsGroup) drop(id string) {
	c.forget(c.members[id])
	delete(c.members, id)
	delete(c.offsets, id)
	c.timers.stop(id)
	if len(c.members) == 0 {
		c.shutdownBy = ""
	}
}

func (c *streamsGroup) image() *metadata.Image { return c.machine.coordinator.image() }

func (c *streamsGroup) config() *Streams { return &c.machine.coordinator.cfg.Streams }

func (c *streamsGroup) own() StreamsSettings { return c.config().Settings(c.group.id) }

// kind implements members.
func (c *streamsGroup) kind() string { return streamsType }

func (c *streamsGroup) groupType() event.GroupType { return event.StreamsGroup }

func (c *streamsGroup) report() reporter {
	return reporter{c.machine.coordinator.events, c.group.id, event.StreamsGroup}
}

func (c *streamsGroup) isSettled() bool { return c.stateName() == "Stable" }

func (c *streamsGroup) protocolType() string { return streamsType }
func (c *streamsGroup) isEmpty() bool        { return len(c.members) == 0 }
func (c *streamsGroup) size() int            { return len(c.members) }

// stateName implements members.
func (c *streamsGroup) stateName() string {
	switch {
	case len(c.members) == 0:
		return "Empty"
	case c.topology == nil || c.topology.Epoch != c.validatedEpoch:
		return "NotReady"
	case c.epoch > c.assignmentEpoch:
		return "Assigning"
	}
	for _, mb := range c.members { // order: any will do
		if !mb.isReconciledTo(c.assignmentEpoch) {
			return "Reconciling"
		}
	}
	return "Stable"
}

// checkCommit implements members.
func (c *streamsGroup) checkCommit(by committer) error {
	if by.generation < 0 && len(c.members) == 0 {
		return nil
	}
	if by.transactional && by.generation == -1 && by.memberID == "" && by.instanceID == nil {
		return nil
	}
	mb := c.members[by.memberID]
	switch {
	case mb == nil:
		return kerr.UnknownMemberID
	case !by.transactional && by.version < 9:
		return kerr.UnsupportedVersion
	case by.generation > mb.Epoch:
		return wrongStreamsEpoch(by)
	}
	return nil
}

// checkCommitOf implements members: a member may commit with an epoch before its own for the input
// of a task that has been active in it since.
func (c *streamsGroup) checkCommitOf(by committer, at topicPartition) error {
	mb := c.members[by.memberID]
	if mb == nil || by.generation == mb.Epoch {
		return nil
	}
	topic := c.image().TopicByID(at.topic)
	if topic == nil || c.topology == nil {
		return wrongStreamsEpoch(by)
	}
	reader, _ := c.topology.Reader(topic.Name)
	task := streams.Task{Subtopology: reader, Partition: at.index}
	since, ok := mb.Assigned[streams.Active][task]
	if !ok {
		since, ok = mb.Revoking[streams.Active][task]
	}
	if !ok || by.generation < since {
		return wrongStreamsEpoch(by)
	}
	return nil
}

// wrongStreamsEpoch is what a commit with another epoch is told. Transactional ones do not know
// STALE_MEMBER_EPOCH.
func wrongStreamsEpoch(by committer) error {
	if by.isOldTransaction() {
		return kerr.IllegalGeneration
	}
	return kerr.StaleMemberEpoch
}

// checkFetch implements members.
func (c *streamsGroup) checkFetch(memberID *string, memberEpoch int32) error {
	if memberID == nil && memberEpoch < 0 {
		return nil
	}
	if memberID == nil || c.members[*memberID] == nil {
		return kerr.UnknownMemberID
	}
	if memberEpoch != c.members[*memberID].Epoch {
		return kerr.StaleMemberEpoch
	}
	return nil
}

// checkDeleteOffsets implements members: it is known what they read.
func (c *streamsGroup) checkDeleteOffsets() error { return nil }

// isSubscribed implements members. A group without members or topology reads nothing.
func (c *streamsGroup) isSubscribed(topic string) bool {
	if len(c.members) == 0 || c.topology == nil {
		return false
	}
	_, ok := c.topology.Reader(topic)
	return ok
}

// offsetsAge implements members.
func (c *streamsGroup) offsetsAge(o *offset) (since int64, ok bool) {
	return o.unusedSince(c.isEmpty(), c.raisedAt), true
}

// tombstones implements members.
func (c *streamsGroup) tombstones() (records []coordinator.Record) {
	id := c.group.id
	for _, member := range sortedKeys(c.members) {
		records = append(records, c.memberTombstones(member)...)
	}
	return append(records, tombstone(consumerKey(keyStreamsTargetMetadata, id)),
		tombstone(consumerKey(keyStreamsGroup, id)), tombstone(consumerKey(keyStreamsTopology, id)))
}

func (c *streamsGroup) memberTombstones(member string) []coordinator.Record {
	id := c.group.id
	return []coordinator.Record{
		tombstone(memberKey(keyStreamsCurrent, id, member)),
		tombstone(memberKey(keyStreamsTargetMember, id, member)),
		tombstone(memberKey(keyStreamsMember, id, member)),
	}
}

// describe implements members. As with consumer groups, DescribeGroups tells nothing of it.
func (c *streamsGroup) describe(to *kmsg.DescribeGroupsResponseGroup) { to.State = deadState }

// load implements members: each member has one session to show that it lives.
func (c *streamsGroup) load() {
	for _, id := range sortedKeys(c.members) {
		c.heard(id)
		if c.members[id].State == streams.Unrevoked {
			c.expectRevocation(c.members[id])
		}
	}
	// Members know the epoch of the last coordinator, which has not counted as far as the time.
	c.endpoints = int32(c.machine.now() & math.MaxInt32)
}

// unload implements members. It has no request to answer: none waits for a streams group.
func (c *streamsGroup) unload(error) {
	c.gone = true
	c.timers.stopAll()
}

// heard begins a member's session anew.
func (c *streamsGroup) heard(id string) {
	c.timers.heard(c.machine, id, c.own().Session, c.expire)
}

// expectRevocation removes a member from the group if it has not given up its tasks in time: other
// members wait for them.
func (c *streamsGroup) expectRevocation(mb *streamsMember) {
	t, id, epoch := c.timers.of(mb.id), mb.id, mb.Epoch
	stopAll(t.rebalance)
	t.rebalance = c.machine.after(millis(mb.rebalanceTimeout), func() {
		if now := c.members[id]; now != nil && now.State == streams.Unrevoked && now.Epoch == epoch {
			c.fence(id, event.ReasonRebalanceTimeout)
		}
	})
}

func (c *streamsGroup) expire(id string) { c.fence(id, event.ReasonSessionTimeout) }

// fence takes a member out of the group. If that cannot be stored now, it is tried again.
func (c *streamsGroup) fence(id string, why event.Reason) {
	if c.members[id] == nil || c.gone {
		return
	}
	if err := c.remove(id, why, nil); err != nil {
		c.timers.heard(c.machine, id, retryFencing, c.expire)
	}
}

// remove takes a member out, which makes a new assignment due. If it was the last member, that
// assignment is empty, and complete at once.
func (c *streamsGroup) remove(id string, why event.Reason, answer func(error)) error {
	next := *c
	next.epoch++
	records := append(c.memberTombstones(id), next.epochRecord())
	if len(c.members) == 1 {
		records = append(records, c.targetMetadataRecord(next.epoch, 0))
	}
	if err := c.machine.log.Append(records, answer); err != nil {
		return err
	}
	c.report().removed(id, why)
	c.report().departed(id, why, c.epoch, len(c.members))
	return nil
}
