package core

import (
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/internal/clock"
)

// checkClock replaces the loop of e with one whose wall time is compared with the other nodes'.
func (b *Broker) checkClock(e *env.Env) {
	if skew := b.cfg.MaxClockSkew(); skew > 0 {
		b.clock = clock.New(e.Loop, e.Event, b.cfg.NodeID, skew, (*clockCluster)(b))
		e.Loop, e.IsClockConfirmed = b.clock, b.clock.IsConfirmed
	}
}

// forRetention returns e with the time by which logs and the remote tier delete records.
func (b *Broker) forRetention(e env.Env) *env.Env {
	if b.clock != nil {
		e.Loop = b.clock.ForRetention()
	}
	return &e
}

// WallTime returns the time that the node uses while its machine's clock shows machineMs, and
// whether it acts on that time yet.
func (b *Broker) WallTime(machineMs int64) (ms int64, isConfirmed bool) {
	if b.clock == nil {
		return machineMs, true
	}
	return b.clock.Correct(machineMs), b.clock.IsConfirmed()
}

// RetentionTime returns the time that the logs use while WallTime returns ms.
func (b *Broker) RetentionTime(ms int64) int64 {
	if b.clock == nil {
		return ms
	}
	return b.clock.Cap(ms)
}

// clockCluster implements clock.Cluster.
type clockCluster Broker

func (b *clockCluster) Leads() (leads, isCaughtUp bool) {
	if b.quorum == nil {
		return false, false
	}
	leader, _ := b.quorum.LeaderAndEpoch()
	return leader == b.cfg.NodeID, b.quorum.IsCaughtUp()
}

func (b *clockCluster) Nodes() int {
	img := b.loader.Image()
	count := img.NumBrokers()
	for _, v := range b.quorum.Voters() {
		if img.Broker(v.ID) == nil {
			count++
		}
	}
	return count
}

func (b *clockCluster) OnConfirmed() {
	if b.lifecycle != nil && !b.lifecycle.stopped {
		b.lifecycle.again(0) // it registers now
	}
}
