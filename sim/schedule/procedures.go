package schedule

import (
	"math/rand/v2"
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
		most: 2,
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
