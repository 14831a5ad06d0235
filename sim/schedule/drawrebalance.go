package schedule

import "math/rand/v2"

// The sizes of a Rebalance. Adding RebalanceKilled kills the command a few times.
const (
	RebalanceOnly int64 = iota
	RebalanceDecommission
	RebalanceRaise
	RebalanceKilled
)

// rebalance draws a run of `lockstepd rebalance` or `lockstepd decommission`. In its story a broker
// dies while replicas move, or one of its disks has failed before.
func rebalance() *Beside {
	return &Beside{
		oneIn: 16, most: 1,
		shape: func(r *rand.Rand, o *Options) { // a broker must be free for the replicas of another
			o.Cluster.Brokers, o.Cluster.Racks = max(o.Cluster.Brokers, 4), pick(r, 0, 2, 2, 3)
			if o.Cluster.Distances != nil { // they are between racks
				o.Cluster.Racks = max(o.Cluster.Racks, 2)
			}
			o.Cluster.LogDirs = max(o.Cluster.LogDirs, pick(r, 0, 2, 2))
			for i := range o.Topics {
				if t := &o.Topics[i]; t.MinISR == t.RF && r.IntN(3) > 0 {
					t.MinISR++ // it makes no difference until a replica is added
				}
			}
		},
		draw: func(r *rand.Rand, o *Options, f *Fault) {
			f.Target, f.At = of(RoleLeader, drawPartition(r, o)), f.At/2
			f.Size = pick(r, RebalanceOnly, RebalanceDecommission, RebalanceDecommission,
				RebalanceRaise) + RebalanceKilled*r.Int64N(2)
		},
		story: func(r *rand.Rand, o *Options, f *Fault) []Fault {
			broker := NodeName(int32(1 + r.IntN(o.Cluster.Brokers)))
			if o.Cluster.LogDirs > 1 && r.IntN(3) > 0 {
				at := f.At
				f.At += o.For / 4
				return []Fault{{Kind: FailingDisk, At: at, For: o.For * 6 / 10, Target: f.Target}}
			}
			return []Fault{{Kind: Kill, At: f.At + drawUpTo(r, f.For/4), For: o.For / 2, Target: broker}}
		},
	}
}
