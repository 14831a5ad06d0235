package schedule

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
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
			f.Target, f.Size = of(RoleLeader, drawPartition(r, o)), pick[int64](r, 0, 10, 40, 100, 100)
		},
		story: leaderFailsAtBackup,
		shape: func(r *rand.Rand, o *Options) {
			if slices.Contains(o.Properties, KeepForEver) { // for a standby and a backup
				return
			}
			o.Properties = append(o.Properties, KeepForEver)
			if r.IntN(2) == 0 {
				o.addBusyTransactions(r)
			} else if r.IntN(2) == 0 {
				o.addUnsyncedTopic()
			}
			if r.IntN(4) == 0 && !o.HasShares() && o.Cluster.Metadata == 0 {
				o.drawShares(r.Uint64())
			}
		},
	}
}

// addBusyTransactions adds producers that commit faster than a distant backup gets responses.
func (o *Options) addBusyTransactions(r *rand.Rand) {
	if !o.HasTransactions() {
		o.Transactions = TransactionOptions{Log: drawOffsets(r, o.Cluster.Brokers),
			Version: pick(r, 1, 2)}
		o.Transactions.Log.Name = config.TransactionState
		o.Consumers[0].Committed = true
	}
	x := PlainTxn()
	x.IDs, x.Interval, x.Batches, x.Records, x.Size = 2, 20*time.Millisecond, 3, 1, 20
	x.Timeout, x.Aborts = 3*time.Second, pick(r, 0, 2)
	o.Txns = append(o.Txns, x)
}

// addUnsyncedTopic adds a topic that loses its latest records with the power of one broker.
func (o *Options) addUnsyncedTopic() {
	name := fmt.Sprintf("t%d", len(o.Topics))
	o.Topics = append(o.Topics, TopicOptions{Name: name, Partitions: 1, RF: 1, MinISR: 1,
		SegmentBytes: 1 << 20})
}

// leaderFailsAtBackup draws a fault that a backup must notice. A leader loses records that the
// backup has copied; or a leader is replaced before the backup begins, and does not know it.
func leaderFailsAtBackup(r *rand.Rand, o *Options, f *Fault) []Fault {
	if t := o.Topics[len(o.Topics)-1]; t.RF == 1 && t.FlushMessages == 0 {
		f.Target, f.Size = of(RoleLeader, event.Partition{Topic: t.Name}), 100
		dies := f.At + span{200 * time.Millisecond, 800 * time.Millisecond}.draw(r)
		return []Fault{{Kind: PowerLoss, At: dies, For: 100 * time.Millisecond, Target: f.Target,
			Size: 1}}
	}
	replaced := o.Cluster.Session + 2*time.Second
	if replaced > o.For/2 || r.IntN(2) == 0 {
		return nil
	}
	f.At = max(f.At, replaced)
	return []Fault{{Kind: IsolateNodes, At: f.At - replaced, For: replaced + time.Second,
		Target: f.Target}}
}
