package group

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Timing is how a consumer group is paced: the broker's values, or the group's own.
type Timing struct {
	Session            time.Duration
	Heartbeat          time.Duration
	AssignmentInterval time.Duration // shortest time between two assignments (KIP-1263)
}

func (c *Coordinator) timing(group string) Timing { return c.cfg.Timing(group) }

// ConsumerGroupHeartbeat lets a member into a consumer group, keeps it there, tells it what it is to have and hears what it has (key 68).
// What done gets names an error by its code; nothing of the request is kept but strings.
func (c *Coordinator) ConsumerGroupHeartbeat(req *kmsg.ConsumerGroupHeartbeatRequest, from Sender, done func(*kmsg.ConsumerGroupHeartbeatResponse)) {
	err := c.checkConsumerHeartbeat(req)
	var m *machine
	if err == nil {
		m, err = c.machineOf(req.Group)
	}
	if err != nil {
		done(consumerHeartbeatError(err))
		return
	}
	m.consumerHeartbeat(req, from, done)
}

func consumerHeartbeatError(err error) *kmsg.ConsumerGroupHeartbeatResponse {
	resp := kmsg.NewPtrConsumerGroupHeartbeatResponse()
	resp.ErrorCode, resp.ErrorMessage = codeOf(err), kmsg.StringPtr(textOf(err))
	return resp
}

// clientGeneratedIDs is the version from which members choose their ids (KIP-1082).
const clientGeneratedIDs = 1

// checkConsumerHeartbeat is what is wrong with a request whatever the group.
func (c *Coordinator) checkConsumerHeartbeat(req *kmsg.ConsumerGroupHeartbeatRequest) error {
	needsID := req.Version >= clientGeneratedIDs || req.MemberEpoch > 0 || req.MemberEpoch == leaveEpoch
	switch {
	case needsID && isBlank(&req.MemberID):
		return invalid("MemberId must not be empty")
	case isBlank(&req.Group):
		return invalid("GroupId must not be empty")
	case isBlank(req.InstanceID):
		return invalid("InstanceId must not be empty")
	case isBlank(req.RackID):
		return invalid("RackId must not be empty")
	case req.MemberEpoch < leaveStaticEpoch:
		return invalid("MemberEpoch %d makes no sense", req.MemberEpoch)
	case req.MemberEpoch == leaveStaticEpoch && req.InstanceID == nil:
		return invalid("only a member with an InstanceId can leave for a while")
	case len(req.Group) > math.MaxInt16 || len(req.MemberID) > math.MaxInt16 || req.SubscribedTopicRegex != nil && len(*req.SubscribedTopicRegex) > math.MaxInt16:
		return invalid("a key of a record cannot be as long as that")
	case req.MemberEpoch == 0:
		if err := checkJoin(req); err != nil {
			return err
		}
	}
	if req.ServerAssignor != nil && !slices.Contains(c.cfg.Assignors, *req.ServerAssignor) {
		return refusal{kerr.UnsupportedAssignor, fmt.Sprintf("there is no assignor %q, but %s", *req.ServerAssignor, strings.Join(c.cfg.Assignors, ", "))}
	}
	return nil
}

// checkJoin is what is wrong with the request of a member that joins.
func checkJoin(req *kmsg.ConsumerGroupHeartbeatRequest) error {
	switch {
	case req.RebalanceTimeoutMillis == -1:
		return invalid("who joins must give RebalanceTimeoutMs")
	case req.Topics == nil || len(req.Topics) > 0:
		return invalid("who joins must say that it has no TopicPartitions")
	case req.SubscribedTopicNames == nil && req.SubscribedTopicRegex == nil:
		return invalid("who joins must give SubscribedTopicNames or SubscribedTopicRegex")
	}
	return nil
}

func invalid(format string, args ...any) error {
	return refusal{kerr.InvalidRequest, fmt.Sprintf(format, args...)}
}

func isBlank(s *string) bool { return s != nil && strings.TrimSpace(*s) == "" }

func (m *machine) consumerHeartbeat(req *kmsg.ConsumerGroupHeartbeatRequest, from Sender, done func(*kmsg.ConsumerGroupHeartbeatResponse)) {
	answer := func(resp *kmsg.ConsumerGroupHeartbeatResponse, err error) {
		if err != nil {
			resp = consumerHeartbeatError(err)
		}
		done(resp)
	}
	var resp *kmsg.ConsumerGroupHeartbeatResponse
	committed := func(err error) { answer(resp, appendError(err)) }
	var err error
	if req.MemberEpoch < 0 {
		resp, err = m.consumerLeave(req, committed)
	} else {
		h := &beat{machine: m, req: req, from: from}
		resp, err = h.run(committed)
	}
	if err != nil {
		answer(nil, err)
	}
}

