package replica

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/invariant"
)

// The assertions of this package check what a broker derives or decides. They do not check what
// the controller, a leader or a disk reports: after an unclean election or a forced recovery, an
// ISR may lack its leader, an epoch may have two leaders, and a follower may drop committed records.

// assert stops the broker unless ok. The text is a constant, so a call allocates nothing.
func (p *Partition) assert(ok bool, broken string) {
	if !ok {
		invariant.Check(false, "%s: %s (%s)", p.id, broken, p.describeState())
	}
}

func (p *Partition) describeState() string {
	return fmt.Sprintf("%s, leader %d, leader epoch %d, partition epoch %d, ISR %v, high watermark %d",
		p.role, p.leaderID, p.leaderEpoch, p.partitionEpoch, p.ISR(), p.HighWatermark())
}

// assert is Partition.assert for the state that the partitions of one leader share.
func (f *fetcher) assert(ok bool, broken string) {
	if !ok {
		invariant.Check(false, "fetcher from broker %d: %s", f.leader, broken)
	}
}

// checkRole runs after each change of the role. A replica leads, follows, or does neither.
func (p *Partition) checkRole() {
	from := p.follow.fetcher
	p.assert((p.lead != nil) == p.IsLeader(), "the leader's state does not match the role")
	if p.IsLeader() {
		p.assert(p.leaderID == p.m.cfg.NodeID, "the replica leads, but another broker is elected")
		p.assert(from == nil, "the leader fetches")
		p.checkPending()
		return
	}
	p.assert((from != nil) == (p.role == Follower), "the fetcher does not match the role")
	p.assert(from == nil || from.leader == p.leaderID, "the replica fetches from a former leader")
	p.assert(p.produces.first == nil, "a produce waits at a replica that does not lead")
	p.assert(len(p.deletions) == 0, "a DeleteRecords waits at a replica that does not lead")
}

// checkPending checks that the pending ISR change builds on the committed ISR. The controller would
// reject a change of older epochs, and the leader would wait for it for ever.
func (p *Partition) checkPending() {
	c, committed := p.lead.isr.pending, p.lead.isr.committed
	if c == nil {
		return
	}
	p.assert(c.leaderEpoch == p.leaderEpoch && c.partitionEpoch == p.partitionEpoch,
		"the pending ISR change has outlived its epochs")
	p.assert(c.expand && len(c.isr) == len(committed)+1 || !c.expand && len(c.isr) < len(committed),
		"the pending ISR change neither adds one replica nor removes any")
}

// checkReplicated checks that every replica that the controller may elect has all records below hw.
// It reads the ISR itself, not what the followers have cached of it.
func (p *Partition) checkReplicated(hw int64) {
	isr := &p.lead.isr
	for i := range p.lead.followers {
		if f := &p.lead.followers[i]; f.logEndOffset < hw {
			p.assert(!slices.Contains(isr.committed, f.id),
				"the high watermark passes a member of the ISR")
			p.assert(isr.pending == nil || !slices.Contains(isr.pending.isr, f.id),
				"the high watermark passes a member of the proposed ISR")
		}
	}
}

// checkOffsets runs after the replica has moved its high watermark or its log start offset.
func (p *Partition) checkOffsets() {
	hw := p.log.HighWatermark()
	p.assert(p.log.LogStartOffset() <= hw, "the log starts above the high watermark")
	p.assert(hw <= p.log.LogEndOffset(), "the log ends below the high watermark")
}

// checkSession compares the size of the fetch session with its partitions. It walks all of them, so
// callers run it under invariant.Costly.
func (f *fetcher) checkSession() {
	members := 0
	for _, w := range f.active {
		w.p.assert(w.fetcher == f, "two fetchers have the partition")
		if w.inSession {
			members++
		}
	}
	f.assert(members == f.members, "the fetch session has miscounted its partitions")
}
