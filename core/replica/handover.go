package replica

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lockstep/lockstep/core/event"
)

// handOverPause is the time after a rejected hand-over in which the leader does not repeat it.
// A pending hand-over excludes other ISR changes, and those must get their turn.
const handOverPause = 2 * time.Second

// handOver asks the controller to elect another in-sync replica, and to take this one out of the
// ISR. why is a reason of package handover. It returns false, and does nothing, if this replica
// does not lead, an ISR change is pending, no other member of the ISR may lead, or the controller
// has just rejected a hand-over.
//
// True promises no election: the controller may reject the request, and Apache Kafka's always does.
// The replica keeps leading until the metadata names its successor. A caller that still finds it
// leading later may call again.
//
// The request is a shrink of the ISR. So the high watermark keeps waiting for every member, and the
// successor has all committed records whenever the controller applies the request.
func (p *Partition) handOver(why string) bool {
	p.assert(why != "", "a hand-over has no reason")
	l := p.lead
	if l == nil || l.isr.pending != nil || p.m.loop.Now() < l.handOverAfter {
		return false
	}
	isr := l.isr.without([]int32{p.m.cfg.NodeID})
	mayLead := func(id int32) bool { return p.isEligible(id, -1) }
	if len(isr) == len(l.isr.committed) || !slices.ContainsFunc(isr, mayLead) {
		return false
	}
	l.isr.pending = &isrChange{
		handOver: why, isr: isr, members: p.brokerStates(isr),
		leaderEpoch: p.leaderEpoch, partitionEpoch: p.partitionEpoch,
	}
	p.checkPending()
	p.emit(event.HandOverRequested, -1, int64(p.partitionEpoch), why)
	p.m.alter.submit(p)
	return true
}

// onHandOverResult takes the error code of the pending hand-over, and reports whether that is all.
//
// Forgetting a rejected hand-over is safe even if a copy of the request is still on its way. The
// controller applies that only to the same partition epoch, whose ISR this leader still respects.
func (p *Partition) onHandOverResult(err *kerr.Error) bool {
	switch err {
	case kerr.NewLeaderElected:
		return true // wait for metadata
	case kerr.InvalidRequest, kerr.OperationNotAttempted, kerr.IneligibleReplica:
		p.emit(event.IsrRejected, -1, int64(p.partitionEpoch), err.Message)
		p.lead.handOverAfter = p.m.loop.Now().Add(handOverPause)
		p.lead.isr.revert()
		p.onISRChanged()
		p.maybeShrinkISR() // it had to wait for the hand-over
		return true
	}
	return false
}
