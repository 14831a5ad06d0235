package group

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Share is what the coordinator needs to know for share groups.
type Share struct {
	MaxSize int // members of a group
	Timing  func(group string) Timing
	// Prepare has the share coordinator begin the state of a partition, at an offset or, if that is -1,
	// where the group's setting says.
	Prepare func(group string, topic [16]byte, partition, epoch int32, start int64, done func(error))
	// Forget has the share coordinator delete the state of a partition, if there is one.
	Forget func(group string, topic [16]byte, partition int32, done func(error))
}

// ShareGroupHeartbeat lets a member into a share group, keeps it there, and tells it what it is to
// fetch (key 76). What done gets names an error by its code.
func (c *Coordinator) ShareGroupHeartbeat(
	req *kmsg.ShareGroupHeartbeatRequest, from Sender, done func(*kmsg.ShareGroupHeartbeatResponse),
) {
	err := checkShareHeartbeat(req)
	var m *machine
	if err == nil {
		m, err = c.machineOf(req.GroupID)
	}
	if err == nil {
		err = m.shareHeartbeat(req, from, done)
	}
	if err != nil {
		done(shareHeartbeatError(err))
	}
}

func shareHeartbeatError(err error) *kmsg.ShareGroupHeartbeatResponse {
	resp := kmsg.NewPtrShareGroupHeartbeatResponse()
	resp.ErrorCode, resp.ErrorMessage = codeOf(err), kmsg.StringPtr(textOf(err))
	return resp
}

// LongestShareMember is how long the id of a member of a share group may be, which draws it itself: a
// UUID in any form fits.
const LongestShareMember = 36

func checkShareHeartbeat(req *kmsg.ShareGroupHeartbeatRequest) error {
	switch {
	case isBlank(&req.MemberID):
		return invalid("MemberId must not be empty")
	case len(req.MemberID) > LongestShareMember:
		return invalid("MemberId has %d characters, more than %d", len(req.MemberID), LongestShareMember)
	case isBlank(&req.GroupID):
		return invalid("GroupId must not be empty")
	case isBlank(req.RackID):
		return invalid("RackId must not be empty")
	case req.MemberEpoch < leaveEpoch:
		return invalid("MemberEpoch %d makes no sense", req.MemberEpoch)
	case req.MemberEpoch == 0 && len(req.SubscribedTopicNames) == 0:
		return invalid("who joins must give SubscribedTopicNames")
	}
	return nil
}

// shareBeat is a heartbeat of a member of a share group being worked on; see beat.
type shareBeat struct {
	*shareGroup
	was, is *shareMember
	news    beatNews
	records []coordinator.Record
}

func (m *machine) shareHeartbeat(
	req *kmsg.ShareGroupHeartbeatRequest, from Sender, done func(*kmsg.ShareGroupHeartbeatResponse),
) error {
	joins := req.MemberEpoch == 0
	b := &shareBeat{}
	var err error
	if b.shareGroup, err = m.shareFor(req.GroupID, joins); err != nil {
		return fencedBefore(req.MemberEpoch, err)
	}
	if b.was, err = b.member(req, joins); err != nil {
		return err
	}
	resp := kmsg.NewPtrShareGroupHeartbeatResponse()
	resp.MemberID = &req.MemberID
	committed := func(err error) {
		if err != nil {
			resp = shareHeartbeatError(appendError(err))
		}
		done(resp)
	}
	if req.MemberEpoch == leaveEpoch {
		resp.MemberEpoch = leaveEpoch
		return appendError(b.remove(req.MemberID, event.ReasonLeft, committed))
	}
	b.said(req, from.Client)
	epoch := b.assign()
	b.follow(req.MemberEpoch, epoch)
	if err := m.log.Append(b.records, committed); err != nil {
		return appendError(err)
	}
	c := m.share(req.GroupID) // replaying has made it, if it is new
	b.news.member, b.news.moved = b.is.id, b.is.epoch != b.was.epoch
	c.report().beat(b.news, c.epoch, len(c.members), &c.stableEpoch, c.isSettled)
	c.checkedAt = m.coordinator.topicsAt
	c.heard(req.MemberID)
	c.prepare()
	b.answer(resp, joins || req.SubscribedTopicNames != nil)
	return nil
}

// shareFor is the share group of that id. For a member that joins it is made; more that is not
// stored yet is in the group that is returned.
func (m *machine) shareFor(id string, joins bool) (*shareGroup, error) {
	g := m.groups[id]
	if g == nil && joins {
		return newShareGroup(m, &Group{id: id}), nil
	}
	if c := m.share(id); c != nil {
		return c, nil
	}
	return nil, refusal{kerr.GroupIDNotFound, fmt.Sprintf("there is no share group %q", id)}
}

func (b *shareBeat) member(req *kmsg.ShareGroupHeartbeatRequest, joins bool) (*shareMember, error) {
	mb := b.members[req.MemberID]
	limit := b.machine.coordinator.cfg.Share.MaxSize
	switch {
	case mb == nil && !joins:
		text := fmt.Sprintf("%s is not a member of group %s", req.MemberID, req.GroupID)
		return nil, refusal{kerr.UnknownMemberID, text}
	case mb == nil && len(b.members) >= limit:
		return nil, refusal{kerr.GroupMaxSizeReached, fmt.Sprintf("the group has its %d members", limit)}
	case mb == nil:
		return b.copyOf(req.MemberID), nil
	case req.MemberEpoch > mb.epoch,
		req.MemberEpoch > 0 && req.MemberEpoch < mb.epoch && req.MemberEpoch != mb.previousEpoch:
		return nil, fencedEpoch(req.MemberEpoch, mb.epoch)
	}
	return mb, nil
}

