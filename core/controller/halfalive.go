package controller

import (
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/handover"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
)

// What demotion.go and cutoff.go share. Both take partitions from a broker that sends heartbeats.

const (
	// holdPauses is for how many pauses such a broker gets no partition back as preferred leader.
	holdPauses = 5
	// forgetAfter is the time after a pause from which the next one is short again.
	forgetAfter = 6 * time.Hour
)

// halfAlive is the state of one controller epoch. None of it is in the metadata log.
type halfAlive struct {
	holds map[int32]scheduler.Instant // by broker: see isHeld

	demotions     map[int32]demotion // by broker, until its disk is back; they outlast a session
	demoted       int32              // the last broker that was demoted, until demotedUntil
	demotedUntil  scheduler.Instant
	demotionPause backoff

	review linkReview
}

// demotion is the start of a demotion by this controller.
type demotion struct {
	epoch int64 // of the broker
	began scheduler.Instant
}

// health is what a session knows of a broker's ability to serve.
type health struct {
	disk      handover.DiskState
	operation string            // that waits
	heard     scheduler.Instant // the last heartbeat or metadata fetch; 0: none in this epoch
	isDemoted bool
	withheld  string        // why the controller has not acted, as last logged
	links     []stalledLink // of the last heartbeat
}

// backoff is a pause that doubles with each use.
type backoff struct {
	uses  int
	until scheduler.Instant
}

// begin starts a pause and returns its length.
func (b *backoff) begin(now scheduler.Instant) time.Duration {
	if now.Sub(b.until) > forgetAfter {
		b.uses = 0
	}
	pause := firstPause << min(b.uses, pauseDoublings)
	b.uses, b.until = b.uses+1, now.Add(pause)
	return pause
}

// after takes a mistake, and returns the length of the pause that it begins. A mistake during a
// pause only restarts that: the brokers of a rack prove alive one after the other.
func (b *backoff) after(now scheduler.Instant) time.Duration {
	if now < b.until {
		b.uses--
	}
	return b.begin(now)
}

// OnMetadataFetch notes that a broker's registered process fetches the metadata log.
func (c *Controller) OnMetadataFetch(id int32) {
	if s := c.sessions.byID[id]; s != nil {
		s.health.heard = c.env.Loop.Now()
	}
}

// canTakeOver reports whether a broker is responsive, this controller has had its heartbeat, and
// its disks work.
func (c *Controller) canTakeOver(id int32) bool {
	s := c.sessions.byID[id]
	return c.isResponsive(id) && s.metadataOffset >= 0 && s.health.disk == handover.Working
}

// hold keeps the automatic election of preferred leaders away from a broker. The fault may persist
// or return, and each return of the partitions would stop their writes again.
func (c *Controller) hold(id int32, pause time.Duration) {
	if c.halfAlive.holds == nil {
		c.halfAlive.holds = map[int32]scheduler.Instant{}
	}
	c.halfAlive.holds[id] = max(c.halfAlive.holds[id], c.env.Loop.Now().Add(holdPauses*pause))
}

// isHeld reports whether a partition with a leader should not return to its preferred one yet.
func (c *Controller) isHeld(p *metadata.Partition) bool {
	return p.Leader != metadata.NoLeader && c.env.Loop.Now() < c.halfAlive.holds[p.Replicas[0]]
}

// withholdHandOver logs why a broker keeps its partitions, unless that is the reason from last time.
func (c *Controller) withholdHandOver(s *session, trouble, why string) {
	if s.health.withheld != why {
		s.health.withheld = why
		c.emitAbout(event.HandOverWithheld, c.img.Broker(s.id), 0, trouble+", but "+why)
	}
}
