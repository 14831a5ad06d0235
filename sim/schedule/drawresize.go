package schedule

import "math/rand/v2"

// resize draws a change of a partition's replication factor. In its story a follower is down when
// the operator lowers the factor again.
func resize() *Beside {
	return &Beside{
		oneIn: 16,
		draw: func(r *rand.Rand, o *Options, f *Fault) {
			f.Target, f.Size = of(RoleLeader, drawPartition(r, o)), r.Int64N(WaysToReassign)
		},
		story: func(_ *rand.Rand, _ *Options, f *Fault) []Fault {
			follower := of(RoleFollower, ParsePlace(f.Target).Partition)
			return []Fault{{Kind: CleanRestart, At: f.At + f.For/2, For: f.For, Target: follower}}
		},
	}
}
