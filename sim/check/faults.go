package check

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/harm"
)

// Faults tell the model what they do to nodes and disks.

// Crashed says that a node's process dies now.
func (s *State) Crashed(node int32, powerLoss bool, now scheduler.Instant) {
	s.model.Crashed(node, powerLoss, now)
}

// Restarted says that a node's process starts again, on the disk that the crash left.
func (s *State) Restarted(node int32, now scheduler.Instant) { s.model.Restarted(node, now) }

// Wiped says that a node that is down lost its whole disk.
func (s *State) Wiped(node int32, now scheduler.Instant) { s.model.Wiped(node, now) }

// Replaced says that a node that is down has an empty disk in place of the one with some of its
// logs.
func (s *State) Replaced(node int32, had func(p event.Partition) bool, now scheduler.Instant) {
	s.model.Replaced(node, had, now)
}

// Damaged says that records on the disk of a node that is down were spoiled: of its log nothing
// need be left from offset on.
func (s *State) Damaged(node int32, p event.Partition, offset int64, now scheduler.Instant) {
	s.model.Now = now
	s.model.Harms.Begin(harm.CutAt(node, p, offset))
}

// Restored says that the metadata log of a node that is down is as it was before Damaged; or that
// it stays as the node has made it.
func (s *State) Restored(node int32, asItWas bool, now scheduler.Instant) {
	s.model.Restored(node, asItWas, now)
}

// Unmounted says that a node that is down starts next without the volume that has some of its logs.
func (s *State) Unmounted(node int32, has func(p event.Partition) bool, now scheduler.Instant) {
	s.model.Unmounted(node, has, now)
}

// Mounted says that the volume is back before the node's next start.
func (s *State) Mounted(
	node int32, elsewhere func(p event.Partition) bool, now scheduler.Instant,
) {
	s.model.Mounted(node, elsewhere, now)
}

// Swapped says that a node has the disk of another one from now on, or its own again.
func (s *State) Swapped(node int32, isOthers bool) { s.model.Swapped(node, isOthers) }

// SetVoters says that all nodes are down, and start next with these static voters.
func (s *State) SetVoters(ids []int32) { s.model.SetVoters(ids) }
