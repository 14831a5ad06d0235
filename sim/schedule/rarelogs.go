package schedule

import (
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/event"
)

// The rare stories in this file are about the files of a log.

// truncationsOverlap lets two replicas lead in turn while they cannot reach each other. The
// follower then truncates in several rounds, and has to find each position on a frozen disk.
func (w *smallWorld) truncationsOverlap() {
	const turn = 400 * time.Millisecond
	w.fixRoles(2)
	w.rollOften()
	c, p, at := &w.o.Cluster, &w.o.Producers[0], time.Second+w.drawStart()
	c.ReplicaLag, c.RetentionCheck, p.Acks, p.Idempotent = 10*time.Second, turn/8, 1, false
	w.topic().RetentionBytes, w.o.Buggify = 6<<10, always(buggify.ForgetRecent)
	p.Interval, p.Records, c.MetadataAge, w.o.For = turn/10, 1, turn/4, 8*time.Second
	elections := time.Duration(pick(w.Rand, 1, 3))
	for i := range elections {
		w.stage(Fault{Kind: ElectLeader, Target: w.leader(), At: at + (i+1)*turn, For: turn / 2})
	}
	apart := (elections + 1) * turn
	w.stage(
		Fault{Kind: Clog, Target: "n1", Peer: "n2", At: at, For: apart},
		Fault{Kind: Clog, Target: "n2", Peer: "n1", At: at, For: apart},
		Fault{Kind: Isolate, Target: "p0", At: at + apart, For: 3 * time.Second},
		Fault{Kind: FrozenDisk, Target: "n1", At: at, On: event.Truncated.String(), For: turn})
}

// powerFailsBeforeIndexesSettle rolls a segment whose records are all fsynced. Its index of aborted
// transactions is not.
func (w *smallWorld) powerFailsBeforeIndexesSettle() {
	w.addTransactions()
	w.rollOften()
	t, x := w.topic(), &w.o.Txns[0]
	t.FlushMessages, x.Aborts, x.Hold, x.Churn, x.Twins = 1, 8, 0, 0, 1
	w.o.Transactions.Log.FlushMessages, w.o.Cluster.DiskSync = 1, 4*time.Millisecond
	w.o.For, w.o.Buggify = 12*time.Second, nil
	w.o.Properties = append(w.o.Properties, "replica.high.watermark.checkpoint.interval.ms=30")
	for at := w.drawStart(); at < w.o.For; at += 3 * time.Second {
		w.stage(Fault{
			Kind: Blackout, Size: 1, Target: w.leader(), At: at, For: 100 * time.Millisecond,
			On: event.SegmentRolled.String(), Delay: drawUpTo(w.Rand, 4*w.o.Cluster.DiskSync),
		})
	}
}

// twoCrashesMeetAMove kills a broker at some step of a move between its log directories. The power
// fails while the next process opens its logs.
func (w *smallWorld) twoCrashesMeetAMove() {
	const pause = 2 * time.Second
	w.fixRoles(3)
	w.o.For, w.o.Cluster.LogDirs, w.o.Producers[0].Keep = 8*pause, 2, "1-3"
	w.o.useFastFailover()
	w.topic().FlushMessages = 1
	for at := pause / 2; at < w.o.For; at += pause {
		w.stage(
			Fault{Kind: MoveLogDir, Target: w.leader(), At: at, For: pause / 20},
			Fault{Kind: Kill, Target: "n1", At: at, On: DiskChange, Nth: 1 + w.IntN(40), For: pause / 20},
			Fault{
				Kind: RenameNotDurable, Target: "n1", At: at, On: event.Recovered.String(),
				Nth: 2, For: pause / 20,
			})
	}
}

// moveMeetsShutdown requests a move again after the broker's shutdown has ended it.
func (w *smallWorld) moveMeetsShutdown() {
	const second = time.Second
	w.fixRoles(2)
	at := w.drawStart()
	w.o.Cluster.LogDirs = 2
	w.stage(
		Fault{Kind: MoveLogDir, Target: w.leader(), At: at, For: second / 100, Every: second / 2},
		Fault{Kind: FrozenDisk, Target: "n1", On: event.NodeStopping.String(), For: 2 * second},
		Fault{Kind: CleanRestart, Target: "n1", At: at, For: 3 * second})
}

// replicaLeavesUnderRead removes the leader's replica while a late consumer reads old segments,
// whose indexes a slow disk has to load.
func (w *smallWorld) replicaLeavesUnderRead() {
	const late = 3 * time.Second
	w.fixRoles(2)
	w.rollOften()
	w.o.Producers[0].Size, w.o.Producers[0].Keep, w.o.Cluster.RequestTimeout = 800, "1-24", 2*late
	w.o.Buggify = always(buggify.IndexEvicted, buggify.ForgetRecent)
	w.stage(
		Fault{Kind: HoldMessage, Message: "Fetch", Target: "c0", Peer: "n1", For: late},
		Fault{Kind: SlowDisk, Size: 100, Target: "n1", At: late - late/100, For: time.Second},
		Fault{Kind: Resize, Target: w.leader(), For: late + drawUpTo(w.Rand, late/30)})
}

// lastBatchIsSuperseded stops an idempotent producer. Another one overwrites all its keys.
func (w *smallWorld) lastBatchIsSuperseded() {
	w.rollOften()
	w.topic().Compact, w.topic().SharedKeys, w.o.Cluster.CleanerBackoff = true, 1, time.Second/3
	early := w.o.Producers[0]
	early.Idempotent, early.Keep = true, "1-5"
	w.o.Producers = append(w.o.Producers, early)
}

// newReplicaGetsEmptyMarker replaces a follower's disk when an empty marker is all that compaction
// has left of a producer.
func (w *smallWorld) newReplicaGetsEmptyMarker() {
	const second = time.Second
	w.addTransactions()
	w.fixRoles(3)
	w.rollOften()
	w.topic().Compact, w.o.Cluster.CleanerBackoff, w.o.For = true, second/3, 11*second
	w.lastTransactionsAreCompacted()
	w.o.Transactions.Version, w.o.Txns[0].Aborts, w.o.Txns[0].Old = 2, 8, false
	w.o.Cluster.Session, w.o.Buggify = 3*second/2, always(buggify.CleanNow)
	w.stage(
		Fault{Kind: WipedDisk, Target: "n3", At: 7 * second, For: second / 10},
		Fault{Kind: CleanRestart, Target: "n3", At: 10 * second, For: second / 10})
}
