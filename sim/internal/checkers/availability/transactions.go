package availability

import (
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// transactions is what A7 knows about the transactions that may never time out.
type transactions struct {
	// A partition loses records in an election. So only a transaction from before the last election
	// can have lost its marker or its coordinator's decision.
	elected scheduler.Instant
	ends    map[event.Partition]endAfterElection
}

// endAfterElection is where a partition's log ended at the first look after an election.
type endAfterElection struct {
	elected scheduler.Instant
	offset  int64
}

func newTransactions() transactions {
	return transactions{ends: map[event.Partition]endAfterElection{}}
}

// predatesElection reports whether the oldest open transaction of a log may be older than the last
// election of any partition.
func (t *transactions) predatesElection(p event.Partition, log *storage.Log) bool {
	if t.ends[p].elected != t.elected {
		t.ends[p] = endAfterElection{t.elected, log.NextOffset()}
	}
	// The last stable offset does not show where a transaction began below the log start.
	return log.LastStableOffset() < t.ends[p].offset ||
		slices.ContainsFunc(log.Producers(), func(s storage.ProducerState) bool {
			return s.TxnFirstOffset >= 0 && s.TxnFirstOffset < t.ends[p].offset
		})
}

// checkTransactions (A7) requires a transaction to end after its timeout, if every partition can
// commit. The last stable offset moves when the oldest open transaction ends.
func (a *Checker) checkTransactions(img *metadata.Image) {
	if !a.Schedule.Options.HasTransactions() {
		return
	}
	var all []*metadata.Partition
	img.Partitions(func(p *metadata.Partition) bool { all = append(all, p); return true })
	if slices.ContainsFunc(all, func(p *metadata.Partition) bool { return !a.canCommit(p) }) {
		return
	}
	for _, p := range all {
		a.checkOldestTransaction(p.Key(), a.knownLeader(p).Log())
	}
}

func (a *Checker) checkOldestTransaction(p event.Partition, log *storage.Log) {
	isOld, stable := a.transactions.predatesElection(p, log), log.LastStableOffset()
	if stable == log.HighWatermark() {
		return
	}
	check := a.Ledger.Compare(judge.A7)
	bound := a.bounds.abort(a.stretch.hasSilentNode(a.now))
	if slices.ContainsFunc(a.Schedule.Faults, bendsClock) {
		bound += a.bounds.node.Transactions.AbortInterval // monotonic time counts from the first look
	}
	if a.waited(wait{checker: judge.A7, partition: p}, stable) <= bound {
		return
	}
	if !check.Waives(judge.TransactionMayHang, isOld && a.Model.MayHang()) {
		a.fail(check, "the transaction at %s@%d has been open for more than %s", p, stable, bound)
	}
}

func bendsClock(f schedule.Fault) bool { return f.Kind.Has(schedule.BendsClock) }
