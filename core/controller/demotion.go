package controller

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/handover"
	"github.com/lockstep/lockstep/core/metadata"
)

// Demotion: a broker whose heartbeats report a hanging disk leaves its ISRs until they stop doing
// so. All brokers may share one storage system, so the rules of earlyfence.go apply here too.

// Demotions counts the brokers that this node has demoted.
func (c *Controller) Demotions() int64 { return c.demotions }

// noteDisk takes the report in a heartbeat.
func (c *Controller) noteDisk(b *metadata.Broker, s *session, req *kmsg.BrokerHeartbeatRequest) {
	h, now := &s.health, c.env.Loop.Now()
	if h.heard = now; !c.cfg.FastFailover.Enabled {
		return
	}
	wasHanging := h.disk == handover.Hanging
	if h.disk, h.operation = handover.Disk(req); h.disk == handover.Hanging {
		// A timeout or an earlier controller may have fenced it. The broker has to know all the same.
		h.isDemoted = h.isDemoted || b.Fenced
		return
	}
	if d, ok := c.halfAlive.demotions[b.ID]; ok && d.epoch == b.Epoch {
		c.endDemotion(b, now.Sub(d.began))
	}
	delete(c.halfAlive.demotions, b.ID)
	if wasHanging {
		h.isDemoted, h.withheld = false, ""
	}
}

// endDemotion runs when the disk is back. A demotion that was shorter than a session was a mistake:
// the cluster would have waited that long for a dead broker.
func (c *Controller) endDemotion(b *metadata.Broker, lasted time.Duration) {
	var pause time.Duration
	if lasted < c.cfg.SessionTimeout {
		pause = c.halfAlive.demotionPause.begin(c.env.Loop.Now())
	}
	c.hold(b.ID, max(pause, firstPause))
	c.emitAbout(event.DemotionEnded, b, int(pause/time.Second), "")
}

// staysFenced reports whether a fenced broker must wait for its disk. It need not if a partition
// has no other leader: only one of its disks, or one file, may hang.
func (c *Controller) staysFenced(b *metadata.Broker, s *session) bool {
	if !b.Fenced || s.health.disk != handover.Hanging {
		return false
	}
	isNeeded := false
	c.img.Partitions(func(p *metadata.Partition) bool {
		isNeeded = p.Leader == metadata.NoLeader && p.HasReplica(b.ID)
		return !isNeeded
	})
	return !isNeeded
}

// demote returns the records that take an active broker with a hanging disk out of its ISRs, and
// whether they fence it. Each heartbeat repeats that, because ISRs and topics may have been added.
func (c *Controller) demote(b *metadata.Broker, s *session) (_ []metadata.Record, fences bool) {
	h := &s.health
	if h.disk != handover.Hanging || !b.Active() {
		return nil, false
	}
	var records []metadata.Record
	kept, why := 0, c.whyNotDemoted(s)
	if why == "" {
		records, kept = c.demotionRecords(b)
	}
	if why == "" && len(records) == 0 && kept > 0 {
		why = "no other replica can take over"
	}
	if why != "" {
		if !h.isDemoted {
			c.withholdHandOver(s, "its disk hangs", why)
		}
		return nil, false
	}
	if !h.isDemoted {
		x, now := &c.halfAlive, c.env.Loop.Now()
		h.isDemoted = true
		if x.demotions == nil {
			x.demotions = map[int32]demotion{}
		}
		x.demotions[b.ID] = demotion{b.Epoch, now}
		x.demoted, x.demotedUntil = b.ID, s.expires
		c.beginAbsence(absence{b.ID, b.Epoch, s.expires, inherited})
		c.demotions++
		c.emitAbout(event.BrokerDemoted, b, kept, h.operation)
	}
	return records, kept == 0
}

// whyNotDemoted returns the reason to leave a broker in its ISRs, or "" if there is none.
func (c *Controller) whyNotDemoted(s *session) string {
	x, now := &c.halfAlive, c.env.Loop.Now()
	stalled, live := 0, 0
	c.sessions.each(func(other *session) {
		if live++; other.health.disk != handover.Working {
			stalled++
		}
	})
	switch {
	case stalled > 1 && 2*stalled > live:
		return "the disks of most brokers stall, so shared storage may be at fault"
	case s.health.isDemoted:
		return ""
	case now < x.demotionPause.until:
		return "a demoted broker's disk has recently come back within a session"
	case now < x.demotedUntil && x.demoted != s.id:
		return fmt.Sprintf("broker %d was demoted recently", x.demoted)
	}
	for _, a := range c.failover.absences {
		if a.id != s.id && c.isAway(a) {
			return fmt.Sprintf("broker %d was fenced recently and is not back", a.id)
		}
	}
	return ""
}

// demotionRecords take a broker out of every ISR that has another healthy member. They count the
// other ISRs, and the partitions that have no leader and might elect this broker. The broker is
// fenced only if there are none, as in earlyFenceRecords. staysFenced would undo the fence.
func (c *Controller) demotionRecords(b *metadata.Broker) (records []metadata.Record, kept int) {
	c.img.Partitions(func(p *metadata.Partition) bool {
		if !slices.Contains(p.ISR, b.ID) {
			if p.Leader == metadata.NoLeader && p.HasReplica(b.ID) {
				kept++
			}
			return true
		}
		if r := c.withoutMember(p, b.ID); r != nil {
			records = append(records, r)
		} else {
			kept++
		}
		return true
	})
	if kept > 0 {
		c.bumpLeaderEpochs(records)
		return records, kept
	}
	return append(records, &metadata.BrokerRegistrationChangeRecord{
		BrokerID: b.ID, BrokerEpoch: b.Epoch, Fenced: metadata.Fence,
	}), 0
}

// withoutMember returns the change that leaves a partition to a healthy leader, or nil.
func (c *Controller) withoutMember(p *metadata.Partition, id int32) *metadata.PartitionChangeRecord {
	if p.Leader == id {
		return c.succession(p, func(other int32) bool {
			return slices.Contains(p.ISR, other) && c.canTakeOver(other)
		})
	}
	if p.Leader == metadata.NoLeader || !c.canTakeOver(p.Leader) {
		return nil
	}
	b := c.changeOf(p)
	b.targetISR = without(p.ISR, id)
	return b.build()
}
