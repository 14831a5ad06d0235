package group

import (
	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/twmb/franz-go/pkg/kbin"
)

// recordKeys are the key types of the five records that each type of modernGroup has.
type recordKeys struct{ group, member, targetMetadata, target, current int16 }

// modernCodec writes and reads the records of one type of group. A read function reports whether
// the value was readable; a value that is not is of a later version, and is ignored.
type modernCodec[A assignable[A], X memberMetadata[X]] interface {
	memberRecord(mb *modernMember[A, X]) coordinator.Record
	targetRecord(member string, target A) coordinator.Record
	currentRecord(mb *modernMember[A, X]) coordinator.Record

	// readEpoch reads the group's record into the group.
	readEpoch(value []byte) bool
	// readMember and readCurrent overwrite the fields that the record has.
	readMember(into *modernMember[A, X], value []byte) bool
	readCurrent(into *modernMember[A, X], value []byte) bool
	readTarget(value []byte) (A, bool)
	// replayOwn applies a record, or a tombstone, of a key type that only this type of group has.
	replayOwn(key int16, name string, value []byte)
}

func (c *modernGroup[A, X]) targetMetadataRecord(epoch int32, at int64) coordinator.Record {
	v := appendLongTag(kbin.AppendInt32(newValue(), epoch), at)
	return coordinator.Record{Key: consumerKey(c.keys.targetMetadata, c.group.id), Value: v}
}

func (c *modernGroup[A, X]) memberTombstones(member string) []coordinator.Record {
	id := c.group.id
	return []coordinator.Record{
		tombstone(memberKey(c.keys.current, id, member)),
		tombstone(memberKey(c.keys.target, id, member)),
		tombstone(memberKey(c.keys.member, id, member)),
	}
}

// membershipTombstones delete the members and the target assignment, in Kafka's order.
func (c *modernGroup[A, X]) membershipTombstones() (records []coordinator.Record) {
	ids := sortedKeys(c.members)
	ofMembers := func(key int16) {
		for _, id := range ids {
			records = append(records, tombstone(memberKey(key, c.group.id, id)))
		}
	}
	ofMembers(c.keys.current)
	ofMembers(c.keys.target)
	records = append(records, c.groupTombstone(c.keys.targetMetadata))
	ofMembers(c.keys.member)
	return records
}

func (c *modernGroup[A, X]) groupTombstone(key int16) coordinator.Record {
	return tombstone(consumerKey(key, c.group.id))
}

// replayer is a modernGroup of any type.
type replayer interface {
	members
	replay(key int16, name string, r coordinator.Replayed)
}

// replayModern applies a record to a group of type G. A record with a value creates the group, also
// in the place of offsets that have no group yet.
//
// Whatever order compaction has left, the group is right when the whole log has been applied: each
// record has the whole state of one thing, and a tombstone of something absent has no effect.
func replayModern[G replayer](m *machine, r coordinator.Replayed, create func(*machine, *Group) G) {
	id, name, ok := readKey(r.Key)
	if !ok {
		return
	}
	m.noteMembers(id, r)
	g := m.groups[id]
	if g == nil {
		if r.Value == nil {
			return
		}
		g = m.create(id)
	}
	if c, isClassic := g.members.(*classic); isClassic && r.Value != nil && c.isSimple() {
		g.members = create(m, g)
	}
	if c, ok := g.members.(G); ok {
		c.replay(keyKind(r.Key), name, r)
	}
}

// replay applies a record. name is the member id, or what else the key has after the group id.
func (c *modernGroup[A, X]) replay(key int16, name string, r coordinator.Replayed) {
	if r.Value == nil {
		c.replayTombstone(key, name)
		return
	}
	switch key {
	case c.keys.group:
		if c.typ.readEpoch(r.Value) {
			c.raisedAt = r.Timestamp
		}
	case c.keys.member:
		if mb := *c.memberOrNew(name); c.typ.readMember(&mb, r.Value) {
			c.set(&mb)
		}
	case c.keys.current:
		if mb := *c.memberOrNew(name); c.typ.readCurrent(&mb, r.Value) {
			c.set(&mb)
		}
	case c.keys.targetMetadata:
		if epoch, at, ok := readTargetMetadata(r.Value); ok {
			c.assignmentEpoch, c.assignedAt = epoch, at
		}
	case c.keys.target:
		if target, ok := c.typ.readTarget(r.Value); ok {
			c.target[name] = target
		}
	default:
		c.typ.replayOwn(key, name, r.Value)
	}
}

func (c *modernGroup[A, X]) replayTombstone(key int16, name string) {
	switch key {
	case c.keys.group:
		c.machine.remove(c.group.id)
	case c.keys.member:
		c.drop(name)
	case c.keys.current:
		if mb := c.members[name]; mb != nil {
			var none A
			c.set(mb.moved(leaveEpoch, mb.state, none, none))
		}
	case c.keys.targetMetadata: // as if compaction had removed the record
		c.assignmentEpoch, c.assignedAt = c.firstEpoch, 0
	case c.keys.target:
		delete(c.target, name)
	default:
		c.typ.replayOwn(key, name, nil)
	}
}
