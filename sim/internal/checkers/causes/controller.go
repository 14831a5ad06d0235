package causes

import (
	"encoding/binary"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// term is an epoch of an active controller.
type term struct {
	img        *metadata.Image // as the controller writes it
	began      scheduler.Instant
	request    kmsg.Request // the latest
	turn       uint64       // of that request
	heartbeats map[int32]scheduler.Instant
	// suspected is when a broker was last fenced early, registered, or reported a hanging disk.
	suspected  map[int32]scheduler.Instant
	partitions map[event.Partition]*metadata.Partition // before their next change
	proposals  map[*metadata.Partition][]int32         // the valid ISRs that leaders have requested

	cutOff      map[int32]bool    // the controller has called the broker so; A15 confirms that
	stalled     map[int32][]int32 // by broker: the far ends of the links in its last heartbeat
	hasResigned bool              // the controller has called itself cut off
}

// stalledLinksTag is the tagged field of a heartbeat that reports stalled links. Each has a node id
// and one more byte.
const stalledLinksTag = 0x4c56

func (t *term) noteLinks(req *kmsg.BrokerHeartbeatRequest) {
	delete(t.stalled, req.BrokerID)
	req.UnknownTags.Each(func(tag uint32, b []byte) {
		for ; tag == stalledLinksTag && len(b) >= 5; b = b[5:] {
			t.stalled[req.BrokerID] = append(t.stalled[req.BrokerID], int32(binary.BigEndian.Uint32(b)))
		}
	})
}

// isCutOff reports whether the controller has called a broker so, and it still has a stalled link.
func (t *term) isCutOff(id int32) bool {
	hasLink := len(t.stalled[id]) > 0
	for _, ends := range t.stalled { // order: a disjunction
		hasLink = hasLink || slices.Contains(ends, id)
	}
	return t.cutOff[id] && hasLink
}

// avoidsLink reports whether stalled links allow the controller to drop a member of an ISR.
func (t *term) avoidsLink(member, leader int32) bool {
	if member != leader {
		return len(t.stalled[member]) > 0 && (t.isCutOff(member) || t.isCutOff(leader)) ||
			t.isCutOff(member) && slices.Contains(t.stalled[leader], member)
	}
	return t.isCutOff(leader)
}

func (p *process) onControllerEvent(e *event.Event) {
	switch t := p.term; e.Kind {
	case event.ControllerActive:
		p.term = &term{
			img: p.Broker.Controller().Image(), began: p.now(),
			heartbeats: map[int32]scheduler.Instant{}, suspected: map[int32]scheduler.Instant{},
			partitions: map[event.Partition]*metadata.Partition{},
			proposals:  map[*metadata.Partition][]int32{},
			cutOff:     map[int32]bool{}, stalled: map[int32][]int32{},
		}
		p.term.img.Partitions(func(x *metadata.Partition) bool {
			p.term.partitions[x.Key()] = x
			return true
		})
	case event.ControllerResigned:
		p.term = nil
	case event.BrokerFencedEarly, event.BrokerRegistered:
		t.suspected[e.Peer] = p.now()
	case event.NodeCutOff:
		t.cutOff[e.Peer], t.hasResigned = true, e.Len > 0
	case event.BrokerFenced, event.BrokerUnfenced:
		p.checkFence(t.img.Broker(e.Peer))
	case event.PartitionChanged:
		before, after := t.partitions[e.Partition], t.img.Partition(e.Partition)
		request := p.request()
		if t.partitions[e.Partition] = after; before != nil && before.TopicID == after.TopicID {
			p.afterTurn(func() { p.checkChange(before, after, request) })
		}
	}
}

// request returns the request that the controller has received last in this turn, or nil.
func (p *process) request() kmsg.Request {
	if p.term.turn != p.Cluster.World.Cause() {
		return nil
	}
	return p.term.request
}

// afterTurn calls f when the controller has written all records of the turn, if it is still active.
func (p *process) afterTurn(f func()) {
	t := p.term
	p.Model.AtEndOfTurn(func() {
		if p.Up() && p.term == t {
			f()
		}
	})
}

func (p *process) onControllerRequest(request kmsg.Request) {
	t := p.term
	if t == nil {
		return
	}
	t.request, t.turn = request, p.Cluster.World.Cause()
	switch req := request.(type) {
	case *kmsg.BrokerHeartbeatRequest:
		if t.isCurrent(req.BrokerID, req.BrokerEpoch) {
			t.heartbeats[req.BrokerID] = p.now()
			t.noteLinks(req)
		}
		if req.UnknownTags.Len() > 0 && p.Config().HangTimeout() > 0 {
			t.suspected[req.BrokerID] = p.now()
		}
	case *kmsg.AlterPartitionRequest:
		isCurrent := t.isCurrent(req.BrokerID, req.BrokerEpoch)
		for _, topic := range req.Topics {
			if x := t.img.TopicByID(topic.TopicID); x != nil && isCurrent {
				for _, want := range topic.Partitions {
					p.onProposal(req.BrokerID, x.Partition(want.Partition), &want)
				}
			}
		}
	}
}

func (t *term) isCurrent(broker int32, epoch int64) bool {
	b := t.img.Broker(broker)
	return b != nil && b.Epoch == epoch
}

// onProposal (I45) requires the controller to accept a valid ISR. It may reject a resignation.
func (p *process) onProposal(
	sender int32, x *metadata.Partition, want *kmsg.AlterPartitionRequestTopicPartition,
) {
	if x == nil || x.Leader != sender || x.LeaderEpoch != want.LeaderEpoch ||
		x.PartitionEpoch != want.PartitionEpoch {
		return
	}
	t, isr := p.term, slices.Clone(want.NewISR)
	for _, m := range want.NewEpochISR {
		b := t.img.Broker(m.BrokerID)
		if b == nil || !b.Active() || !x.HasReplica(b.ID) || slices.Contains(isr, b.ID) ||
			m.BrokerEpoch != -1 && m.BrokerEpoch != b.Epoch {
			return
		}
		isr = append(isr, m.BrokerID)
	}
	if t.proposals[x] = isr; slices.Contains(isr, sender) && len(isr) != len(x.ISR) &&
		len(want.NewISR) == 0 && want.LeaderRecoveryState == metadata.Recovered {
		p.afterTurn(func() {
			p.expect(judge.I45, t.partitions[x.Key()] != x, "rejected the ISR %v of %s, though "+
				"its epochs are current and its members are eligible", isr, x.Key())
		})
	}
}

// checkFence (A8) allows a fence only after a whole session without a heartbeat, at the broker's
// request, or as A12 and A15 allow. Only the heartbeat of a broker that has caught up ends it.
func (p *process) checkFence(b *metadata.Broker) {
	t := p.term
	beat, _ := p.request().(*kmsg.BrokerHeartbeatRequest)
	isOwn := beat != nil && beat.BrokerID == b.ID && beat.BrokerEpoch == b.Epoch
	leaves := isOwn && (beat.WantFence || beat.WantShutdown || b.InControlledShutdown)
	if !b.Fenced {
		p.expect(judge.A8, isOwn && !leaves && beat.CurrentMetadataOffset >= b.Epoch,
			"unfenced broker %d, which has not reported that it has caught up and will serve", b.ID)
		return
	}
	silence := p.now().Sub(max(t.began, t.heartbeats[b.ID]))
	isSuspected := t.suspected[b.ID] == p.now() || t.cutOff[b.ID] && len(t.stalled[b.ID]) > 0
	p.expect(judge.A8, leaves || isSuspected || silence >= p.Config().SessionTimeout,
		"fenced broker %d only %s into its session", b.ID, silence)
}

// checkChange (A8) confirms the cause of each part of a partition's change.
func (p *process) checkChange(before, after *metadata.Partition, request kmsg.Request) {
	t, name := p.term, after.Key()
	proposed, isProposed := t.proposals[before]
	_, isReassigned := request.(*kmsg.AlterPartitionAssignmentsRequest)
	_, isRequested := request.(*kmsg.ElectLeadersRequest)
	endsEpoch := func(id int32) bool { // the replica may still be fetching
		return t.suspected[id] == p.now() || !after.HasReplica(id)
	}
	mayLeave := func(id int32) bool {
		b := t.img.Broker(id)
		return b == nil || !b.Active() || !b.HasOnlineDir(after.Dir(id)) || endsEpoch(id) ||
			t.avoidsLink(id, before.Leader) ||
			isProposed && !slices.Contains(proposed, id) || after.Leader < 0 && after.Recovering
	}
	for _, id := range before.ISR {
		p.expect(judge.A8, slices.Contains(after.ISR, id) || mayLeave(id) || after.Recovering,
			"removed the live broker %d from the ISR of %s without a request", id, name)
	}
	for _, id := range after.ISR {
		p.expect(judge.A8, slices.Contains(before.ISR, id) || slices.Contains(proposed, id) ||
			id == after.Leader || isReassigned,
			"added broker %d to the ISR of %s without a valid request of its leader", id, name)
	}
	eligible := after.ISR
	if len(eligible) == 0 {
		eligible = after.ELR
	}
	isPreferred := after.Leader == after.Replicas[0] && after.Leader != before.Leader &&
		(isRequested || request == nil && p.Config().AutoLeaderRebalance)
	switch {
	case after.Leader < 0 && t.partitions[name] == after:
		mustLead := func(id int32) bool { return !mayLeave(id) }
		p.expect(judge.A8, !slices.ContainsFunc(eligible, mustLead),
			"left %s without a leader, though one of %v could lead", name, eligible)
	case isRequested && after.Leader == before.Leader: // a request can name a partition twice
	case before.Leader >= 0 && after.LeaderEpoch != before.LeaderEpoch:
		p.expect(judge.A8, mayLeave(before.Leader) || isPreferred ||
			after.Leader == before.Leader && slices.ContainsFunc(before.Replicas, endsEpoch),
			"began a leader epoch of %s, though its leader %d is fit", name, before.Leader)
	}
}
