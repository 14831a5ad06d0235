package schedule

import (
	"math/rand/v2"
	"slices"
	"time"
)

// The size of an OutageAndDisk is the sum of how the nodes die and when the replaced node returns.
const (
	OutageKills int64 = iota
	OutageCutsPower
	OutageLosesUnsynced
	OutageWays // the number of ways to die

	ReplacedReturnsFirst = OutageWays
	ReplacedReturnsLast  = 2 * OutageWays
)

// outageAndDisk draws an outage of all nodes in which one node loses its disks. That node is most
// often the last leader of a partition, which Kafka's rule elects again although it is empty.
func outageAndDisk() *Beside {
	return &Beside{
		oneIn: 12, most: 2, story: deposeBeforeOutage,
		draw: func(r *rand.Rand, o *Options, f *Fault) {
			leader := of(RoleLeader, drawPartition(r, o))
			f.Target = pick(r, leader, leader, drawHost(r, o))
			f.At += 500 * time.Millisecond // some records are committed by then
			f.Size = r.Int64N(OutageWays) + pick(r, 0, ReplacedReturnsFirst, ReplacedReturnsLast)
		},
		shape: func(r *rand.Rand, o *Options) {
			if r.IntN(2) > 0 {
				return
			}
			for i := range o.Topics {
				o.Topics[i].FlushMessages = 1
			}
		},
	}
}

// replacedDisk draws the replacement of one disk, of a voter as often as of any other node.
func replacedDisk() *Beside {
	return &Beside{
		oneIn: 24, most: 2,
		draw: func(r *rand.Rand, o *Options, f *Fault) {
			f.Target, f.Size = drawHost(r, o), r.Int64N(int64(max(o.Cluster.LogDirs, 1)))
		},
	}
}

// The sizes of a ReplacedMajority.
const (
	SurvivorRuns int64 = iota
	SurvivorIsDown
	FormattedAsNewCluster
)

// replacedMajority draws the replacement of two of three static voters' disks.
func replacedMajority() *Beside {
	return &Beside{
		oneIn: 24, most: 1,
		draw: func(r *rand.Rand, o *Options, f *Fault) {
			f.Target = pick(r, RoleController, RoleVoter, RoleLastVoter)
			f.Size = pick(r, SurvivorRuns, SurvivorIsDown, FormattedAsNewCluster)
			f.For = max(f.For, 2*o.Cluster.quorumTimeout()) // the empty voters have time for an election
		},
		story: survivorLags,
		shape: func(_ *rand.Rand, o *Options) { o.Cluster.needThreeVoters() },
	}
}

// survivorLags has the voter that keeps its disk miss the last changes of the metadata. Either a
// broker's disk holds those, or they are lost.
func survivorLags(r *rand.Rand, o *Options, f *Fault) []Fault {
	const lag = time.Second
	f.At += lag
	f.Target = NodeName(pick(r, VoterIDs(&o.Cluster)...))
	change := Fault{Kind: pick(r, AddPartitions, AlterConfig, ElectLeader), At: f.At - lag*3/4, For: lag}
	change.Target, change.Size = of(RoleLeader, drawPartition(r, o)), 1+r.Int64N(2)
	away := Fault{Kind: pick(r, Kill, IsolateNodes), At: f.At - lag, For: lag + time.Millisecond, Target: f.Target}
	return []Fault{away, change}
}

// The bits in the size of a LostMajority. The first is also one of a NewAddresses.
const (
	RecoverIsInterrupted int64 = 1 << iota
	AllVotersLost
)

// lostMajority draws a loss that needs `lockstepd recover`. The voters are dynamic in at least half
// of the seeds.
func lostMajority() *Beside {
	return &Beside{
		oneIn: 20, most: 2,
		draw: func(r *rand.Rand, _ *Options, f *Fault) {
			f.Target = pick(r, RoleController, RoleVoter, RoleLastVoter)
			f.Size = pick(r, 0, RecoverIsInterrupted) + pick(r, 0, 0, 0, AllVotersLost)
		},
		story: survivorLags,
		shape: func(r *rand.Rand, o *Options) {
			o.Cluster.needThreeVoters()
			o.Cluster.mayBeDynamic(r)
		},
	}
}

// needlessRecover draws a `lockstepd recover` after the other faults, when the quorum is healthy.
func needlessRecover() *Beside {
	return &Beside{
		oneIn: 64, tail: 5 * time.Second,
		draw: func(r *rand.Rand, _ *Options, f *Fault) {
			f.Target = pick(r, RoleVoter, RoleLastVoter)
			f.At, f.For = f.At+3*time.Second, time.Second
		},
		shape: func(_ *rand.Rand, o *Options) { o.Cluster.needThreeVoters() },
	}
}

// newAddresses draws a move of all controllers. The voters are dynamic in at least half of the seeds.
func newAddresses() *Beside {
	return &Beside{
		oneIn: 40, most: 1,
		draw: func(r *rand.Rand, o *Options, f *Fault) {
			f.Target, f.Size = NodeName(pick(r, VoterIDs(&o.Cluster)...)), pick(r, 0, RecoverIsInterrupted)
		},
		shape: func(r *rand.Rand, o *Options) { o.Cluster.mayBeDynamic(r) },
	}
}

// GrowsByContainers is the size of a GrowQuorum whose new machines are not formatted. They start
// as containers do, and know only the cluster's id.
const GrowsByContainers int64 = 1

// growQuorum draws the growth from one static voter to three. In half of the seeds no topic has a
// second replica, so that a cluster of three combined nodes begins as a single node.
func growQuorum() *Beside {
	return &Beside{
		oneIn: 24, most: 1,
		draw: func(r *rand.Rand, o *Options, f *Fault) {
			f.Target, f.Size = NodeName(VoterIDs(&o.Cluster)[0]), r.Int64N(2)
			f.For = max(f.For, 2*o.Cluster.quorumTimeout()) // the new voters have time for an election
		},
		shape: func(r *rand.Rand, o *Options) {
			o.Cluster.needThreeVoters()
			if r.IntN(2) > 0 {
				return
			}
			for _, t := range o.TopicPointers() {
				t.RF, t.MinISR = 1, 1
			}
		},
	}
}

// BeginsWithOneVoter reports whether the cluster has only its first voter until a GrowQuorum.
func (s *Schedule) BeginsWithOneVoter() bool {
	c := &s.Options.Cluster
	return c.Controllers == 0 && c.Voters > 1 && !c.IsRebuilt() && !s.Options.Live.On() &&
		slices.ContainsFunc(s.Faults, func(f Fault) bool { return f.Kind == GrowQuorum })
}

// needThreeVoters adds voters and brokers to a cluster that has fewer than three.
func (c *ClusterOptions) needThreeVoters() {
	c.Voters = max(c.Voters, 3)
	if c.Controllers > 0 {
		c.Controllers = max(c.Controllers, c.Voters)
	}
	if c.Combined {
		c.Brokers = max(c.Brokers, c.Voters)
	}
}

// mayBeDynamic makes static voters dynamic half of the time.
func (c *ClusterOptions) mayBeDynamic(r *rand.Rand) {
	if r.IntN(2) == 0 && c.Controllers == 0 {
		c.Controllers = c.Voters
	}
}

// IsProcedure reports whether the fault is a procedure of disaster recovery.
func (k Kind) IsProcedure() bool { return OutageAndDisk <= k && k <= GrowQuorum }
