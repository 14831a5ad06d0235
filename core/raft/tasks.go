package raft

import "github.com/lockstep/lockstep/internal/base/periodic"

func (n *Node) declareTasks() {
	s := &n.scrubber
	periodic.Declare(n.env.Loop, "metadata log scrubber", &s.timer, func() bool {
		// The step of a timer that has fired waits while the node is busy.
		return s.cfg.BytesPerSecond > 0 && !s.isRunning && !n.busy && !n.gone
	})
	periodic.Declare(n.env.Loop, "update of its voter record", &n.joiner.timer, func() bool {
		return n.started && n.history.version() >= 1 && n.cfg.CanBecomeVoter && !n.busy && !n.gone
	})
}
