package schedule

import (
	"math/rand/v2"
	"time"

	"github.com/lockstep/lockstep/core/config"
)

// KeepForEver is the line of the brokers' file with which topics keep their records by default.
// The nodes of a restored cluster do not have it.
const KeepForEver = "log.retention.hours=-1"

// restore: an operator runs `lockstepd backup` while clients and other faults go on. After the run
// the operator runs `lockstepd restore` on new nodes, and starts them a year later.
func restore() *Beside {
	return &Beside{
		oneIn: 10, most: 2,
		draw: func(r *rand.Rand, o *Options, f *Fault) {
			f.Target, f.Size = of(RoleLeader, drawPartition(r, o)), pick[int64](r, 0, 2, 10, 40, 100)
		},
		story: truncatedDuringBackup,
		shape: func(r *rand.Rand, o *Options) {
			o.Properties = append(o.Properties, KeepForEver)
			if r.IntN(2) == 0 {
				o.addBusyTransactions(r)
			}
		},
	}
}

// addBusyTransactions adds producers that commit faster than a distant backup gets responses.
func (o *Options) addBusyTransactions(r *rand.Rand) {
	if !o.HasTransactions() {
		o.Transactions = TransactionOptions{Log: drawOffsets(r, o.Cluster.Brokers), Version: pick(r, 1, 2)}
		o.Transactions.Log.Name = config.TransactionState
		o.Consumers[0].Committed = true
	}
	x := PlainTxn()
	x.IDs, x.Interval, x.Batches, x.Records, x.Size = 2, 20*time.Millisecond, 3, 1, 20
	x.Timeout, x.Aborts = 3*time.Second, pick(r, 0, 2)
	o.Txns = append(o.Txns, x)
}

// truncatedDuringBackup: the followers of a topic with unclean elections fall behind. When the
// backup has copied the leader's log, the leader dies and a follower takes over without its end.
func truncatedDuringBackup(r *rand.Rand, o *Options, f *Fault) []Fault {
	p := ParsePlace(f.Target).Partition
	if t := o.Topic(p.Topic); !t.Unclean || t.RF < 2 {
		return nil
	}
	behind := min(o.Cluster.ReplicaLag, o.Cluster.Session) + time.Second
	f.At, f.Size = max(f.At, behind), 100
	dies := f.At + time.Second + drawUpTo(r, time.Second).Truncate(time.Millisecond)
	return []Fault{
		{Kind: Kill, At: f.At - behind, For: dies - f.At + behind, Target: of(RoleFollower, p)},
		{Kind: Kill, At: dies, For: 2 * o.Cluster.Session, Target: f.Target},
	}
}
