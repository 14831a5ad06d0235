package group

import (
	"fmt"
	"math"
	"strings"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/twmb/franz-go/pkg/kerr"
)

// memberRequest is the fields that the heartbeats of all types of modernGroup have.
type memberRequest struct {
	groupID          string
	memberID         string
	memberEpoch      int32
	instanceID       *string
	rackID           *string
	rebalanceTimeout int32 // ms; -1: unchanged
	client           Client
	classic          *classicSide // of a JoinGroup request; else nil
}

// check returns what is wrong with a request whatever the state of the group. lowestEpoch is the
// lowest member epoch that the protocol has.
func (r *memberRequest) check(lowestEpoch int32) error {
	switch {
	case isBlank(&r.groupID):
		return invalid("GroupId must not be empty")
	case isBlank(r.instanceID):
		return invalid("InstanceId must not be empty")
	case isBlank(r.rackID):
		return invalid("RackId must not be empty")
	case r.memberEpoch < lowestEpoch:
		return invalid("MemberEpoch %d is invalid", r.memberEpoch)
	case r.memberEpoch == leaveStaticEpoch && r.instanceID == nil:
		return invalid("InstanceId must be set when MemberEpoch is -2 (a static member leaves " +
			"temporarily)")
	}
	return checkKeyParts(r.groupID, r.memberID)
}

// checkKeyParts rejects strings that do not fit into the key of a record.
func checkKeyParts(parts ...string) error {
	for _, s := range parts {
		if len(s) > math.MaxInt16 {
			return invalid("an id or name has %d bytes; the limit is %d", len(s), math.MaxInt16)
		}
	}
	return nil
}

func invalid(format string, args ...any) error {
	return refusal{kerr.InvalidRequest, fmt.Sprintf(format, args...)}
}

func isBlank(s *string) bool { return s != nil && strings.TrimSpace(*s) == "" }

// membersOf returns the members of a group if they are of type G.
func membersOf[G any](m *machine, id string) (found G, ok bool) {
	if g := m.groups[id]; g != nil {
		found, ok = g.members.(G)
	}
	return found, ok
}

// groupFor returns the group of a request. For a member that joins it creates one, which the
// machine does not have until its first record is replayed. Unless records is nil, the new group
// may replace an empty classic group, whose tombstones records then gets.
func groupFor[G members](
	m *machine, id string, joins bool, records *[]coordinator.Record,
	create func(*machine, *Group) G,
) (G, error) {
	found, ok := membersOf[G](m, id)
	if ok {
		return found, nil
	}
	created := create(m, &Group{id: id})
	switch old := m.classic(id); {
	case joins && m.groups[id] == nil:
		return created, nil
	case joins && records != nil && old != nil && old.isEmpty():
		*records = append(*records, old.tombstones()...)
		return created, nil
	}
	text := fmt.Sprintf("%s group %q not found", created.kind(), id)
	return found, refusal{kerr.GroupIDNotFound, text}
}

// fencedBefore returns the error for a member whose group is not found. A member with an epoch has
// been in the group and may rejoin: it was fenced before the group was deleted or changed its type.
// Kafka returns GROUP_ID_NOT_FOUND, which is fatal for the Java client.
func fencedBefore(epoch int32, err error) error {
	if r, ok := err.(refusal); ok && epoch > 0 && r.code == kerr.GroupIDNotFound {
		return refusal{kerr.UnknownMemberID, r.text + ": the member must rejoin"}
	}
	return err
}

// checkRoom returns why a member may not join a full group. A member that takes a static member's
// place needs no room.
func (c *modernGroup[A, X]) checkRoom(id string, instanceID *string) error {
	limit := c.typ.maxSize()
	if c.staticMember(instanceID) == nil && len(c.members) >= limit && c.members[id] == nil {
		return refusal{kerr.GroupMaxSizeReached, fmt.Sprintf("the group has reached its "+
			"maximum size of %d members", limit)}
	}
	return nil
}

// staticMember returns the member of an instance id, or nil.
func (c *modernGroup[A, X]) staticMember(instanceID *string) *modernMember[A, X] {
	if instanceID == nil {
		return nil
	}
	return c.members[c.static[*instanceID]]
}

// memberOrNew returns the member of that id, or one that the group does not have yet.
func (c *modernGroup[A, X]) memberOrNew(id string) *modernMember[A, X] {
	if mb := c.members[id]; mb != nil {
		return mb
	}
	return &modernMember[A, X]{id: id, previousEpoch: -1, rebalanceTimeout: -1}
}

// memberFor returns the member that sent a request, and the static member that it replaces.
//
// A static member that joins takes the place of the previous one, which must have left. If one of
// the two speaks the classic protocol, the newer one always wins. A member may rejoin under its own
// id: its response was lost, or it was fenced. Kafka rejects that, which is fatal for the client.
func (c *modernGroup[A, X]) memberFor(
	r *memberRequest, joins bool,
) (mb, replaces *modernMember[A, X], err error) {
	old, id := c.staticMember(r.instanceID), r.memberID
	refuse := func(code *kerr.Error, format string, args ...any) error {
		return refusal{code, fmt.Sprintf(format, args...)}
	}
	switch {
	case old == nil && (joins || r.instanceID == nil && c.members[id] != nil):
		mb = c.memberOrNew(id)
	case r.instanceID == nil:
		err = refuse(kerr.UnknownMemberID, "%s is not a member of group %s", id, c.group.id)
	case old == nil:
		err = refuse(kerr.UnknownMemberID, "instance id %s is unknown", *r.instanceID)
	case joins && (r.classic != nil || old.isClassic() || old.epoch == leaveStaticEpoch):
		mb, replaces = old.as(id), old
	case old.id == id:
		mb = old
	case joins:
		err = refuse(kerr.UnreleasedInstanceID,
			"instance id %s is still in use by member %s, which has not left the group", *r.instanceID, old.id)
	default:
		err = refuse(kerr.FencedInstanceID,
			"instance id %s now belongs to member %s", *r.instanceID, old.id)
	}
	return mb, replaces, err
}
