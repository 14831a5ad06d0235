package replica

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/core/wire"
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
	adds := c.expand && len(c.isr) == len(committed)+1
	removes := !c.expand && len(c.isr) < len(committed)
	endsRecovery := !c.expand && p.reg.Recovering && len(c.isr) == len(committed)
	p.assert(adds || removes || endsRecovery,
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

// checkCommit runs before the leader commits the records below hw.
func (p *Partition) checkCommit(hw int64) {
	p.checkReplicated(hw)
	p.assert(p.reg.Leader == p.m.cfg.NodeID && p.reg.LeaderEpoch == p.leaderEpoch,
		"the leader commits in an epoch that the metadata has ended")
	p.assert(!p.m.applying, "the leader commits while it applies metadata")
	if p.m.env.Buggify.Costly() { // it reads the topic's configuration
		least := min(p.m.MinISROf(p.id.Topic), len(p.reg.Replicas)-len(p.reg.Adding))
		p.assert(len(p.lead.isr.committed) >= least, "the leader commits below min.insync.replicas")
	}
}

// checkAcknowledged runs before a produce succeeds. With acks=1 the replica may follow by now.
func (w *produceWait) checkAcknowledged() {
	p := w.p
	if w.op.acks == acksAll {
		p.assert(w.required <= p.log.HighWatermark(), "acks=all succeeds before the commit")
		p.assert(p.IsLeader(), "acks=all succeeds at a replica that does not lead")
	} else if p.IsLeader() {
		p.assert(w.required <= p.log.LogEndOffset(), "a produce succeeds before its batch is written")
	}
}

// checkJoins runs before the leader proposes to add a follower to the ISR. It reads the image and
// the log's epochs, not what the leader has cached of them.
func (p *Partition) checkJoins(f *follower) {
	b := p.m.image.Broker(f.id)
	p.assert(b != nil && b.Active() && (f.brokerEpoch == -1 || f.brokerEpoch == b.Epoch),
		"an inactive or restarted broker joins the ISR")
	p.assert(f.logEndOffset >= p.log.HighWatermark(),
		"a follower joins the ISR below the high watermark")
	if p.m.env.Buggify.Costly() && p.remote == nil { // a remote segment may refine the epochs
		p.assert(f.logEndOffset >= p.log.NextOffset() || p.log.EpochAt(f.logEndOffset) >= p.leaderEpoch,
			"a follower joins the ISR without the records of earlier epochs")
	}
}

// checkTruncation runs before a follower cuts its log where the leader's diverges. Whatever the
// leader has sent, the cut keeps each record that both have, and no record of a later epoch.
func (p *Partition) checkTruncation(offset int64, leader wire.EpochEnd) {
	if p.m.env.Rules.Truncate != nil || p.log.LatestEpoch() < leader.Epoch {
		return
	}
	last := p.log.EpochAt(offset - 1)
	p.assert(last < leader.Epoch || last == leader.Epoch && offset <= leader.EndOffset,
		"a truncation keeps records that the leader lacks")
	if first := p.log.EpochAt(offset); offset < p.log.LogEndOffset() && first >= 0 {
		p.assert(first > leader.Epoch || offset >= leader.EndOffset,
			"a truncation removes records that the leader has")
	}
}

// checkVisible runs before a fetch reads the records below upTo.
func (p *Partition) checkVisible(params *FetchParams, upTo int64) {
	if params.isFollower() || params.IsRepair() {
		return
	}
	p.assert(upTo <= p.log.HighWatermark(), "a consumer reads uncommitted records")
	p.assert(!params.ReadCommitted || upTo <= p.log.LastStableOffset(),
		"a read_committed consumer reads an open transaction")
}

// checkDismissed runs before the broker deletes a log.
func (m *Manager) checkDismissed(l *storage.Log) {
	invariant.Check(l.NextOffset() == 0 || !m.hosts(l.Partition(), l.TopicID()),
		"%s: the broker deletes a log that the metadata assigns to it", l.Partition())
}

// checkOffsets runs after the replica has moved its high watermark or its log start offset.
func (p *Partition) checkOffsets() {
	hw := p.log.HighWatermark()
	p.assert(p.log.LogStartOffset() <= hw, "the log starts above the high watermark")
	p.assert(hw <= p.log.LogEndOffset(), "the log ends below the high watermark")
}

// checkSession compares the size of the fetch session with its partitions. It walks all of them, so
// it is costly.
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