// beat is a heartbeat of a member of the consumer protocol being worked on. All that it decides becomes records, which are appended at once or not
// at all.
type beat struct {
	*machine
	req     *kmsg.ConsumerGroupHeartbeatRequest
	from    Sender
	group   *consumerGroup // one that is not there yet if it is new or has been of another kind
	records []coordinator.Record
	move
}

// move is a member of a consumer group on its way from what it was to what it is.
type move struct {
	was      *consumerMember
	is       *consumerMember
	replaces *consumerMember // the static member whose place it takes, or nil
	epoch    int32           // the group's
	regex    regexChange
	news     beatNews
	checked  bool // topics were compared with the group's hash
	behind   bool // the member has missed the answer with its epoch, and comes with the one before
}

// run appends what the heartbeat decides, has committed called when that is committed, and returns the answer to be given then.
func (b *beat) run(committed func(error)) (*kmsg.ConsumerGroupHeartbeatResponse, error) {
	if err := b.find(); err != nil {
		return nil, err
	}
	b.is = b.was.said(b.req, b.from.Client)
	if err := b.subscribe(); err != nil {
		return nil, err
	}
	if err := b.reconcile(b.group, ownedPartitions(b.req.Topics), &b.records); err != nil {
		return nil, err
	}
	if old := b.classic(b.req.Group); old != nil {
		old.interrupt()
	}
	if err := b.log.Append(b.records, committed); err != nil {
		return nil, appendError(err)
	}
	b.move.report(b.consumer(b.req.Group))
	b.after()
	return b.answer(), nil
}

// find looks up the group and the member.
func (b *beat) find() (err error) {
	joins := b.req.MemberEpoch == 0
	if b.group, err = b.consumerFor(b.req.Group, joins, &b.records); err != nil {
		return fencedBefore(b.req.MemberEpoch, err)
	}
	if b.req.MemberID == "" {
		b.req.MemberID = b.coordinator.newKafkaUUID()
	}
	if err := b.group.checkRoom(b.req.MemberID, b.req.InstanceID); err != nil {
		return err
	}
	if b.req.InstanceID == nil {
		b.was, err = b.group.dynamicMember(b.req.MemberID, joins)
	} else {
		b.was, b.replaces, err = b.group.staticMemberFor(b.req.MemberID, *b.req.InstanceID, joins, false)
	}
	if err != nil {
		return err
	}
	if b.replaces != nil {
		b.records = append(b.records, b.group.replacement(b.replaces, b.was)...)
	}
	b.behind = isBehind(b.req.MemberEpoch, b.was.epoch)
	return b.was.checkEpoch(b.req)
}

// consumerFor is the consumer group of that id. For a member that joins it is made, from a classic one if there is such; then records get what
// deletes that, and more that the caller does not store yet is in the group that is returned.
func (m *machine) consumerFor(id string, joins bool, records *[]coordinator.Record) (*consumerGroup, error) {
	if c := m.consumer(id); c != nil {
		return c, nil
	}
	if m.groups[id] == nil && joins {
		return newConsumerGroup(m, &Group{id: id}), nil
	}
	old := m.classic(id)
	switch {
	case old == nil || !joins:
		return nil, refusal{kerr.GroupIDNotFound, fmt.Sprintf("there is no consumer group %q", id)}
	case old.isEmpty():
		*records = append(*records, old.tombstones()...)
		return newConsumerGroup(m, &Group{id: id}), nil
	}
	return m.upgrade(old, records)
}

// fencedBefore is what a member hears whose group is not found. One with an epoch has been in the group, and may join again: it was fenced
// before the group went, or became one of another kind. Kafka answers GROUP_ID_NOT_FOUND, at which the Java client ends for good.
func fencedBefore(epoch int32, err error) error {
	if r, ok := err.(refusal); ok && epoch > 0 && r.code == kerr.GroupIDNotFound {
		return refusal{kerr.UnknownMemberID, r.text + ": the member must join anew"}
	}
	return err
}

// checkRoom is why a member may not join with regard to group.consumer.max.size. Who takes a static member's place needs none.
func (c *consumerGroup) checkRoom(id string, instanceID *string) error {
	limit := c.machine.coordinator.cfg.ConsumerMaxSize
	if c.staticMember(instanceID) == nil && len(c.members) >= limit && c.members[id] == nil {
		return refusal{kerr.GroupMaxSizeReached, fmt.Sprintf("the group has its %d members", limit)}
	}
	return nil
}

