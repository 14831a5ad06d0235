package schedule

import (
	"math/rand/v2"

	"github.com/lockstep/lockstep/core/event"
)

// resize draws a change of a partition's replication factor. In its story a follower is down when
// the operator lowers the factor again.
func resize() *Beside {
	return &Beside{
		oneIn: 16,
		shape: func(_ *rand.Rand, o *Options) { // one broker must be free for the new replica
			t := &o.Topics[0]
			t.RF = min(t.RF, max(o.Cluster.Brokers-1, 1))
			t.MinISR = min(t.MinISR, t.RF)
		},
		draw: func(r *rand.Rand, o *Options, f *Fault) {
			t := &o.Topics[0]
			p := event.Partition{Topic: t.Name, Index: int32(r.IntN(t.Partitions))}
			f.Target, f.Size = of(RoleLeader, p), r.Int64N(WaysToReassign)
		},
		story: func(_ *rand.Rand, _ *Options, f *Fault) []Fault {
			follower := of(RoleFollower, ParsePlace(f.Target).Partition)
			return []Fault{{Kind: CleanRestart, At: f.At + f.For/2, For: f.For, Target: follower}}
		},
	}
}
