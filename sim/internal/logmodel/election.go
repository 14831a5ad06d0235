package logmodel

import (
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// Election is a new leader, compared with what was committed before its epoch.
type Election struct {
	Epoch int32
	Lacks []int32 // the committed batches that its log does not have
	From  int     // the place of the first of them among the committed batches
}

// adoptLeader makes a new leader's log the committed one. If the log ends below its start, the
// batches that it lacks went with retention.
func (c *Cluster) adoptLeader(r *Replica, epoch int32) {
	p, committed := r.Partition, &r.Partition.Committed
	r.Agree()
	has := r.AgreedCommit
	if r.Agreed == len(r.Slots) {
		has = max(has, committed.After(p, r.LogStart))
	}
	has = min(has, r.firstLackedInGap())
	e := Election{
		Epoch: epoch, From: has,
		Lacks: committed.Batches[has:max(has, committed.committedBefore(epoch))],
	}
	call(c.On.Elected, r, e)
	if len(e.Lacks) > 0 && epoch >= committed.Valid {
		c.forgetLacked(r, e)
		return
	}
	if epoch > committed.leaderEpoch {
		p.ignoreOlderLeaders(epoch)
	}
	if len(e.Lacks) == 0 && epoch >= committed.Valid {
		p.settleUnclean(epoch)
	}
	committed.leaderEpoch = max(committed.leaderEpoch, epoch)
}

func (c *Cluster) forgetLacked(r *Replica, e Election) {
	p, committed := r.Partition, &r.Partition.Committed
	for _, id := range e.Lacks {
		// Other records may come to be where a compacted batch was.
		if b := &p.Batches[id]; b.Gone && committed.cutReason != judge.NoWaiver {
			p.Losses = extendLoss(p.Losses, LossRange{b.Base, b.Next, committed.cutReason, c.Now})
			p.Committed.Lost.At = c.Now
		}
	}
	if e.Epoch <= committed.leaderEpoch {
		return
	}
	has, own := e.From, r.End // where the leader's log continues with other records, or will
	if r.Agreed < len(r.Slots) {
		own = r.At(r.Agreed).Base
	}
	for has > 0 && p.Batches[committed.Batches[has-1]].Next > own { // compaction had taken it
		has--
	}
	c.ForgetCommitted(p, has, e.Epoch)
	committed.leaderEpoch = e.Epoch
}

// AllowLoss notes that a committed batch is lost, as the configuration allows.
func (c *Cluster) AllowLoss(p *Partition, id int32, x judge.Waiver) {
	b := &p.Batches[id]
	b.GivenUp = x == judge.ReplicaAbsent || x == judge.LogsDiverged || x == judge.UncleanElection
	p.HasGivenUp = p.HasGivenUp || b.GivenUp
	c.losses = AddLoss(c.losses, x, b.Next-b.Base)
	p.Losses = extendLoss(p.Losses, LossRange{b.Base, b.Next, x, c.Now})
	p.Committed.Lost.At = c.Now
	p.Committed.cutReason = x
}

func (c *Cluster) onUncleanElection(n *Node, e *event.Event) {
	p := c.Incarnation(e.Partition, e.TopicID)
	u := UncleanElection{Epoch: e.Epoch, LastKnown: e.Note != "", Allowed: p.Topic.Unclean}
	if img := c.Inspector.ControllerImage(n.ID); img != nil { // it may know more than is committed
		u.Allowed = c.Configured(img, p.ID.Topic).Unclean
	}
	u.Allowed = u.Allowed || slices.Contains(c.Promises.Unclean, p.ID) || c.Outside.uncleanElections
	p.Unclean = append(p.Unclean, u)
}

// firstLackedInGap returns the place of the first committed batch that lies between the log start
// and the log's first batch, and that no cleaner has removed; the number of committed batches if
// there is none. Agree does not look there.
//
//  1. A has a compacted log that starts at 0, with its first batch at 3.
//  2. B is elected uncleanly with an empty log, and commits offsets 0 and 1.
//  3. A is elected again. It lacks both records.
func (r *Replica) firstLackedInGap() int {
	p, c, gapEnd := r.Partition, &r.Partition.Committed, r.End
	if r.First < len(r.Slots) {
		if gapEnd = r.At(r.First).Base; c.At(p, gapEnd) == r.Slots[r.First].Batch {
			return len(c.Batches) // the same history, in which I11 and I13 check what is removed
		}
	}
	for i, end := c.After(p, r.LogStart), c.After(p, gapEnd); i < end; i++ {
		if !p.Batches[c.Batches[i]].Gone {
			return i
		}
	}
	return len(c.Batches)
}

// ignoreOlderLeaders makes the commits of leaders from before an unclean election void. Such a
// leader may not know of the election yet, and commit records that the new leader will not have.
func (p *Partition) ignoreOlderLeaders(epoch int32) {
	c := &p.Committed
	for _, u := range p.Unclean {
		if u.Epoch > c.leaderEpoch && u.Epoch <= epoch && u.Allowed {
			c.Valid, c.cut, c.cutReason = epoch, c.End, judge.UncleanElection
		}
	}
}

// settleUnclean: a leader that has everything has shown that no election up to its own took
// anything away.
func (p *Partition) settleUnclean(epoch int32) {
	for i := range p.Unclean {
		if u := &p.Unclean[i]; u.Epoch <= epoch {
			u.Harmless = true
		}
	}
}

// ForgetCommitted cuts the committed log to its first n batches; only leaders from epoch on add to
// it.
func (c *Cluster) ForgetCommitted(p *Partition, n int, epoch int32) {
	committed := &p.Committed
	lost, end := committed.Batches[n:], committed.End
	committed.Batches = committed.Batches[:n]
	for len(committed.runs) > 0 && committed.runs[len(committed.runs)-1].from >= n {
		committed.runs = committed.runs[:len(committed.runs)-1]
	}
	committed.End, committed.Unknown = 0, 0
	committed.holes = slices.DeleteFunc(committed.holes, func(h OffsetRange) bool {
		return n == 0 || h.To > p.Batches[committed.Batches[n-1]].Next
	})
	if n > 0 {
		committed.End = p.Batches[committed.Batches[n-1]].Next
	}
	committed.Valid, committed.cut = epoch, committed.End
	committed.Lost.addOffsets(committed.End, end)
	committed.Lost.At = c.Now
	p.replayTxns()
	for _, id := range lost {
		c.noteLost(p, id)
	}
	for _, r := range p.Replicas {
		if over := r.AgreedCommit - n; over > 0 {
			r.Agreed = max(0, r.Agreed-over)
			r.AgreedCommit = n
			if p.Cleaned.To > 0 {
				r.realign()
			}
		}
	}
}

// Vacancy is a leader epoch without a leader, and the election that ended it.
type Vacancy struct {
	Epoch  int32
	since  scheduler.Instant
	Waited time.Duration // until the election
	Live   []int32       // the replicas that could have led at the election

	// The change that was the election. Its controller may write another before it is committed.
	electedBy      *Node
	partitionEpoch int64
}

// noteVacancy takes a partition change that a controller wrote.
func (c *Cluster) noteVacancy(controller *Node, p *Partition, e *event.Event) {
	if e.Peer < 0 {
		switch v := p.Vacancy(e.Epoch); {
		case v == nil:
			p.Vacancies = append(p.Vacancies, Vacancy{Epoch: e.Epoch, since: c.Now})
		case !c.IsDeposed(controller) && !strings.HasSuffix(e.Note, event.Forgotten):
			v.since = c.Now // a replica that leaves the ELR has just been heard of
		}
		return
	}
	v, img := p.Vacancy(e.Epoch-1), c.Inspector.ControllerImage(controller.ID)
	if v == nil || img == nil || p.Registration.LeaderEpoch >= e.Epoch || c.IsDeposed(controller) {
		return
	}
	if v.electedBy == controller && e.Offset > v.partitionEpoch {
		return
	}
	v.electedBy, v.partitionEpoch = controller, e.Offset
	v.Waited, v.Live = c.Now.Sub(v.since), nil
	reg := p.In(img)
	if reg == nil {
		return
	}
	for _, id := range reg.Replicas {
		if b := img.Broker(id); b != nil && b.Active() && b.HasOnlineDir(reg.Dir(id)) {
			v.Live = append(v.Live, id)
		}
	}
}

// Vacancy returns the vacancy of a leader epoch, or nil.
func (p *Partition) Vacancy(epoch int32) *Vacancy {
	for i := len(p.Vacancies) - 1; i >= 0; i-- {
		if p.Vacancies[i].Epoch == epoch {
			return &p.Vacancies[i]
		}
	}
	return nil
}
