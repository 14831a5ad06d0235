package controller

import (
	"slices"

	"github.com/lockstep/lockstep/core/internal/handover"
	"github.com/lockstep/lockstep/core/metadata"
)

// A broker that is cut off leads no partition that another replica can lead. Transaction markers,
// verifications and share states pass only between leaders, so none needs a stalled link then. The
// broker stays a follower wherever its links work.

// avoidCutOff writes the changes that keep the cluster's work off the stalled links.
func (c *Controller) avoidCutOff() {
	cutOff := c.halfAlive.review.cutOff
	if len(cutOff) == 0 {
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

// cutOffSuccession returns the election that replaces a leader which is cut off, or nil.
//
// A follower that reaches the leader has all but its last records. Any other one lacks the acks=1
// records of the whole stall, so it is elected only if the leader cannot commit.
func (c *Controller) cutOffSuccession(p *metadata.Partition) *metadata.PartitionChangeRecord {
	if !c.isCutOff(p.Leader) {
		return nil
	}
	isFit := func(id int32) bool { return !c.isCutOff(id) && c.isAble(id) && c.couldCommit(p, id) }
	r := c.succession(p, func(id int32) bool {
		return slices.Contains(p.ISR, id) && !c.cannotFollow(id, p.Leader) && isFit(id)
	})
	if r == nil && !c.couldCommit(p, p.Leader) {
		r = c.succession(p, isFit)
	}
	return r
}

// couldCommit reports whether enough replicas for min.insync.replicas could follow a leader.
func (c *Controller) couldCommit(p *metadata.Partition, leader int32) bool {
	inSync := 1
	for _, id := range p.Replicas {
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
func (c *Controller) withoutStalledFollowers(p *metadata.Partition) *metadata.PartitionChangeRecord {
	isStalled := func(id int32) bool {
		return id != p.Leader && (c.isCutOff(id) || c.isCutOff(p.Leader)) && c.cannotFollow(id, p.Leader)
	}
	if !slices.ContainsFunc(p.ISR, isStalled) || !c.isAble(p.Leader) {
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
func (c *Controller) mustBeFenced(id int32) bool {
	if !c.lacksController(id) {
		return false
	}
	isNeeded := false
	c.img.Partitions(func(p *metadata.Partition) bool {
		isNeeded = p.HasReplica(id) && len(without(p.ISR, id)) < c.neededInSync(p) ||
			p.HasReplica(id) && p.Leader == metadata.NoLeader
		return !isNeeded
	})
	return !isNeeded
}
