package raft

import "github.com/lockstep/lockstep/internal/base/periodic"

func (n *Node) declareTasks() {
	s := &n.scrubber
	periodic.Declare(n.env.Loop, "metadata log scrubber", &s.timer, func() bool {
		// The step of a timer that has fired waits while the node is busy.
		return s.cfg.BytesPerSecond > 0 && !s.isRunning && !n.busy && !n.gone
	})
}