// dynamicMember is the member of that id; a new one if it joins.
func (c *consumerGroup) dynamicMember(id string, joins bool) (*consumerMember, error) {
	switch mb := c.members[id]; {
	case mb != nil:
		return mb, nil
	case joins:
		return newConsumerMember(id), nil
	}
	return nil, refusal{kerr.UnknownMemberID, fmt.Sprintf("%s is not a member of group %s", id, c.group.id)}
}

// staticMemberFor is the member of an instance id. One that joins takes the place of the one before it, which must have left, unless one of
// them speaks the classic protocol, where the newer one is always right. A member may join again under its own id: its answer was lost, or
// it was fenced. Kafka refuses that, and the client ends.
func (c *consumerGroup) staticMemberFor(id, instanceID string, joins, isClassic bool) (mb, replaces *consumerMember, err error) {
	old := c.staticMember(&instanceID)
	switch {
	case joins && old == nil:
		mb, err = c.dynamicMember(id, true)
		return mb, nil, err
	case joins && isClassic, joins && old.isClassic(), joins && old.epoch == leaveStaticEpoch:
		return old.as(id), old, nil
	case joins && old.id != id:
		return nil, nil, refusal{kerr.UnreleasedInstanceID, fmt.Sprintf("instance id %s is that of member %s, which has not left", instanceID, old.id)}
	case old == nil:
		return nil, nil, refusal{kerr.UnknownMemberID, fmt.Sprintf("instance id %s is unknown", instanceID)}
	case old.id != id:
		return nil, nil, fencedInstance(instanceID, old)
	}
	return old, nil, nil
}

func fencedInstance(instanceID string, by *consumerMember) error {
	return refusal{kerr.FencedInstanceID, fmt.Sprintf("instance id %s is that of member %s now", instanceID, by.id)}
}

// replacement are the records that put a static member in the place of the one that it was.
func (c *consumerGroup) replacement(old, mb *consumerMember) []coordinator.Record {
	return append(c.memberTombstones(old), c.memberRecord(mb), c.targetRecord(mb.id, c.target[old.id]), c.currentRecord(mb))
}

func (c *consumerGroup) memberTombstones(mb *consumerMember) []coordinator.Record {
	return []coordinator.Record{
		tombstone(memberKey(keyCurrentAssignment, c.group.id, mb.id)), tombstone(memberKey(keyTargetAssignmentMember, c.group.id, mb.id)),
		tombstone(memberKey(keyMemberMetadata, c.group.id, mb.id)),
	}
}

// checkEpoch is why a member is fenced that comes with another epoch than its own. The one before may be: the answer with the new one
// was lost. Then it has at most what it has been given in it.
func (mb *consumerMember) checkEpoch(req *kmsg.ConsumerGroupHeartbeatRequest) error {
	return checkEpoch(
		req.MemberEpoch, mb.epoch, mb.previousEpoch, func() bool { return mb.hasAll(req.Topics) },
	)
}

func checkEpoch(got, epoch, previous int32, hasAssigned func() bool) error {
	if got == 0 || got == epoch || got < epoch && got == previous && hasAssigned() {
		return nil
	}
	return fencedEpoch(got, epoch)
}

// isBehind reports whether a member has missed the answer with its epoch, and comes with the one before. It may miss the next answer, too.
func isBehind(said, epoch int32) bool { return said > 0 && said < epoch }

func fencedEpoch(got, want int32) error {
	return refusal{kerr.FencedMemberEpoch, fmt.Sprintf("the member's epoch is %d, not %d: it must give up all partitions and join anew", want, got)}
}

// hasAll reports whether all the partitions named are the member's, those included that it must give up; nil names none that it could be
// asked for.
func (mb *consumerMember) hasAll(topics []kmsg.ConsumerGroupHeartbeatRequestTopic) bool {
	if topics == nil {
		return false
	}
	for p := range ownedPartitions(topics) { // order: all are looked up
		if !mb.assigned.has(p) && !mb.revoking.has(p) {
			return false
		}
	}
	return true
}

// ownedPartitions is a request's list as a set; nil stays nil.
func ownedPartitions(topics []kmsg.ConsumerGroupHeartbeatRequestTopic) partitionSet {
	if topics == nil {
		return nil
	}
	owned := partitionSet{}
	for _, t := range topics {
		for _, p := range t.Partitions {
			owned[topicPartition{t.TopicID, p}] = 0
		}
	}
	return owned
}

