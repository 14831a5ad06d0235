package group

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/internal/statelimit"
)

// gauges count a machine's state; they are nil if the node has no limit.
type gauges struct {
	groups, offsets *statelimit.Gauge
	ledger          *statelimit.Ledger
}

// size is what the members of a group take. A group keeps the room of its recent peak, so that its
// members can rebalance and restart while the node rejects new state.
type size struct {
	bytes  int64 // at the last count, with what was admitted after it
	peak   int64
	peakAt int64 // ms
	// rejectedAt is when an assignment or a regular expression last found no room, in ms.
	rejectedAt int64
}

// peakTime is for how long a group keeps the room of its peak.
const peakTime = 5 * time.Minute

// quickWeight is the size of a group that is counted again for each admission, in bytes.
const quickWeight = 256 << 10

// recount weighs the members of a group, and returns the room that they keep.
func (g *Group) recount(now int64) int64 {
	s := &g.size
	if s.bytes >= s.peak {
		s.peakAt = now // it may have had that size until now
	}
	s.bytes = g.members.weight()
	if _, isClassic := g.members.(*classic); !isClassic || !g.hasOffsets() {
		s.bytes += weighGroup(g.id)
	}
	if s.bytes > s.peak || now-s.peakAt > peakTime.Milliseconds() {
		s.peak, s.peakAt = s.bytes, now
	}
	return s.peak
}

func (m *machine) weighGroups() (bytes int64) {
	now := m.now()
	for _, g := range m.groups { // order: a sum
		bytes += g.recount(now)
		if c, isShare := g.members.(*shareGroup); isShare {
			for _, t := range c.ready.beginning { // order: a sum
				bytes += weighShareStates(g.id, len(t.partitions))
			}
		}
	}
	return bytes
}

// admit decides whether the present client may add bytes to a group, which need not exist. The
// error is GROUP_MAX_SIZE_REACHED.
func (m *machine) admit(id string, want statelimit.Want, bytes int64) error {
	if m.gauges.groups == nil || bytes <= 0 {
		return nil
	}
	s := &size{}
	if g := m.groups[id]; g == nil {
		bytes += weighGroup(id)
	} else {
		if s = &g.size; s.bytes <= quickWeight {
			g.recount(m.now())
		}
		if want == statelimit.New && g.hasOffsets() {
			want = statelimit.Return
		}
	}
	after := s.bytes + bytes
	if r := m.gauges.groups.Admit(want, min(bytes, after-s.peak)); r != nil {
		return r.As(kerr.GroupMaxSizeReached)
	}
	if s.bytes = after; after >= s.peak {
		s.peak, s.peakAt = after, m.now()
	}
	return nil
}

// admitJoin is admit for the JoinGroup of a classic group.
func (m *machine) admitJoin(req *kmsg.JoinGroupRequest, from Client, protocols []protocol) error {
	id := req.MemberID
	if id == "" {
		id = from.ID // a new id begins with it
	}
	bytes := weighMember(id, req.InstanceID, from, protocols) + weighTexts(req.ProtocolType)
	c := m.classic(req.Group)
	var old *member
	if c != nil {
		old = c.byID[req.MemberID]
		if req.InstanceID != nil {
			old = c.byIns[*req.InstanceID]
		}
	}
	switch {
	case old != nil:
		was := old.weight() - weighAssignment(old.assignment) + weighTexts(c.typ)
		return m.admit(req.Group, statelimit.Growth, bytes-was)
	case req.MemberID == "":
		return m.admit(req.Group, statelimit.New, bytes+usualBytes)
	case c != nil && c.pending[id] != nil:
		return m.admit(req.Group, statelimit.Growth, bytes+usualBytes-pendingBytes)
	}
	return nil // the member is unknown
}

// admitAssignments is admit for the SyncGroup of a classic group's leader.
func (c *classic) admitAssignments(all []kmsg.SyncGroupRequestGroupAssignment) error {
	var bytes int64
	for _, a := range all {
		if mb := c.byID[a.MemberID]; mb != nil {
			bytes += max(weighAssignment(a.MemberAssignment)-weighAssignment(mb.assignment), 0)
		}
	}
	return c.machine.admit(c.group.id, statelimit.Growth, bytes)
}

