package check

import (
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
)

// A volume that is missing at start and comes back later takes nothing away for good: no loss is excused by it. What a node has written
// to the empty mount point meanwhile is gone with it, as with a disk.

// Unmounted says that a node that is down starts next without the volume that has some of its logs.
func (s *State) Unmounted(node int32, has func(p event.Partition) bool, now scheduler.Instant) {
	s.now = now
	n := s.node(node)
	for _, r := range n.replicas {
		if r == nil || !has(r.part.id) || r.away != nil {
			continue
		}
		s.remove(r, 0, unmounted, "")
		away := *r
		*r = *newReplica(n, r.part)
		r.hadEnd, r.hadEpoch, r.dirty, r.away = away.hadEnd, away.hadEpoch, away.dirty, &away
		if r.part == s.metadata {
			n.votersAway, n.voters = n.voters, voters{}
		}
	}
}

// keep remembers a log as it is, for the time that its files are back.
func (s *State) keep(r *replica) {
	away := *r
	away.slots, away.lastOf, away.txns = slices.Clone(r.slots), slices.Clone(r.lastOf), slices.Clone(r.txns)
	r.away, r.node.votersAway = &away, voters{slices.Clone(r.node.voters.sets), r.node.voters.committedIn}
}

// Restored says that the metadata log of a node that is down is as it was before Damaged; or that it stays as the node has made it.
func (s *State) Restored(node int32, asItWas bool, now scheduler.Instant) {
	s.now = now
	r := s.find(node, s.metadata)
	switch {
	case r == nil || r.away == nil:
	case asItWas:
		r.comeBack()
	default:
		r.away = nil
	}
}

// comeBack makes the log what it was when its files went away.
func (r *replica) comeBack() {
	last := *r // it may have been counted on until it died
	*r = *r.away
	r.dirty, r.away, r.agreed = last.dirty, nil, 0
	r.hadEnd, r.hadEpoch = last.hadEnd, last.hadEpoch
	if r.part.id == event.MetadataPartition {
		r.node.voters, r.node.votedAway = r.node.votersAway, true
	}
}

// Swapped says that a node has the disk of another one from now on, or its own again.
func (s *State) Swapped(node int32, isOthers bool) { s.node(node).hasOthersDisk = isOthers }

// Mounted says that the volume is back before the node's next start. The logs that it has are again what they were; of those that are
// elsewhere by now, too, the node has to find out which is the right one.
func (s *State) Mounted(node int32, elsewhere func(p event.Partition) bool, now scheduler.Instant) {
	s.now = now
	n := s.node(node)
	for _, r := range n.replicas {
		switch {
		case r == nil || elsewhere(r.part.id):
			continue
		case r.away == nil: // it was made on the mount point, which nobody can see any more
			s.remove(r, 0, wiped, "")
			r.clear(0)
			r.required = 0
			continue
		}
		s.remove(r, 0, wiped, "")
		r.comeBack()
	}
}

// isAway reports whether a voter has synced the log up to an offset on a volume that it does not have at the moment.
func (r *replica) isAway(offset int64) bool { return r.away != nil && r.away.required >= offset }

// Replaced says that a node that is down has an empty disk in place of the one with some of its logs.
func (s *State) Replaced(node int32, had func(p event.Partition) bool, now scheduler.Instant) {
	s.now = now
	n := s.node(node)
	for _, r := range n.replicas {
		if r != nil && had(r.part.id) {
			s.remove(r, 0, wiped, "")
			r.clear(0)
			r.required = 0
		}
	}
	if had(event.MetadataPartition) {
		n.vote, n.voters, n.replaced = vote{epoch: -1, candidate: -1}, voters{}, now
	}
}
