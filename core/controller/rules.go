package controller

import (
	"slices"

	"github.com/lockstep/lockstep/core/rules"
)

// electByRule replaces the choice among the eligible replicas. Only the simulator's labs call it.
func (b *partitionChange) electByRule() int32 {
	replicas := make([]rules.Replica, len(b.target.replicas))
	for i, id := range b.target.replicas {
		replicas[i] = rules.Replica{
			ID: id, Alive: b.acceptable(id),
			InISR: slices.Contains(b.targetISR, id), InELR: slices.Contains(b.targetELR, id),
		}
	}
	return b.rule(replicas)
}
