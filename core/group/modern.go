package group

import (
	"maps"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
)

// modernGroup is the membership state machine of consumer, share and streams groups. Members send
// heartbeats, the coordinator computes a target assignment, and each member moves towards its
// target on its own. A is what a member is assigned, and X is the member metadata of the type.
//
// The state is in records: a request decides, appends records, and Replay changes the group. So the
// next coordinator continues exactly where this one was.
//
// consumerGroup, shareGroup and streamsGroup embed it, and implement modernType for it.
type modernGroup[A assignable[A], X memberMetadata[X]] struct {
	machine *machine
	group   *Group
	typ     modernType[A, X]
	modernFormat

	epoch           int32 // rises when an assignment is due
	raisedAt        int64 // ms, when it last rose; without members, the last one left then
	metadataHash    uint64
	assignmentEpoch int32 // the group epoch for which the target was computed
	assignedAt      int64 // ms, when that was; 0: unknown

	members map[string]*modernMember[A, X]
	static  map[string]string // member ids by instance id
	target  map[string]A      // by member id

	removals removals // of members

	// No record has the fields below.
	timers      memberTimers
	checkedAt   int64 // the version of the topics with which metadataHash was last compared
	stableEpoch int32 // of the last GroupStable event
	gone        bool  // the group has another type now, or another coordinator
}

// modernFormat is the constants of a type of group.
type modernFormat struct {
	id         event.GroupType
	firstEpoch int32 // of a group that no member has joined yet, and of its empty assignment
	keys       recordKeys
}

// modernType is what differs between consumer, share and streams groups, apart from the steps of a
// heartbeat (heartbeatSteps). modernGroup has defaults for isStable, index, onDropped and remove.
type modernType[A assignable[A], X memberMetadata[X]] interface {
	modernCodec[A, X]
	timing() Timing
	maxSize() int
	// isStable reports whether the rebalance is over.
	isStable() bool
	// index adds a member to what the type derives from its members (delta 1), or removes it (-1).
	index(mb *modernMember[A, X], delta int)
	// onDropped runs when a member has been removed.
	onDropped(id string)
	// remove removes members. answer runs when that is committed.
	remove(gone []*modernMember[A, X], why event.Reason, answer func(error)) error
	// removal returns the records that follow the members' tombstones. They bump the epoch.
	removal(gone []*modernMember[A, X]) []coordinator.Record

	// checkIndex asserts that the index matches the members.
	checkIndex()
	// checkExclusive asserts that a heartbeat has given no member what another one has or is
	// to have.
	checkExclusive(was, is *modernMember[A, X], hasAssigned bool)
}

func newModernGroup[A assignable[A], X memberMetadata[X]](
	m *machine, g *Group, typ modernType[A, X], format modernFormat,
) *modernGroup[A, X] {
	return &modernGroup[A, X]{
		machine: m, group: g, typ: typ, modernFormat: format,
		epoch: format.firstEpoch, assignmentEpoch: format.firstEpoch, checkedAt: -1,
		members: map[string]*modernMember[A, X]{}, static: map[string]string{},
		target: map[string]A{}, timers: memberTimers{},
	}
}

// modern lets a heartbeat find the state machine in a Group.
func (c *modernGroup[A, X]) modern() *modernGroup[A, X] { return c }

func (c *modernGroup[A, X]) image() *metadata.Image { return c.machine.coordinator.image() }

func (c *modernGroup[A, X]) report() reporter {
	return reporter{c.machine.coordinator.events, c.group.id, c.id}
}

func (c *modernGroup[A, X]) groupType() event.GroupType { return c.id }
func (c *modernGroup[A, X]) kind() string               { return c.id.String() }
func (c *modernGroup[A, X]) protocolType() string       { return c.id.String() }
func (c *modernGroup[A, X]) isEmpty() bool              { return len(c.members) == 0 }
func (c *modernGroup[A, X]) size() int                  { return len(c.members) }

func (c *modernGroup[A, X]) index(*modernMember[A, X], int) {}
func (c *modernGroup[A, X]) onDropped(string)               {}

// stateName implements members.
func (c *modernGroup[A, X]) stateName() string {
	switch {
	case c.isEmpty():
		return "Empty"
	case c.epoch > c.assignmentEpoch:
		return "Assigning"
	case !c.isStable():
		return "Reconciling"
	}
	return "Stable"
}

func (c *modernGroup[A, X]) isStable() bool {
	if c.epoch > c.assignmentEpoch {
		return false
	}
	for _, mb := range c.members { // order: any will do
		if !mb.isReconciledTo(c.assignmentEpoch) {
			return false
		}
	}
	return true
}

// mayAssign reports whether the assignment interval has passed (KIP-1263). An assignment in the
// future does not count: a clock was set back.
func (c *modernGroup[A, X]) mayAssign() bool {
	now := c.machine.now()
	return c.assignedAt == 0 || c.assignedAt > now ||
		now >= c.assignedAt+c.typ.timing().AssignmentInterval.Milliseconds()
}

// set replaces the member with the same id. A new member takes its instance id from the member that
// has it. A member that is there already does not take its instance id back.
//
// Counter-example: static member A is replaced by B, and A's session ends. The first record of A's
// removal changes A, the last one removes it. If the change gave A the instance id, the removal
// would take that away from B: B's heartbeats would fail, and B would have to rejoin.
func (c *modernGroup[A, X]) set(mb *modernMember[A, X]) {
	was := c.members[mb.id]
	c.unindex(was)
	c.members[mb.id] = mb
	if mb.instanceID != nil && (was == nil || c.static[*mb.instanceID] == "") {
		c.static[*mb.instanceID] = mb.id
	}
	c.typ.index(mb, 1)
}

// unindex removes a member from what is derived from the members.
func (c *modernGroup[A, X]) unindex(mb *modernMember[A, X]) {
	if mb == nil {
		return
	}
	if mb.instanceID != nil && c.static[*mb.instanceID] == mb.id {
		delete(c.static, *mb.instanceID)
	}
	c.typ.index(mb, -1)
}

// drop forgets a member whose tombstone is replayed.
func (c *modernGroup[A, X]) drop(id string) {
	c.unindex(c.members[id])
	delete(c.members, id)
	c.timers.stop(id)
	c.typ.onDropped(id)
	c.noteRemoval()
}

// sorted returns the members by id.
func (c *modernGroup[A, X]) sorted() []*modernMember[A, X] { return sortedValues(c.members) }

// membersAfter returns the members by id as they are about to be: without gone, and with joined in
// the place of the member that has its id. Nil members are ignored.
func (c *modernGroup[A, X]) membersAfter(
	joined *modernMember[A, X], gone ...*modernMember[A, X],
) []*modernMember[A, X] {
	all := maps.Clone(c.members)
	for _, mb := range gone {
		if mb != nil {
			delete(all, mb.id)
		}
	}
	if joined != nil {
		all[joined.id] = joined
	}
	return sortedValues(all)
}

func sortedValues[V any](m map[string]V) []V {
	values := make([]V, 0, len(m))
	for _, key := range sortedKeys(m) {
		values = append(values, m[key])
	}
	return values
}
