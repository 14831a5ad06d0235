package run

import (
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/internal/checkers/rest"
)

// NewLoop gives a new process a loop that collects its periodic tasks. The cluster calls it.
func (r *run) NewLoop(n *virtual.Node) scheduler.Loop {
	if r.loops == nil {
		r.loops = map[int32]*rest.Loop{}
	}
	r.loops[n.ID()] = &rest.Loop{Node: n}
	return r.loops[n.ID()]
}

func (j *monitor) checkTasks(c *Check) {
	c.AtEnd(func() {
		for _, n := range j.run.cluster.Present() {
			if n.IsServing() {
				j.run.loops[n.ID].Check(j.ledger)
			}
		}
	})
}
