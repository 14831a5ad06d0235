package controller

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/handover"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
)

// Brokers report the links on which their requests make no progress; see package links. Neither end
// of a link can tell which of them is at fault. The controller looks for one node or one rack that
// has an end of every stalled link, and calls it cut off. cutoff.go has the consequences.
//
// If there is none, the controller changes nothing: a move of leaderships might only move the harm.

// stalledLink is the report of a broker.
type stalledLink struct {
	from int32
	handover.Link
	since scheduler.Instant // the first heartbeat that had it
}

func (l stalledLink) has(id int32) bool { return l.from == id || l.To == id }

// brokers returns the ends of the link that may be cut off, with the reporter first. The
// controller's end does not count.
func (l stalledLink) brokers() []int32 {
	if l.IsController {
		return []int32{l.from}
	}
	return []int32{l.from, l.To}
}

// linkReview is the state of one controller epoch.
type linkReview struct {
	isArmed bool
	links   []stalledLink // at the last review
	cutOff  []int32       // brokers of one rack
	scanned scan

	// evidence led to the last decisions. Until the pause ends, another decision must explain that
	// too. Otherwise an overload could pass the leaderships from broker to broker.
	evidence []stalledLink
	pause    backoff
}

// hasRecovered reports whether none of a broker's links was stalled at the last review.
func (x *linkReview) hasRecovered(id int32) bool {
	return !slices.ContainsFunc(x.links, func(l stalledLink) bool {
		return slices.Contains(l.brokers(), id)
	})
}

// settleTime is for how long a link is reported before the controller acts. Meanwhile the other
// links of the same failure are reported, and a link that has just healed recovers.
func (c *Controller) settleTime() time.Duration {
	return handover.Patience(c.cfg.FastFailover.ReplicaLag) * 3 / 2
}

// noteLinks takes the report in a heartbeat.
func (c *Controller) noteLinks(s *session, req *kmsg.BrokerHeartbeatRequest) {
	if !c.cfg.FastFailover.Enabled {
		return
	}
	known := s.health.links
	s.health.links = nil
	for _, link := range handover.StalledLinks(req) {
		l := stalledLink{s.id, link, c.env.Loop.Now()}
		if at := slices.IndexFunc(known, func(k stalledLink) bool { return k.Link == link }); at >= 0 {
			l = known[at]
		}
		if link.To != s.id && (!link.IsController || link.To == c.cfg.NodeID) {
			s.health.links = append(s.health.links, l)
			c.reviewLinksSoon()
		}
	}
}

func (c *Controller) reviewLinksSoon() {
	x, epoch := &c.halfAlive.review, c.epoch
	if x.isArmed {
		return
	}
	x.isArmed = true
	c.env.Loop.AfterFunc(c.settleTime()/6, func() {
		if c.epoch == epoch {
			x.isArmed = false
			c.reviewLinks()
		}
	})
}

// reviewLinks repeats while links are stalled, because ISRs, leaders and topics change.
func (c *Controller) reviewLinks() {
	x := &c.halfAlive.review
	x.links = c.stalledLinks()
	x.cutOff = slices.DeleteFunc(x.cutOff, x.hasRecovered)
	if len(x.links) == 0 {
		return
	}
	c.reviewLinksSoon()
	if at := slices.IndexFunc(x.links, c.needsDecision); at >= 0 {
		if c.resignIfCutOff() {
			return
		}
		c.decideCutOff(x.links[at])
	}
	for _, id := range x.cutOff {
		c.hold(id, firstPause<<min(x.pause.uses-1, pauseDoublings))
	}
	c.avoidCutOff()
}

// stalledLinks returns the reports that matter: those between nodes that serve. A broker that is
// fenced still counts with its link to the controller, unless it is only loading the metadata.
func (c *Controller) stalledLinks() (all []stalledLink) {
	c.img.Brokers(func(b *metadata.Broker) bool {
		s := c.sessions.byID[b.ID]
		if s == nil || s.epoch != b.Epoch {
			return true
		}
		for _, l := range s.health.links {
			to := c.img.Broker(l.To)
			isBetweenActive := b.Active() && (l.IsController || to != nil && to.Active())
			hasServed := b.Fenced && s.metadataOffset >= b.Epoch
			if isBetweenActive || l.IsController && hasServed {
				all = append(all, l)
			}
		}
		return true
	})
	return all
}

func (c *Controller) isCutOff(id int32) bool {
	return slices.Contains(c.halfAlive.review.cutOff, id)
}

