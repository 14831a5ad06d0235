package schedule

import (
	"math/rand/v2"
	"time"
)

// The sizes of a CorruptSegment. CorruptTwoReplicas is added to one of the others.
const (
	CorruptAnyBit int64 = iota
	CorruptOffsetOrEpoch
	CorruptSector
	CorruptTwoReplicas
)

// corruptSegment draws corruption in the old records of a running broker. The brokers scrub, and
// validate what they serve: otherwise clients get corrupt bytes until a broker finds them.
func corruptSegment() *Beside {
	return &Beside{
		oneIn: 8,
		draw: func(r *rand.Rand, o *Options, f *Fault) {
			f.Target = of(pick(r, RoleLeader, RoleLeader, RoleFollower), drawPartition(r, o))
			f.At += 500 * time.Millisecond
			f.Size = r.Int64N(CorruptTwoReplicas) + pick(r, 0, 0, CorruptTwoReplicas)
			if f.Size%CorruptTwoReplicas != CorruptSector { // a sector fails the connection
				o.verifyFetches()
			}
		},
		story: newReplicaMeetsCorruption,
		shape: func(r *rand.Rand, o *Options) {
			o.useScrubber(pick(r, 2000, 5000, 10000))
			if r.IntN(2) == 0 {
				o.Cluster.CleanerBackoff = time.Hour // so that compacted logs can be struck too
			}
		},
	}
}

// newReplicaMeetsCorruption has a new replica copy the log, or a restarted broker read it, soon
// after the corruption.
func newReplicaMeetsCorruption(r *rand.Rand, _ *Options, f *Fault) []Fault {
	next := Fault{Kind: pick(r, Reassign, Reassign, Kill, CleanRestart), Target: f.Target}
	next.At, next.For = f.At+drawUpTo(r, 100*time.Millisecond), 500*time.Millisecond
	if next.Kind == Reassign {
		next.Size = r.Int64N(WaysToReassign)
	}
	return []Fault{next}
}
