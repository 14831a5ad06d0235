package run

import (
	"cmp"
	"fmt"
	"time"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/txn"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/checkers/liveness"
)

// settle ends all faults and gives the cluster time to become well (P9).
func (r *run) settle() bool {
	r.phase("heal")
	r.switchBuggify(false)
	r.chaos.Heal()
	r.clients.Stop()
	r.judge.workloads.stop()
	return r.recovery.Await(r.schedule.Options.Settle, "after the heal", r.unsettled) && r.idle()
}

// idle runs the recovered cluster without a load. It must not fence, elect or rebalance without a
// cause, but it may return a partition to its preferred leader. Its leftovers must go away.
func (r *run) idle() bool {
	o := &r.schedule.Options
	if o.Idle == 0 || r.unsettled() != "" { // lost records may excuse a run that has not settled
		return true
	}
	leftover := liveness.Leftovers(r.cluster)
	return r.until(r.world.Now().Add(o.Idle), never) != interrupted &&
		r.recovery.Await(o.Settle, "after the idle time", func() string {
			return cmp.Or(r.unsettled(), leftover())
		})
}

// readAgain has the consumers of a tiered run read everything from the log start, when most of it
// is only in the object store.
func (r *run) readAgain() bool {
	r.phase("read-again")
	r.clients.ReadAgain()
	return r.recovery.Await(r.schedule.Options.Settle, "after consumers went back to the log start",
		r.unsettled)
}

// unsettled says what keeps P9 from holding; empty if nothing does.
func (r *run) unsettled() string {
	if step := r.chaos.Unfinished(); step != "" {
		return step
	}
	if ailment := r.cluster.Ailment(); ailment != "" || r.judge.isForked() {
		return ailment // which clients count on
	}
	return cmp.Or(r.clients.Unsettled(), r.judge.workloads.unsettled())
}

// checkLatency has the producers write a little more, and times the acknowledgements. They write
// again if other records were in their way.
func (r *run) checkLatency() bool {
	r.phase("encore")
	unfinished := func() string {
		if producer := r.latency.Unfinished(); producer != "" {
			return producer
		}
		return r.unsettled()
	}
	for range liveness.MaxExtensions {
		r.latency.Begin()
		if !r.recovery.Await(r.schedule.Options.Settle, "after more records", unfinished) {
			return false
		}
		if !r.latency.HadOtherWrites() || r.latency.Unfinished() != "" {
			break
		}
	}
	r.latency.Check()
	return true
}

type outcome int

const (
	reached outcome = iota
	outOfTime
	interrupted
)

// until runs the world until a condition holds, looking at it now and then, at most to end.
func (r *run) until(end scheduler.Instant, condition func() bool) outcome {
	return r.lookEvery(slice, end, condition)
}

func (r *run) lookEvery(step time.Duration, end scheduler.Instant, condition func() bool) outcome {
	for !condition() {
		if r.world.Now() >= end {
			return outOfTime
		}
		if r.options.Interrupted != nil && r.options.Interrupted() {
			r.result.Interrupted = true
			return interrupted
		}
		r.world.RunUntil(min(r.world.Now().Add(step), end))
		r.measure(false)
	}
	return reached
}

// mayHang reports whether the run may be unsettled only because of transactions that stay open, or
// are being ended, for ever, as the configuration allows, and because of the clients that wait for
// them.
func (r *run) mayHang() bool {
	if !r.schedule.Options.HasTransactions() || r.judge.state == nil || !r.judge.state.MayHang() {
		return false
	}
	// The cluster need be well only for a moment: clients that try again keep the logs busy.
	well := func() bool { return r.cluster.Ailment() == "" }
	return r.until(r.world.Now().Add(5*time.Second), well) == reached && r.judge.state.ExcuseHang()
}

// wrongTransactionVersion says that the cluster does not speak the transaction.version that the run is to have; empty if it does.
func (r *run) wrongTransactionVersion() string {
	t := &r.schedule.Options.Transactions
	if img := r.cluster.NewestImage(); t.Log.Partitions > 0 && img != nil && img.Feature(txn.Version) != int16(t.Version) {
		return fmt.Sprintf("transaction.version is %d", img.Feature(txn.Version))
	}
	return ""
}

// missingQuotas says which broker has not heard yet what its clients may use; empty if all have.
func (r *run) missingQuotas() string {
	if !r.schedule.Options.HasQuotas() {
		return ""
	}
	for _, n := range r.cluster.Present() {
		known := false
		if img := r.cluster.Image(n.ID); img != nil {
			img.ClientQuotas(func(*metadata.ClientQuota) bool { known = true; return false })
		}
		if n.IsBroker() && !known {
			return fmt.Sprintf("broker %d has no quotas", n.ID)
		}
	}
	return ""
}
