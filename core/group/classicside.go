package group

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file is how members of the classic protocol live in a consumer group: each joins and syncs on its own, its generation is its epoch, and
// REBALANCE_IN_PROGRESS has it join again when there is something to be revoked or to be had. None of them leads.

// classicJoin is a JoinGroup to a consumer group being worked on.
type classicJoin struct {
	consumerSteps
	req  *kmsg.JoinGroupRequest
	from Sender
}

// joinGroup lets a member of the classic protocol in, or moves it on.
func (c *consumerGroup) joinGroup(req *kmsg.JoinGroupRequest, from Sender, done func(*kmsg.JoinGroupResponse)) {
	if req.MemberID == "" && req.Version >= 4 && req.InstanceID == nil {
		if err := c.checkJoin(req, ""); err != nil {
			done(joinError("", err))
			return
		}
		done(joinError(c.machine.coordinator.newKafkaUUID(), kerr.MemberIDRequired))
		return
	}
	j := &classicJoin{consumerSteps: consumerSteps{group: c}, req: req, from: from}
	if err := j.run(done); err != nil {
		done(joinError("", err))
	}
}

// checkJoin is why a member of the classic protocol may not join, or nil.
func (c *consumerGroup) checkJoin(req *kmsg.JoinGroupRequest, id string) error {
	if c.machine.coordinator.cfg.MigrationPolicy.isDisabled() {
		return kerr.InconsistentGroupProtocol
	}
	if err := c.checkRoom(id, req.InstanceID); err != nil {
		return err
	}
	if req.ProtocolType != consumerType || !c.supports(protocolsOf(req)) {
		return kerr.InconsistentGroupProtocol
	}
	return nil
}

// supports reports whether all members of the classic protocol know one of those.
func (c *consumerGroup) supports(protocols []protocol) bool {
	known, classic := map[string]int{}, 0
	for _, mb := range c.members { // order: counts
		if mb.isClassic() {
			classic++
			for _, p := range mb.classic.protocols {
				known[p.name]++
			}
		}
	}
	for _, p := range protocols {
		if known[p.name] == classic {
			return true
		}
	}
	return false
}

// run takes the steps of a heartbeat, without the check of the epoch: JoinGroup has none.
func (j *classicJoin) run(done func(*kmsg.JoinGroupResponse)) error {
	c, req := j.group, j.req
	j.modern, j.memberRequest = c.modernGroup, memberRequest{
		groupID: req.Group, memberID: req.MemberID, instanceID: req.InstanceID, client: j.from.Client,
		rebalanceTimeout: rebalanceTimeoutAsked(req),
		classic:          &classicSide{sessionTimeout: req.SessionTimeoutMillis, protocols: protocolsOf(req)},
	}
	if j.memberID == "" {
		j.memberID = c.machine.coordinator.newKafkaUUID()
	}
	if err := c.checkJoin(req, j.memberID); err != nil {
		return err
	}
	if err := j.find(req.MemberID == "" || req.InstanceID == nil); err != nil {
		return err
	}
	if err := j.subscribe(j); err != nil {
		return err
	}
	if err := j.admitMember(); err != nil {
		return err
	}
	if c.mayDowngradeFor(j.replaces) {
		return j.joinAndDowngrade(done)
	}
	if err := j.follow(j); err != nil {
		return err
	}
	if err := j.commit(j.answer(done)); err != nil {
		return err
	}
	if len(j.records) == 0 {
		c.machine.whenStored(req.Group, j.answer(done))
	}
	t := c.timers.of(j.is.id)
	stopAll(t.join, t.sync, t.rebalance)
	c.resetSession(j.is)
	t.join, t.sync = nil, c.fenceAfter(millis(j.is.rebalanceTimeout), j.is.id, event.ReasonSyncTimeout)
	if c.machine.isCostly() {
		j.checkInvariants()
	}
	j.maybeResolve(j.from)
	return nil
}

// update implements heartbeatSteps. The classic protocol has no regular expressions.
func (j *classicJoin) update() error {
	said, ok := readConsumer(j.classic.protocols[0].metadata)
	if !ok {
		return kerr.InconsistentGroupProtocol
	}
	j.is.meta.regex, j.is.meta.topics = "", distinct(said.Topics)
	j.is.rackID = orString(notEmpty(said.Rack), j.is.rackID)
	j.owned = ownedByName(said.OwnedPartitions, j.group.image())
	return nil
}

func ownedByName(owned []kmsg.ConsumerMemberMetadataOwnedPartition, image *metadata.Image) partitionSet {
	s := partitionSet{}
	for _, t := range owned {
		if topic := image.Topic(t.Topic); topic != nil {
			for _, p := range t.Partitions {
				s[topicPartition{topic.ID, p}] = 0
			}
		}
	}
	return s
}

// joinAndDowngrade is for a static member that was the last one of the consumer protocol and is back with the classic one.
func (j *classicJoin) joinAndDowngrade(done func(*kmsg.JoinGroupResponse)) error {
	c := j.group
	rebalance := c.assignmentEpoch < j.epoch
	if !rebalance {
		if err := j.step(j, c.assignmentEpoch, j.oldTarget(j.is.id)); err != nil {
			return err
		}
	}
	rebalance = rebalance || c.isReconcilingOtherThan(j.replaces)
	gone := []*consumerMember{j.replaces}
	return appendError(c.downgrade(gone, event.ReasonReplaced, j.is, rebalance, j.answer(done)))
}

