package controller

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/internal/handover"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
)

// A broker that is cut off leads no partition that another replica can lead. Transaction markers,
// verifications and share states pass only between leaders, so none needs a stalled link then. The
// broker stays a follower wherever its links work.

// scan is what the last look at all partitions knew.
type scan struct {
	at     scheduler.Instant
	offset int64
	links  []stalledLink
	cutOff []int32
}

// avoidCutOff writes the changes that keep the cluster's work off the stalled links.
func (c *Controller) avoidCutOff() {
	cutOff := c.halfAlive.review.cutOff
	if len(cutOff) == 0 || !c.isScanDue() {
		return
	}
	var records []metadata.Record
	c.img.Partitions(func(p *metadata.Partition) bool {
		if p.Leader == metadata.NoLeader || !slices.ContainsFunc(p.Replicas, c.isCutOff) {
			return true
		}
		if r := c.cutOffSuccession(p); r != nil {
			c.noteHandOver(p, r, handover.CutOff)
			records = append(records, r)
		} else if r := c.withoutStalledFollowers(p); r != nil {
			records = append(records, r)
		}
		return true
	})
	if len(records) > 0 {
		c.writeInParts(records, func(error) {})
	}
	for _, id := range cutOff {
		if c.Active() && c.img.Broker(id).Active() && c.mustBeFenced(id) {
			c.writeInParts(c.fenceRecords(c.img.Broker(id)), func(error) {})
		}
	}
}

// tellCutOff adds the decision to the response to a heartbeat. That may be all that the broker gets.
func (c *Controller) tellCutOff(id int32, resp *kmsg.BrokerHeartbeatResponse) {
	handover.SetCutOff(resp)
	if !c.lacksController(id) {
		return
	}
	var kept handover.Kept
	c.img.Partitions(func(p *metadata.Partition) bool {
		if p.Leader == id {
			kept.Add(p.TopicID, p.Index)
		}
		return true
	})
	handover.SetKept(resp, &kept)
}

// isScanDue spares the partitions a look at each review. Without a new record or report, only the
// brokers' health can have changed.
func (c *Controller) isScanDue() bool {
	x, now := &c.halfAlive.review, c.env.Loop.Now()
	last := x.scanned
	if last.offset == c.nextOffset && now.Sub(last.at) < c.settleTime() &&
		slices.Equal(last.links, x.links) && slices.Equal(last.cutOff, x.cutOff) {
		return false
	}
	x.scanned = scan{now, c.nextOffset, x.links, slices.Clone(x.cutOff)}
	return true
}

// cutOffSuccession returns the election that replaces a leader which is cut off, or nil.
//
// A follower that reaches the leader has all but its last records, and is elected if it can commit
// at once. Any other one lacks the acks=1 records of the whole stall, so it is the last resort.
func (c *Controller) cutOffSuccession(p *metadata.Partition) *metadata.PartitionChangeRecord {
	if !c.isCutOff(p.Leader) {
		return nil
	}
	isFit := func(id int32) bool { return !c.isCutOff(id) && c.isAble(id) }
	r := c.succession(p, func(id int32) bool {
		isCurrent := slices.Contains(p.ISR, id) && !c.cannotFollow(id, p.Leader)
		return isCurrent && isFit(id) && c.couldCommit(p, id, p.ISR)
	})
	// A leader without metadata loses a partition whose ISR can do without it.
	isSpare := c.lacksController(p.Leader) && len(p.ISR) > c.neededInSync(p)
	if r == nil && (isSpare || !c.couldCommit(p, p.Leader, p.Replicas)) {
		r = c.succession(p, func(id int32) bool { return isFit(id) && c.couldCommit(p, id, p.Replicas) })
	}
	return r
}

// couldCommit reports whether the replicas that could follow a leader meet min.insync.replicas.
func (c *Controller) couldCommit(p *metadata.Partition, leader int32, replicas []int32) bool {
	inSync := 1
	for _, id := range replicas {
		isLinked := !c.cannotFollow(id, leader) && !c.reports(leader, handover.Link{To: id})
		if id != leader && isLinked && c.mayLead(p, id, false) && c.isAble(id) {
			inSync++
		}
	}
	return inSync >= c.neededInSync(p)
}

func (c *Controller) neededInSync(p *metadata.Partition) int {
	return min(c.minISR(p.Topic), len(p.Replicas))
}

func (c *Controller) isAble(id int32) bool { return c.canTakeOver(id) && c.isHeard(id) }

// withoutStalledFollowers returns the change that drops the members of an ISR which cannot follow
// its leader, or nil. The leader would wait for the lag time, and for a write to an idle partition.
// They do not rejoin, because their fetches say that their links are stalled.
func (c *Controller) withoutStalledFollowers(
	p *metadata.Partition,
) *metadata.PartitionChangeRecord {
	isStalled := func(id int32) bool {
		// The report of a follower that is cut off may not arrive. The leader's then counts for it.
		isMute := c.isCutOff(id) && !c.isHeard(id) && c.reports(p.Leader, handover.Link{To: id})
		hasReported := (c.isCutOff(id) || c.isCutOff(p.Leader)) && c.cannotFollow(id, p.Leader)
		return id != p.Leader && (hasReported || isMute)
	}
	if !slices.ContainsFunc(p.ISR, isStalled) || !c.isAble(p.Leader) || c.lacksController(p.Leader) {
		return nil
	}
	b := c.changeOf(p)
	b.targetISR = slices.DeleteFunc(slices.Clone(p.ISR), isStalled)
	if len(b.targetISR) < c.neededInSync(p) {
		return nil
	}
	return b.build()
}

func (c *Controller) reports(id int32, link handover.Link) bool {
	s := c.sessions.byID[id]
	return s != nil &&
		slices.ContainsFunc(s.health.links, func(l stalledLink) bool { return l.Link == link })
}

func (c *Controller) lacksController(id int32) bool {
	return c.reports(id, handover.Link{To: c.cfg.NodeID, IsController: true})
}

// cannotFollow reports whether a broker's link to a leader is stalled, or that to the controller.
func (c *Controller) cannotFollow(id, leader int32) bool {
	return c.reports(id, handover.Link{To: leader}) || c.lacksController(id)
}

// mustBeFenced reports whether a broker's link to the controller is stalled, and no partition needs
// the broker. Its metadata may be stale and it cannot forward requests, so clients must avoid it.
//
// Counter-example: A and B of the ISR {A, B, C} get no metadata. If B counted, the fence of A would
// elect B, which never learns that it leads.
func (c *Controller) mustBeFenced(id int32) bool {
	if !c.lacksController(id) {
		return false
	}
	isNeeded := false
	c.img.Partitions(func(p *metadata.Partition) bool {
		if !p.HasReplica(id) {
			return true
		}
		others := slices.DeleteFunc(slices.Clone(p.ISR), c.lacksController)
		isNeeded = p.Leader == metadata.NoLeader || len(others) < c.neededInSync(p)
		return !isNeeded
	})
	return !isNeeded
}