// admit is machine.admit for a heartbeat.
func (h *heartbeat[A, X]) admit(bytes int64) error {
	want := statelimit.Growth
	if h.isNew {
		want = statelimit.New
	}
	return h.modern.machine.admit(h.groupID, want, bytes)
}

// admitMember admits what the member has reported.
func (h *heartbeat[A, X]) admitMember() error {
	bytes := h.extraBytes
	switch {
	case h.isNew:
		bytes += h.is.weight()
	case len(h.records) > 0:
		bytes += h.is.weight() - h.was.weight()
	}
	return h.admit(bytes)
}

// admitTargets admits a new target assignment.
func (h *heartbeat[A, X]) admitTargets(targets map[string]A) error {
	var bytes int64
	for _, t := range targets { // order: a sum
		bytes += weighTarget(t)
	}
	for _, t := range h.modern.target { // order: a sum
		bytes -= weighTarget(t)
	}
	return h.modern.noteRejection(h.admit(bytes), h.isNew)
}

// retryTime spares the loop an assignment for each heartbeat while the node has no room.
const retryTime = 5 * time.Second

func (c *modernGroup[A, X]) noteRejection(err error, isOfNewMember bool) error {
	if err != nil && !isOfNewMember {
		c.group.size.rejectedAt = c.machine.now()
	}
	return err
}

// waitsForRoom reports whether the group's last growth has just been rejected.
func (c *modernGroup[A, X]) waitsForRoom() bool {
	at := c.group.size.rejectedAt
	age := c.machine.now() - at
	return at != 0 && age >= 0 && age < retryTime.Milliseconds()
}

// admitResolved admits the topics that the group's regular expressions match.
func (c *consumerGroup) admitResolved(all map[string]*resolvedRegex) error {
	bytes := weighRegexes(all) - weighRegexes(c.regexes)
	return c.noteRejection(c.machine.admit(c.group.id, statelimit.Growth, bytes), false)
}

// admitShareStates decides whether the present client may have the states of some partitions begun.
// The group counts them until their coordinators do.
func (m *machine) admitShareStates(group string, partitions int) error {
	bytes := weighShareStates(group, partitions)
	if r := m.gauges.ledger.Admit(statelimit.ShareState, statelimit.New, bytes); r != nil {
		return r.As(kerr.GroupMaxSizeReached)
	}
	m.gauges.groups.Add(bytes)
	return nil
}

func weighShareStates(group string, partitions int) int64 {
	return int64(partitions) * (statelimit.SharePartitionBytes + 2*int64(len(group)))
}

// demand is the records of a commit that need memory.
type demand struct {
	bytes int64
	of    []demander
}

// demander is the index of a record, and its partition's error code in the response.
type demander struct {
	record int
	code   *int16
}

// note adds the last record of a commit to the demands, if it needs memory.
func (b *commit) note(at offsetKey, metadata *string, code *int16) {
	want, bytes := statelimit.New, weighOffset(at, "")
	if metadata != nil {
		bytes = weighOffset(at, *metadata)
	}
	if g := b.of; g != nil {
		isOther := func(producer int64) bool { return producer != b.producer }
		switch old, pending := g.offsets[at], g.pending[at]; {
		case b.by.transactional && slices.ContainsFunc(pending, isOther):
			want, bytes = statelimit.Growth, 2*bytes
		case old != nil:
			want, bytes = statelimit.Growth, bytes-weighOffset(at, old.metadata)
		}
	}
	if d := &b.demands[want]; bytes > 0 {
		d.bytes += bytes
		d.of = append(d.of, demander{len(b.records) - 1, code})
	}
}

// admit takes the offsets out of a commit for which the node has no room. Their partitions get
// INVALID_COMMIT_OFFSET_SIZE, and the others are committed.
func (b *commit) admit(gauge *statelimit.Gauge) {
	if d := &b.demands[statelimit.New]; d.bytes > 0 && (b.of == nil || !b.of.hasOffsets()) {
		d.bytes += offsetsBytes + weighTexts(b.group)
	}
	for want, d := range b.demands {
		if gauge.Admit(statelimit.Want(want), d.bytes) == nil {
			continue
		}
		for _, x := range d.of {
			b.records[x.record].Key, *x.code = nil, kerr.InvalidCommitOffsetSize.Code
		}
	}
	b.records = slices.DeleteFunc(b.records, func(r coordinator.Record) bool { return r.Key == nil })
}
