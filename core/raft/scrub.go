package raft

import (
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/scheduler"
)

// scrubber reads the latest snapshot and the log now and then. Open counts as the first pass.
type scrubber struct {
	n         *Node
	cfg       storage.ScrubConfig
	began     scheduler.Instant // the last pass
	timer     scheduler.Timer
	isRunning bool
}

// StartScrubbing sets the pace of the metadata log's scrubber. A pass under way keeps its own.
func (n *Node) StartScrubbing(cfg storage.ScrubConfig) {
	if s := &n.scrubber; s.cfg != cfg {
		s.cfg = cfg
		s.arm()
	}
}

func (s *scrubber) arm() {
	if s.timer != nil {
		s.timer.Stop()
	}
	if loop := s.n.env.Loop; !s.isRunning && s.cfg.BytesPerSecond > 0 {
		wait := max(s.cfg.Interval-loop.Now().Sub(s.began), 0)
		s.timer = loop.AfterFunc(wait, func() { s.n.step(s.pass) })
	}
}

func (s *scrubber) pass() {
	n := s.n
	if s.isRunning || s.cfg.BytesPerSecond <= 0 {
		return // the step has waited while the pace changed
	}
	s.isRunning, s.began = true, n.env.Loop.Now()
	if len(n.Log().CorruptRanges()) > 0 { // a truncation has got in the way of the repair
		n.onCorruptLog()
	}
	n.checkSnapshot()
	n.Log().Scrub(s.cfg.BytesPerSecond, n.snapshots.size, func() {
		s.isRunning = false
		s.arm()
	})
}
