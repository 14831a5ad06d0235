package logmodel

import (
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/inspect"
)

// Reasons to look at a replica at the end of a turn.
const (
	dirtyHighWatermark = 1 << iota
	dirtyEpochs
	dirtyLeader
	dirtyProducers
	dirtyLogStart
	dirtyOpened // the log was opened; until the node shows it, all waits
)

func (c *Cluster) mark(r *Replica, why uint8) {
	if r.dirty == 0 {
		c.dirty = append(c.dirty, r)
	}
	r.dirty |= why
}

// AtEndOfTurn calls f once, when the current turn has ended.
func (c *Cluster) AtEndOfTurn(f func()) { c.later = append(c.later, f) }

// AfterTurn looks at what the events of a turn have changed. After most turns that is nothing.
func (c *Cluster) AfterTurn(now scheduler.Instant) {
	c.Now = now
	if len(c.dirty) == 0 && len(c.later) == 0 && c.imageFrom == nil {
		return
	}
	if c.imageFrom != nil {
		c.refreshImage()
	}
	for _, f := range c.later {
		f()
	}
	c.later = c.later[:0]
	again := c.dirty[:0]
	for _, r := range c.dirty {
		if c.visitDirty(r); r.dirty != 0 {
			again = append(again, r)
		}
	}
	c.dirty = again
}

func (c *Cluster) visitDirty(r *Replica) {
	why := r.dirty
	r.dirty = 0
	if !r.Node.up || c.Ignores(r.Partition) {
		return
	}
	if why&dirtyLeader != 0 {
		c.confirmLeader(r)
	}
	if why&dirtyHighWatermark != 0 {
		signal(c.On.HighWatermarkMoved, r)
		c.SampleStable(r)
	}
	if why &^= dirtyHighWatermark | dirtyLeader; why == 0 {
		return
	}
	if log := c.Open(r); log != nil {
		c.visitLog(r, log, why)
	} else if why&dirtyOpened != 0 {
		r.dirty = why
	}
}

func (c *Cluster) visitLog(r *Replica, log inspect.Replica, why uint8) {
	if why&dirtyOpened != 0 {
		call(c.On.Opening, r, log)
		r.onTieredOpened(log)
		r.startAt(log.LogStartOffset())
		r.Trusted = log.HighWatermark()
		call(c.On.Opened, r, log)
	}
	if why&dirtyLogStart != 0 {
		call(c.On.LogStartChanged, r, log)
	}
	if why&dirtyEpochs != 0 {
		call(c.On.EpochsChanged, r, log)
	}
	if why&dirtyProducers != 0 {
		call(c.On.ProducersChanged, r, log)
	}
}

// AtEnd shows every open log to the checkers. Nothing may be in flight.
func (c *Cluster) AtEnd(now scheduler.Instant) {
	c.AfterTurn(now)
	for _, p := range c.Partitions {
		for _, r := range p.Replicas {
			if !r.Node.up || c.Ignores(p) {
				continue
			}
			if log := c.Open(r); log != nil {
				call(c.On.Audit, r, log)
			}
		}
	}
}
