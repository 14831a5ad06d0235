package schedule

import (
	"time"

	"github.com/lockstep/lockstep/core/buggify"
)

// The rare stories in this file are about the log of a coordinator.

// diskFillsBeforeCompletion leaves a coordinator no space while transactions get their markers. No
// other replica can take over.
func (w *smallWorld) diskFillsBeforeCompletion() {
	log, x := &w.o.Transactions.Log, &w.o.Txns[0]
	log.Partitions, log.RF, log.MinISR = 1, 1, 1
	x.IDs, x.Twins, x.Hold, x.Churn, x.Interval = 3, 1, 0, 0, 50*time.Millisecond
	w.o.Buggify = []buggify.Armed{{Site: buggify.TxnCompleteLate, OneIn: 4}}
	w.stage(Fault{
		Kind: FullDisk, Target: of(RoleLeader, firstPartition(log)), At: w.drawStart(),
		For: 400 * time.Millisecond, Every: time.Second,
	})
}

// coordinatorLogEndsInGap has a coordinator truncate into the part of its log that it has
// compacted, after an unclean election. It leads again before the group writes another record.
func (w *smallWorld) coordinatorLogEndsInGap() {
	const second = time.Second
	c, log, g := &w.o.Cluster, &w.o.Offsets, &w.o.Groups[0]
	c.Combined, c.Voters, c.AutoRebalance, c.CleanerBackoff = false, 1, second, second/3
	log.Partitions, log.RF, log.MinISR, log.Unclean, log.SegmentBytes = 1, 2, 1, true, 4<<10
	g.Session, g.Commit, g.Churn, w.o.Producers[0].Interval = 10*second, second/20, 0, second/20
	w.o.For, w.o.Buggify = 13*second, always(buggify.CleanNow, buggify.TinySegment)
	w.o.Properties = append(w.o.Properties, KeyRecoveryTimeout+"=500")
	at, death := second+w.drawStart(), 7*second
	w.stage(
		Fault{Kind: CleanRestart, Target: of(RoleFollower, w.focus), At: at, For: death - at},
		Fault{Kind: Kill, Target: w.leader(), At: death - second/10, For: 3 * second})
	for i := range g.Members {
		w.stage(Fault{Kind: Isolate, Target: MemberName(i), At: death, For: w.o.For - death})
	}
}
