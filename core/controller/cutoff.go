package controller

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/core/internal/handover"
	"github.com/lockstep/lockstep/core/metadata"
)

// A leader resigns as cut off when none of its followers fetches. They may have failed instead, and
// then the leader is the only replica worth keeping. So the controller wants evidence of its own.

// seriesGap separates two series of resignations. A leader repeats its request much sooner.
const seriesGap = time.Second

// cutOffSuccession returns the election that replaces a leader which is cut off, or nil.
//
// Enough replicas for min.insync.replicas must have been heard after the leader first resigned. So
// the first request of a series always fails, and the leader repeats it.
func (c *Controller) cutOffSuccession(p *metadata.Partition) *metadata.PartitionChangeRecord {
	s, x, now := c.sessions.byID[p.Leader], &c.halfAlive, c.env.Loop.Now()
	if s == nil || !c.cfg.FastFailover.Enabled {
		return nil
	}
	h := &s.health
	if h.firstResigned == 0 || now.Sub(h.lastResigned) > seriesGap {
		h.firstResigned, h.withheld = now, ""
	}
	h.lastResigned = now
	const trouble = "no follower reaches it"
	if now < x.cutOffPause.until && x.cutOff != p.Leader {
		c.withholdHandOver(s, trouble, fmt.Sprintf("broker %d has recently resigned for the same "+
			"reason, so the followers may be at fault", x.cutOff))
		return nil
	}
	isFit := func(id int32) bool {
		return id != p.Leader && c.mayLead(p, id, false) && c.canTakeOver(id) &&
			(id == c.cfg.NodeID || c.sessions.byID[id].health.heard > h.firstResigned)
	}
	fit := 0
	for _, id := range p.Replicas {
		if isFit(id) {
			fit++
		}
	}
	var r *metadata.PartitionChangeRecord
	if fit >= min(c.minISR(p.Topic), len(p.Replicas)) {
		r = c.succession(p, isFit)
	}
	switch {
	case r == nil && now.Sub(h.firstResigned) > seriesGap*3/4:
		c.withholdHandOver(s, trouble, "too few of them are alive and have working disks")
	case r != nil && now >= x.cutOffPause.until:
		x.cutOff = p.Leader
		c.hold(p.Leader, x.cutOffPause.begin(now))
	}
	return r
}

// successionFor returns the election that a resignation for a reason leads to, or nil.
func (c *Controller) successionFor(
	p *metadata.Partition, why string,
) *metadata.PartitionChangeRecord {
	if why == handover.CutOff {
		return c.cutOffSuccession(p)
	}
	return c.succession(p, func(id int32) bool {
		return c.isResponsive(id) && c.sessions.byID[id].health.disk == handover.Working
	})
}
