package run

import (
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/checkers/availability"
	"github.com/lockstep/lockstep/sim/internal/checkers/causes"
	"github.com/lockstep/lockstep/sim/internal/checkers/liveness"
)

// startLiveness connects the checkers of liveness and availability to the run. The bounds of
// availability do not apply to a cluster with live clients.
func (r *run) startLiveness() {
	s := liveness.Setting{
		Ledger: r.judge.ledger, World: r.world, Schedule: r.schedule, Cluster: r.cluster,
		Clients: r.clients, Chaos: r.chaos,
	}
	r.progress.Setting, r.latency.Setting = s, s
	r.recovery = liveness.Recovery{Setting: s, Run: runView{r}}
	if r.judge.state != nil && !r.isShared() {
		r.availability = availability.New(availability.Setting{
			Ledger: s.Ledger, World: s.World, Schedule: s.Schedule, Cluster: s.Cluster,
			Clients: s.Clients, Chaos: s.Chaos, Model: runView{r},
		})
		causes.New(causes.Setting{
			Ledger: s.Ledger, Cluster: s.Cluster, Chaos: s.Chaos, Model: r.judge.state.Model(),
			HealthySince: r.availability.HealthySince, IsForked: r.judge.isForked,
			Margin: 2500*time.Millisecond + 50*s.Schedule.Options.Cluster.DiskSync,
		})
	}
}

func (r *run) onStorageError(host string, broker int32, p event.Partition, sent scheduler.Instant) {
	if r.availability != nil {
		r.availability.OnStorageError(host, broker, p, sent)
	}
}

// runView implements liveness.Run and availability.Model.
type runView struct{ *run }

func (r runView) IsForked() bool             { return r.judge.isForked() }
func (r runView) MayHang() bool              { return r.judge.state.MayHang() }
func (r runView) MayLackRemoteRecords() bool { return r.mayLackRemoteRecords() }
func (r runView) Unhealthy() []Violation     { return r.judge.unhealthy() }

func (r runView) BuggifyHits(site buggify.Site) uint64 { return r.buggify.Hits[site] }

// Until changes its rhythm in a long wait. A task that takes 60 ms of every 100 can run at each look.
func (r runView) Until(end scheduler.Instant, condition func() bool) (bool, bool) {
	const longWait, oddSlice = 45 * time.Second, 47 * time.Millisecond
	outcome := r.until(min(end, r.world.Now().Add(longWait)), condition)
	if outcome == outOfTime && r.world.Now() < end {
		outcome = r.lookEvery(oddSlice, end, condition)
	}
	return outcome == reached, outcome == interrupted
}

// Progress grows while members copy records. In a tiered run it also grows while consumers read,
// which a small cache or a quota makes slow, and while leaders copy segments for the first time.
func (r runView) Progress() int64 {
	n := int64(r.clients.Copied)
	if r.schedule.Options.HasTier() {
		n += r.clients.Counts.Read
	}
	if r.judge.state != nil {
		n += r.judge.state.Model().CopiedBatches()
	}
	return n
}

func (r runView) ExcusesDelay(state string) (isExcused, canContinue bool) {
	switch {
	case r.mayHang():
		return true, true // the checkers know what may be open
	case r.mayLackRemoteRecords():
		r.judge.ledger.Abandon("__remote_log_metadata has lost records, as its configuration " +
			"allows, and the cluster did not settle: " + state)
		return true, r.judge.isForked() // the other runs' final checks need settled partitions
	}
	return false, false
}