// needsDecision reports whether a link has settled, and no broker that is cut off explains it. Both
// ends must be heard: the silence of a broker has rules of its own.
func (c *Controller) needsDecision(l stalledLink) bool {
	isExplained := slices.ContainsFunc(l.brokers(), c.isCutOff)
	return !isExplained && c.env.Loop.Now().Sub(l.since) >= c.settleTime() &&
		c.isHeard(l.from) && c.isHeard(l.To)
}

// isHeard reports whether a node is this one, or has just sent a heartbeat or a metadata fetch.
func (c *Controller) isHeard(id int32) bool {
	const idleFetch = 500 * time.Millisecond
	s := c.sessions.byID[id]
	return id == c.cfg.NodeID ||
		s != nil && c.env.Loop.Now().Sub(s.health.heard) <= idleFetch+c.settleTime()
}

// resignIfCutOff leaves the cluster to another voter if brokers of two racks cannot use this
// controller, and reports whether it did. All controllers may be too slow, so it pauses afterwards.
func (c *Controller) resignIfCutOff() bool {
	links := slices.DeleteFunc(slices.Clone(c.halfAlive.review.links), func(l stalledLink) bool {
		return !l.IsController
	})
	isElsewhere := func(l stalledLink) bool { return !c.isOneFailure(l.from, links[0].from) }
	now, hasOthers := c.env.Loop.Now(), c.cfg.HasOtherVoters != nil && c.cfg.HasOtherVoters()
	if !slices.ContainsFunc(links, isElsewhere) || now < c.resignPause.until || !hasOthers {
		return false
	}
	c.resignPause.begin(now)
	e := cutOffEvent(c.cfg.NodeID, links, "it resigns as the active controller")
	e.Len = 1
	c.env.Event.Emit(e)
	c.quorum.Resign(c.epoch)
	return true
}

// decideCutOff looks for the cause of the stalled links, one of which is given.
func (c *Controller) decideCutOff(one stalledLink) {
	x, now := &c.halfAlive.review, c.env.Loop.Now()
	if now >= x.pause.until {
		x.evidence = nil
	}
	evidence := slices.Clone(x.links)
	for _, old := range x.evidence {
		isSame := func(l stalledLink) bool { return l.from == old.from && l.Link == old.Link }
		if !slices.ContainsFunc(x.links, isSame) {
			evidence = append(evidence, old)
		}
	}
	cause := c.causeOf(evidence, one)
	if cause == nil {
		c.withholdHandOver(c.sessions.byID[one.from], fmt.Sprintf("its link to node %d is stalled",
			one.To), "no single node or rack explains all recent stalled links")
		return
	}
	cause = slices.DeleteFunc(cause, x.hasRecovered) // only the earlier evidence names those
	for _, id := range cause {
		if !c.isCutOff(id) {
			c.env.Event.Emit(cutOffEvent(id, x.links, "its partitions move where they can"))
		}
	}
	x.cutOff, x.evidence = cause, evidence
	x.pause.after(now)
}

// causeOf returns the fewest brokers of one rack that explain some links, or nil. A single link has
// two explanations. The reporter comes first, which has more likely failed if only it complains.
func (c *Controller) causeOf(links []stalledLink, one stalledLink) []int32 {
	suspects := one.brokers()
	for _, id := range suspects {
		if cause := explain(links, func(end int32) bool { return end == id }); cause != nil {
			return cause
		}
	}
	for _, id := range suspects {
		isInRack := func(end int32) bool { return c.isOneFailure(end, id) }
		if cause := explain(links, isInRack); cause != nil {
			return cause
		}
	}
	return nil
}

// explain returns the suspected brokers at the ends of the links, or nil if a link has none.
func explain(links []stalledLink, isSuspected func(id int32) bool) (cause []int32) {
	for _, l := range links {
		ends := l.brokers()
		at := slices.IndexFunc(ends, isSuspected)
		if at < 0 {
			return nil
		}
		cause = append(cause, ends[at])
	}
	slices.Sort(cause)
	return slices.Compact(cause)
}

func cutOffEvent(id int32, links []stalledLink, consequence string) *event.Event {
	const mostNamed = 8
	var names []string
	for _, l := range links {
		to := fmt.Sprint(l.To)
		if l.IsController {
			to = "the controller"
		}
		if l.has(id) && len(names) < mostNamed {
			names = append(names, fmt.Sprintf("from %d to %s", l.from, to))
		}
	}
	return &event.Event{
		Kind: event.NodeCutOff, Peer: id, Epoch: -1, Offset: -1,
		Note: fmt.Sprintf("the links %s are stalled, in either direction; %s",
			strings.Join(names, ", "), consequence),
	}
}