// subscribe stores what the member says about itself, and raises the group's epoch if it wants other topics, or if topics have changed.
func (b *beat) subscribe() (err error) {
	b.wants(b.group, &b.records)
	if b.regex, err = b.group.changeRegex(b.was.regex, b.is.regex); err != nil {
		return err
	}
	if b.regex.gone != "" {
		b.records = append(b.records, tombstone(memberKey(keyRegularExpression, b.group.group.id, b.regex.gone)))
	}
	bump := !slices.Equal(b.was.topics, b.is.topics) || b.regex.resolved || b.assignorChanged()
	b.maybeRaise(b.group, bump, &b.records)
	return nil
}

// wants stores what the member says about itself, if it is news.
func (v *move) wants(c *consumerGroup, records *[]coordinator.Record) {
	v.news.isNew = v.replaces == nil && c.members[v.was.id] == nil
	if v.was.previousEpoch == -1 && c.members[v.was.id] == nil || !v.is.sameMetadata(v.was) {
		*records = append(*records, c.memberRecord(v.is))
	}
}

// assignorChanged reports whether the group is to be assigned by another assignor than before.
func (b *beat) assignorChanged() bool {
	if sameString(b.was.assignor, b.is.assignor) {
		return false
	}
	fallback := b.coordinator.cfg.Assignors[0]
	return b.group.subscriptions(nil).preferredAssignor(fallback) != b.group.subscriptions(b.is, b.replaces).preferredAssignor(fallback)
}

// maybeRaise raises the group's epoch if bump says so, or if the topics that members want are not what they were.
func (v *move) maybeRaise(c *consumerGroup, bump bool, records *[]coordinator.Record) {
	v.epoch = c.epoch
	if !bump && c.checkedAt == c.machine.coordinator.topicsAt {
		return
	}
	v.checked = true
	s := c.subscriptions(v.is, v.replaces)
	if v.regex.gone != "" {
		s.regexes = without(s.regexes, v.regex.gone)
	}
	hash := s.hash()
	why := firstReason(0, bump && v.news.isNew, event.ReasonJoined)
	why = firstReason(why, bump, event.ReasonSubscription)
	why = firstReason(why, hash != c.metadataHash, event.ReasonTopics)
	why = firstReason(why, why == 0 && c.hasLostTargets(s), event.ReasonLostAssignment)
	if v.news.bumped = why; why != 0 {
		v.epoch++
		*records = append(*records, c.epochRecord(v.epoch, hash))
	}
	if c.oldMetadata {
		*records = append(*records, tombstone(consumerKey(keyPartitionMetadata, c.group.id)))
	}
}

// hasLostTargets reports whether partitions are assigned to no member though nothing has changed. The group's log
// has lost records then, in an unclean election or behind a compaction of what was lost later.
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

// reconcile computes a new target assignment if one is due, and moves the member a step towards it.
func (v *move) reconcile(c *consumerGroup, owned partitionSet, records *[]coordinator.Record) error {
	epoch, target := c.assignmentEpoch, v.oldTarget(c, v.is.id)
	if c.assignmentEpoch < v.epoch && c.mayAssign() {
		epoch, v.news.assigned = v.epoch, true
		target = v.assign(c, records)[v.is.id]
	}
	return v.step(c, epoch, target, owned, records)
}

// mayAssign: the last assignment was not a moment ago (KIP-1263). A time that lies ahead tells nothing: a clock was set back.
func (c *consumerGroup) mayAssign() bool {
	return c.machine.mayAssign(c.assignedAt, c.machine.coordinator.timing(c.group.id))
}

func (m *machine) mayAssign(assignedAt int64, timing Timing) bool {
	now := m.now()
	return assignedAt == 0 || assignedAt > now ||
		now >= assignedAt+timing.AssignmentInterval.Milliseconds()
}

// oldTarget is a member's target until now; who takes a static member's place takes its target.
func (v *move) oldTarget(c *consumerGroup, id string) partitionSet {
	if v.replaces != nil && id == v.is.id {
		id = v.replaces.id
	}
	return c.target[id]
}

// assign computes the target assignment of the group's epoch and stores what has changed.
func (v *move) assign(c *consumerGroup, records *[]coordinator.Record) map[string]partitionSet {
	s := c.subscriptions(v.is, v.replaces)
	a := s.assignment(func(id string) partitionSet { return v.oldTarget(c, id) })
	target := a.assign(s.preferredAssignor(c.machine.coordinator.cfg.Assignors[0]))
	for _, mb := range s.members {
		old, had := c.target[mb.id]
		if v.replaces != nil && mb.id == v.is.id {
			old, had = v.oldTarget(c, mb.id), true // replacement has stored it
		}
		if !had || !old.samePartitions(target[mb.id]) {
			*records = append(*records, c.targetRecord(mb.id, target[mb.id]))
		}
	}
	*records = append(*records, c.targetMetadataRecord(v.epoch, c.machine.now()))
	return target
}