// isReconcilingOtherThan reports whether another member has not reached its target assignment. A
// stable classic group would never tell that member to revoke or to take the difference.
func (c *consumerGroup) isReconcilingOtherThan(except *consumerMember) bool {
	for _, mb := range c.members { // order: any will do
		if mb.id != except.id && (mb.state != memberStable || mb.epoch != c.assignmentEpoch) {
			return true
		}
	}
	return false
}

// answer tells a member its generation. It gets its partitions with SyncGroup.
func (j *classicJoin) answer(done func(*kmsg.JoinGroupResponse)) func(error) {
	return func(err error) {
		resp := kmsg.NewPtrJoinGroupResponse()
		resp.MemberID, resp.Generation = j.is.id, j.is.epoch
		resp.ProtocolType, resp.Protocol = kmsg.StringPtr(consumerType), &j.is.classic.protocols[0].name
		if err != nil {
			resp = joinError("", appendError(err))
		}
		done(resp)
	}
}

// classicMember is the member of the classic protocol that a request is of, in its generation.
func (c *consumerGroup) classicMember(id string, instanceID *string, generation int32) (*consumerMember, error) {
	mb := c.members[id]
	if instanceID != nil {
		if mb = c.staticMember(instanceID); mb != nil && mb.id != id {
			return nil, kerr.FencedInstanceID
		}
	}
	switch {
	case mb == nil || !mb.isClassic():
		return nil, kerr.UnknownMemberID
	case mb.epoch != generation:
		return nil, kerr.IllegalGeneration
	}
	return mb, nil
}

// syncGroup gives a member of the classic protocol what it has in its epoch.
func (c *consumerGroup) syncGroup(req *kmsg.SyncGroupRequest, done func(*kmsg.SyncGroupResponse)) {
	mb, err := c.classicMember(req.MemberID, req.InstanceID, req.Generation)
	if err == nil {
		err = c.checkSync(mb, req)
	}
	if err != nil {
		done(syncError(err))
		return
	}
	t := c.timers.of(mb.id)
	stopAll(t.sync)
	c.resetSession(mb)
	resp := kmsg.NewPtrSyncGroupResponse()
	resp.ProtocolType, resp.Protocol = req.ProtocolType, req.Protocol
	resp.MemberAssignment = c.writeAssignment(mb.assigned, mb.classic.protocols[0].metadata)
	c.machine.whenAssigned(c.group.id, func(err error) {
		if err != nil {
			resp = syncError(err)
		}
		done(resp)
	})
}

func (c *consumerGroup) checkSync(mb *consumerMember, req *kmsg.SyncGroupRequest) error {
	switch {
	case req.ProtocolType != nil && *req.ProtocolType != consumerType, req.Protocol != nil && *req.Protocol != mb.classic.protocols[0].name:
		return kerr.InconsistentGroupProtocol
	case c.assignmentEpoch > mb.epoch && mb.state != unrevoked: // who is revoking has joined already, and will be told to join again
		c.expectJoin(mb)
		return kerr.RebalanceInProgress
	}
	return nil
}

// heartbeat keeps the session of a member of the classic protocol going, and has it join again if that gets it further.
func (c *consumerGroup) heartbeat(req *kmsg.HeartbeatRequest) error {
	mb, err := c.classicMember(req.MemberID, req.InstanceID, req.Generation)
	if err != nil {
		return err
	}
	c.resetSession(mb)
	if mb.epoch < c.assignmentEpoch || mb.state == unrevoked || mb.state == unreleased && !c.isWaiting(mb) || c.isUnassigned() {
		c.expectJoin(mb)
		return kerr.RebalanceInProgress
	}
	return nil
}

// isUnassigned: an assignment is due, and there is no member of the consumer protocol left whose next heartbeat brings it. So it is where
// the policy forbids the group to become a classic one again.
func (c *consumerGroup) isUnassigned() bool {
	return c.epoch > c.assignmentEpoch && c.numClassic() == len(c.members) && c.mayAssign()
}

// isWaiting reports whether somebody else still has what a member is to have.
func (c *consumerGroup) isWaiting(mb *consumerMember) bool {
	for p := range c.target[mb.id] { // order: any will do
		if c.othersOwn(p, mb) {
			return true
		}
	}
	return false
}

// expectJoin takes a member out that does not join again in time.
func (c *consumerGroup) expectJoin(mb *consumerMember) {
	if t := c.timers.of(mb.id); t.join == nil {
		t.join = c.fenceAfter(millis(mb.rebalanceTimeout), mb.id, event.ReasonRebalanceTimeout)
	}
}

// leaveGroup takes members out, of whichever protocol: an administrator may name any.
func (c *consumerGroup) leaveGroup(leaving []kmsg.LeaveGroupRequestMember, answer func(error)) (errs []error, err error) {
	var gone []*consumerMember
	seen := map[string]bool{}
	for _, l := range leaving {
		mb, err := c.named(l.MemberID, l.InstanceID)
		errs = append(errs, err)
		if err == nil && !seen[mb.id] {
			seen[mb.id] = true
			gone = append(gone, mb)
		}
	}
	return errs, c.remove(gone, event.ReasonLeft, answer)
}

// named is the member of an id, or of an instance id with which an id need not come.
func (c *consumerGroup) named(id string, instanceID *string) (*consumerMember, error) {
	mb := c.members[id]
	if instanceID != nil {
		if mb = c.staticMember(instanceID); mb != nil && id != "" && mb.id != id {
			return nil, kerr.FencedInstanceID
		}
	}
	if mb == nil {
		return nil, kerr.UnknownMemberID
	}
	return mb, nil
}