// said stores what the member says about itself.
func (b *shareBeat) said(req *kmsg.ShareGroupHeartbeatRequest, client Client) {
	u := *b.was
	u.client, u.rackID = client, orString(req.RackID, u.rackID)
	if req.SubscribedTopicNames != nil {
		u.topics = distinct(req.SubscribedTopicNames)
	}
	b.is = &u
	isKnown := b.members[u.id] != nil
	if !isKnown || u.client != b.was.client || !sameString(u.rackID, b.was.rackID) ||
		!slices.Equal(u.topics, b.was.topics) {
		b.records = append(b.records, b.memberRecord(&u))
	}
}

// assign raises the group's epoch if members want other topics or topics have changed, and computes
// the target assignment if one is due. It returns the target's epoch.
func (b *shareBeat) assign() int32 {
	epoch, hash := b.epoch, b.metadataHash
	isNew := b.members[b.is.id] == nil || !slices.Equal(b.is.topics, b.was.topics)
	hasLostTargets := false // see consumerGroup
	if isNew || b.checkedAt != b.machine.coordinator.topicsAt {
		hash = b.hash()
		hasLostTargets = !isNew && epoch == b.assignmentEpoch && len(together(b.target)) < len(together(b.shared()))
	}
	b.news.isNew = b.members[b.is.id] == nil
	why := firstReason(0, b.news.isNew, event.ReasonJoined)
	why = firstReason(why, isNew, event.ReasonSubscription)
	why = firstReason(why, hash != b.metadataHash, event.ReasonTopics)
	why = firstReason(why, epoch == 0 || hasLostTargets, event.ReasonLostAssignment)
	if b.news.bumped = why; why != 0 {
		epoch++
		b.records = append(b.records, b.epochRecord(epoch, hash))
	}
	if epoch <= b.assignmentEpoch || !b.mayAssign() {
		return b.assignmentEpoch
	}
	target := b.shared()
	b.news.assigned = true
	for _, id := range sortedKeys(target) {
		if !target[id].samePartitions(b.target[id]) || b.target[id] == nil {
			b.records = append(b.records, b.targetRecord(id, target[id]))
		}
	}
	now := b.machine.now()
	b.records = append(b.records, b.targetMetadataRecord(epoch, now))
	b.is.assigned = target[b.is.id]
	return epoch
}

func (c *shareGroup) mayAssign() bool {
	interval := c.machine.coordinator.cfg.Share.Timing(c.group.id).AssignmentInterval.Milliseconds()
	now := c.machine.now()
	return c.assignedAt == 0 || c.assignedAt > now || now >= c.assignedAt+interval
}

// wanting are the members by id, with the one that is worked on as it is now.
func (b *shareBeat) wanting() map[string]*shareMember {
	all := make(map[string]*shareMember, len(b.members)+1)
	for id, mb := range b.members { // order: a map
		all[id] = mb
	}
	all[b.is.id] = b.is
	return all
}

// hash is over the topics that members want; see subscriptions.hash. Partitions that have become ready
// are news, too.
func (b *shareBeat) hash() uint64 {
	names := map[string]bool{}
	for _, mb := range b.wanting() { // order: a map
		for _, name := range mb.topics {
			names[name] = true
		}
	}
	sum := fnvBasis
	for _, name := range sortedKeys(names) {
		if t := b.image().Topic(name); t != nil {
			sum = hashTopic(sum, t, b.image())
			if ready := b.ready.topics[t.ID]; ready != nil {
				sum = sum.int(len(ready.partitions))
			}
		}
	}
	return uint64(sum)
}

// follow has the member be where the target is. Nobody else has to give up anything first.
func (b *shareBeat) follow(said, epoch int32) {
	if epoch == b.assignmentEpoch && b.target[b.is.id] != nil {
		b.is.assigned = b.target[b.is.id]
	}
	if b.is.epoch != epoch {
		if !isBehind(said, b.is.epoch) {
			b.is.previousEpoch = b.is.epoch
		}
		b.is.epoch = epoch
	}
	if b.is.epoch != b.was.epoch || !b.is.assigned.samePartitions(b.was.assigned) {
		b.records = append(b.records, b.currentRecord(b.is))
	}
}

func (b *shareBeat) answer(resp *kmsg.ShareGroupHeartbeatResponse, asks bool) {
	resp.MemberEpoch = b.is.epoch
	timing := b.machine.coordinator.cfg.Share.Timing(b.group.id)
	resp.HeartbeatIntervalMillis = int32(timing.Heartbeat.Milliseconds())
	if !asks && b.is.assigned.samePartitions(b.was.assigned) {
		return
	}
	a := kmsg.NewShareGroupHeartbeatResponseAssignment()
	for _, t := range b.is.assigned.byTopic() {
		told := kmsg.NewShareGroupHeartbeatResponseAssignmentTopicPartition()
		told.TopicID, told.Partitions = t.topic, t.partitions
		a.TopicPartitions = append(a.TopicPartitions, told)
	}
	resp.Assignment = &a
}