// step moves the member towards a target.
func (v *move) step(c *consumerGroup, epoch int32, target, owned partitionSet, records *[]coordinator.Record) error {
	resubscribed := !slices.Equal(v.was.topics, v.is.topics) || v.regex.changed
	if !resubscribed && v.is.isReconciledTo(epoch) {
		return nil
	}
	s := c.subscriptions(v.is, v.replaces)
	wanted := s.ids(v.is)
	r := &reconciliation{
		member: v.is, epoch: epoch, target: target, owned: owned, resubscribed: resubscribed,
		subscribed: func(topic [16]byte) bool { return wanted[topic] },
		isFree: func(p topicPartition) bool {
			owner, owned := c.owners[p]
			return !owned || owner == v.is.id || v.replaces != nil && owner == v.replaces.id
		},
	}
	next, err := r.next()
	if err != nil {
		return err
	}
	if v.behind {
		next.previousEpoch = v.is.previousEpoch // it may miss this answer, too
	}
	if !next.sameAssignment(v.is) {
		*records = append(*records, c.currentRecord(next))
	}
	v.is = next
	return nil
}

func (v *move) report(c *consumerGroup) {
	v.news.member, v.news.moved = v.is.id, !v.is.sameAssignment(v.was)
	if v.replaces != nil {
		v.news.replaced = v.replaces.id
	}
	c.report().beat(v.news, c.epoch, len(c.members), &c.stableEpoch, c.isSettled)
}

// after does what is in no record. The group that was decided upon may have been made by replaying the records, and be another value.
func (b *beat) after() {
	c := b.consumer(b.req.Group)
	if b.group != c {
		c.load() // the members that a classic group has left it
	}
	c.heard(b.is.id, c.sessionTimeout(b.is))
	if !b.is.sameAssignment(b.was) {
		stopAll(c.timers.of(b.is.id).rebalance)
		if b.is.state == unrevoked {
			c.expectRevocation(b.is)
		}
	}
	if b.checked {
		c.checkedAt = b.coordinator.topicsAt
	}
	if len(b.regex.resolve) > 0 && !c.resolving {
		c.resolve(b.regex.resolve, b.from.Sees)
	}
}

// answer tells the member what it is to have, if that has changed, or if it has said all about itself: then it has missed something.
func (b *beat) answer() *kmsg.ConsumerGroupHeartbeatResponse {
	resp := kmsg.NewPtrConsumerGroupHeartbeatResponse()
	resp.MemberID, resp.MemberEpoch = &b.is.id, b.is.epoch
	resp.HeartbeatIntervalMillis = int32(b.coordinator.timing(b.req.Group).Heartbeat.Milliseconds())
	saysAll := b.req.RebalanceTimeoutMillis != -1 && (b.req.SubscribedTopicNames != nil || b.req.SubscribedTopicRegex != nil) && b.req.Topics != nil
	if b.req.MemberEpoch == 0 || saysAll || !b.is.assigned.equal(b.was.assigned) || b.hasMissed() {
		resp.Assignment = tellAssignment(b.is.assigned)
	}
	return resp
}

// hasMissed reports whether the member says that it has other partitions than it was told to have.
//
// Counter-example without it, in Kafka, too: a member joins, hears nothing, and joins again by another connection. Its first request comes after
// the second one, and gets the answer with the partitions. The member never hears of them, and nobody reads them.
//
// Counter-example if only too few partitions counted: that request's answer says what the member must give up. It keeps that until it is
// fenced, while another member waits for it.
func (b *beat) hasMissed() bool {
	owned := ownedPartitions(b.req.Topics)
	return owned != nil && !owned.samePartitions(b.is.assigned)
}

func tellAssignment(assigned partitionSet) *kmsg.ConsumerGroupHeartbeatResponseAssignment {
	told := kmsg.NewConsumerGroupHeartbeatResponseAssignment()
	told.Topics = []kmsg.ConsumerGroupHeartbeatResponseAssignmentTopic{}
	for _, t := range assigned.byTopic() {
		told.Topics = append(told.Topics, kmsg.ConsumerGroupHeartbeatResponseAssignmentTopic{TopicID: t.topic, Partitions: t.partitions})
	}
	return &told
}
