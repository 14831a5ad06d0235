package controller

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
)

// The active controller's evidence that a broker's machine is frozen, cut off or without power.
//
// Every broker, also Apache Kafka's, fetches the metadata log at least twice a second. A broker
// whose fetches and heartbeats stay away for broker.silence.timeout.ms is silent, provided that the
// controller could have heard it. So the time starts again for all brokers whenever
//
//   - the controller's own timer is late: their requests may wait in its sockets;
//   - the metadata log does not commit: fetches wait for disks, and heartbeats for the commit;
//   - brokers of two racks are quiet at once: the network or a shared host may be at fault.
//
// The rules of earlyfence.go then apply as they do to a crash.

// looksPerSilence is how often the controller looks at the brokers within the silence timeout. A
// look that is late by that interval shows a stall of the controller.
const looksPerSilence = 8

// hearing is when the controller last heard a broker.
type hearing struct {
	isHeard  bool // by this controller; otherwise at is about when it became active
	at       scheduler.Instant
	withheld string // why the controller has not acted on the current silence, as last logged
	// isPredecessor: the node was the active controller, and at only allows it half of the timeout.
	isPredecessor bool
}

// silenceWatch is the state of one controller epoch.
type silenceWatch struct {
	timer scheduler.Timer // nil until the first broker is heard
	due   scheduler.Instant
	// doubtedAt is the last look at which the controller may have been unable to hear brokers.
	doubtedAt scheduler.Instant

	committed   int64             // at the last look
	committedAt scheduler.Instant // the last look at which the metadata log was not stuck

	// A stall that looks like silence says nothing about refused connections, so mistakes here do
	// not pause the reaction to crashes.
	pause backoff
}

// hear notes a sign of a broker's life.
func (c *Controller) hear(k *contact, at scheduler.Instant) {
	k.hearing = hearing{isHeard: true, at: at}
	c.watchSilence()
}

// awaitBrokers gives each broker the silence timeout to find a controller that has become active.
// Some may have failed together with the previous one.
func (c *Controller) awaitBrokers() {
	for _, k := range c.activeContacts() {
		k.hearing.at = c.env.Loop.Now()
		c.watchSilence()
	}
}

// watchSilence starts the looks of this controller epoch, unless they run.
func (c *Controller) watchSilence() {
	w, timeout, epoch := &c.failover.watch, c.cfg.FastFailover.Silence, c.epoch
	if timeout == 0 || w.timer != nil {
		return
	}
	now, interval := c.env.Loop.Now(), timeout/looksPerSilence
	w.due, w.committedAt = now.Add(interval), now
	w.timer = c.env.Loop.AfterFunc(interval, func() {
		if c.epoch == epoch {
			c.lookForSilence()
		}
	})
}

// OnPredecessorSilent tells a controller that has just become active when this node last heard the
// previous leader, which then let a fetch timeout pass. If that node is a broker too, it has half
// of the silence timeout to find this controller.
func (c *Controller) OnPredecessorSilent(id int32, heard scheduler.Instant) {
	if k := c.contactOf(id); k != nil && !k.hearing.isHeard {
		k.hearing.at = max(heard, c.env.Loop.Now().Add(-c.cfg.FastFailover.Silence/2))
		k.hearing.isPredecessor = true
	}
}

// lookForSilence fences the brokers that have been quiet for the timeout, if they are one failure.
func (c *Controller) lookForSilence() {
	w, timeout, now := &c.failover.watch, c.cfg.FastFailover.Silence, c.env.Loop.Now()
	wait := timeout / looksPerSilence
	quiet := slices.DeleteFunc(c.activeContacts(), func(k *contact) bool {
		return now.Sub(k.hearing.at) < timeout/2
	})
	doubt := c.whyDeaf(quiet)
	if doubt != "" {
		w.doubtedAt = now
	}
	for _, k := range quiet {
		left := timeout - now.Sub(max(k.hearing.at, w.doubtedAt))
		switch {
		case c.hasActedOn(k): // a broker stays active while it keeps a last in-sync replica
		case doubt != "" && now.Sub(k.hearing.at) >= timeout:
			c.withhold(k, doubt)
		case left > 0:
			wait = min(wait, left)
		default:
			c.onSilence(k)
		}
		if !c.Active() { // a failed write ends the epoch
			return
		}
	}
	w.due = now.Add(wait)
	w.timer.Reset(wait)
}

// whyDeaf returns why the controller may not hear healthy brokers, or "". Each look calls it once.
func (c *Controller) whyDeaf(quiet []*contact) string {
	w, timeout, now := &c.failover.watch, c.cfg.FastFailover.Silence, c.env.Loop.Now()
	if c.committed >= c.nextOffset || c.committed != w.committed {
		w.committed, w.committedAt = c.committed, now
	}
	isElsewhere := func(k *contact) bool { return !c.isOneFailure(k.id, quiet[0].id) }
	switch {
	case now.Sub(w.due) > timeout/looksPerSilence:
		return "this controller has just stalled itself"
	case slices.ContainsFunc(quiet, isElsewhere):
		return "several brokers are silent that do not share a rack, so the network may be at fault"
	case now.Sub(w.committedAt) > timeout/2:
		return "the metadata log does not commit"
	}
	return ""
}

// onSilence acts on complete evidence, unless a rule withholds that.
func (c *Controller) onSilence(k *contact) {
	now, why := c.env.Loop.Now(), c.whyNotEarly(k)
	switch {
	case !c.sessions.alive(k.id, k.epoch):
		return // the session's timer is due
	case now < c.failover.watch.pause.until:
		why = "a broker that was fenced for its silence has recently proved alive"
	}
	if why != "" {
		c.withhold(k, why)
		return
	}
	b := c.img.Broker(k.id)
	records, kept := c.earlyFenceRecords(b)
	c.beginAbsence(absence{b.ID, b.Epoch, c.sessions.byID[b.ID].expires, silent})
	c.failover.counts.Silent++
	c.emitSilent(event.BrokerFencedEarly, b, kept, c.describeSilence(k.hearing))
	c.writeInParts(records, func(error) {})
}

func (c *Controller) describeSilence(h hearing) string {
	if h.isPredecessor {
		return fmt.Sprintf("it went silent as the active controller, and has not reached its "+
			"successor within %s", c.cfg.FastFailover.Silence/2)
	}
	if !h.isHeard {
		return fmt.Sprintf("it has not reached this new controller within %s",
			c.cfg.FastFailover.Silence)
	}
	return fmt.Sprintf("its registered process has sent no metadata fetch and no heartbeat for %s",
		c.env.Loop.Now().Sub(h.at).Round(time.Millisecond))
}

func (c *Controller) withhold(k *contact, why string) {
	if why != k.hearing.withheld {
		k.hearing.withheld = why
		c.emitSilent(event.EarlyFenceWithheld, c.img.Broker(k.id), 0, why)
	}
}

// onSilenceEnded takes the first heartbeat of a broker that was fenced for its silence. The fence
// was a mistake only if the session timeout would not have fenced the broker too.
func (c *Controller) onSilenceEnded(a absence) {
	w, now := &c.failover.watch, c.env.Loop.Now()
	if now >= a.until {
		return
	}
	pause := w.pause.after(now)
	c.failover.counts.Mistaken++
	c.emitSilent(event.BrokerProvedAlive, c.img.Broker(a.id), int(pause/time.Second), "")
}

func (c *Controller) emitSilent(kind event.Kind, b *metadata.Broker, count int, note string) {
	e := c.eventAbout(kind, b, count, note)
	e.Reason = event.ReasonSilent
	c.env.Event.Emit(e)
}
