package schedule

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
)

// A trait is a feature that a seed draws whatever its kind is. Many bugs need two features, and no
// list of kinds can have each pair.

func (d *drawing) transactions(r *rand.Rand) {
	w := d.small.with(r)
	w.addTransactions()
	d.Options.Txns[0].Interval *= 2 // the kind's own feature takes CPU time too
	if t := w.topic(); t.Compact {
		t.SharedKeys = 5
	}
}

// rollByTime closes a segment about once a second, whatever the load is.
func (t *TopicOptions) rollByTime(r *rand.Rand) { t.SegmentTime = pickMillis(r, 500, 1000, 2000) }

// retention moves the log start offset by time, by size, or by DeleteRecords.
func (d *drawing) retention(r *rand.Rand) {
	o, t := &d.Options, d.small.topic()
	t.rollByTime(r)
	o.Cluster.RetentionCheck = pickMillis(r, 200, 500, 500)
	switch keeps := pickMillis(r, 500, 1000, 3000); r.IntN(3) {
	case 0:
		t.Retention = keeps
	case 1:
		t.RetentionBytes = o.bytesIn(keeps)
	default:
		o.Cluster.Admin.DeleteRecords = keeps / 2
	}
}

func (d *drawing) compaction(r *rand.Rand) {
	o, t := &d.Options, d.small.topic()
	if d.kind.tiered {
		return // a tiered topic cannot be compacted
	}
	t.rollByTime(r)
	t.Compact, o.Cluster.CleanerBackoff = true, pickMillis(r, 300, 1000)
	if o.HasTransactions() {
		t.SharedKeys = 5
	}
}

func (d *drawing) logDirs(*rand.Rand) { d.Options.Cluster.LogDirs = 2 }

// busyScrubber starts a pass so often that truncations, deletions and moves meet one.
func (d *drawing) busyScrubber(r *rand.Rand) { d.Options.useScrubber(pick(r, 200, 500)) }

// hasFreeLoad reports whether no checker or story counts on the producers' rate.
func hasFreeLoad(o *Options) bool {
	isCounted := func(p ProducerOptions) bool { return p.Keep != "" }
	return !o.HasQuotas() && !slices.ContainsFunc(o.Producers, isCounted)
}

// earlyEnd stops the first producer early, and each other one in half of the seeds. Later records
// then hide no state that a fault has left wrong, and the cleaner meets a producer's last batch.
func (d *drawing) earlyEnd(r *rand.Rand) {
	o := &d.Options
	lasts := span{o.For / 5, o.For * 2 / 3}.draw(r)
	for i := range o.Producers {
		if p := &o.Producers[i]; i == 0 || r.IntN(2) == 0 {
			p.Keep = fmt.Sprint("1-", max(int(lasts/p.Interval), 3))
		}
	}
	if d.kind.family&ordinary == 0 || r.IntN(2) == 0 {
		return
	}
	for i := range o.TxnWriterCount() {
		d.addTraitFault("end", Fault{
			Kind: Isolate, Target: TransactorName(i), At: lasts, For: o.For - lasts,
		})
	}
}

// traitLabel begins the part of a label after the kind, if a trait has added the fault.
const traitLabel = "t-"

func (d *drawing) addTraitFault(trait string, f Fault) {
	f.Label = fmt.Sprintf("%s/%s%s%d", f.Kind, traitLabel, trait, len(d.Faults))
	d.Faults = append(d.Faults, f)
}

// repeatedFault lets one short fault come again until the main phase ends, so that it meets many
// states and the recovery from itself.
func (d *drawing) repeatedFault(r *rand.Rand) {
	for _, i := range r.Perm(len(d.Faults)) {
		f := &d.Faults[i]
		if f.Every == 0 && f.Series == "" && f.Until == "" && f.For > 0 && f.For < d.main/4 {
			f.At /= 2
			f.Every = f.For + f.Delay + span{d.main / 16, d.main / 4}.draw(r)
			return
		}
	}
}

// anyPartition draws a partition of the clients' topics, or of a coordinator.
func (d *drawing) anyPartition(r *rand.Rand) event.Partition {
	t := pick(r, d.Options.TopicPointers()...)
	return event.Partition{Topic: t.Name, Index: int32(r.IntN(t.Partitions))}
}

// changingLeaders moves one partition's leader about ten times, so that a segment has many epochs.
func (d *drawing) changingLeaders(r *rand.Rand) {
	every := span{d.main / 16, d.main / 6}.draw(r)
	d.addTraitFault("often", Fault{
		Kind: ElectLeader, Size: ElectAnother, Target: of(RoleLeader, d.anyPartition(r)),
		At: every, For: every / 2, Every: every,
	})
}

// pastElections begins the run with some elections. The other faults then meet epochs above 0,
// leaders that are not preferred, and a controller that has loaded its state.
func (d *drawing) pastElections(r *rand.Rand) {
	const step = 200 * time.Millisecond
	at := time.Duration(0)
	for range 1 + r.IntN(3) {
		d.addTraitFault("past", Fault{
			Kind: ElectLeader, Size: ElectAnother, Target: of(RoleLeader, d.anyPartition(r)),
			At: at, For: step,
		})
		at += step
	}
	if r.IntN(2) == 0 {
		d.addTraitFault("past", Fault{Kind: CleanRestart, Target: RoleController, At: at, For: step})
	}
}

// certainFaults have an effect in any cluster.
var certainFaults = []Kind{Kill, CleanRestart, Pause, Isolate, IsolateNodes}

// certainFault adds a late fault if all others may miss: their event may never come, or the budget
// may forbid them. The run would then prove nothing.
func (d *drawing) certainFault(r *rand.Rand) {
	isCertain := func(f Fault) bool {
		return f.On == "" && (slices.Contains(certainFaults, f.Kind) || f.Kind.IsProcedure())
	}
	if len(d.Faults) == 0 || slices.ContainsFunc(d.Faults, isCertain) {
		return
	}
	d.addTraitFault("last", Fault{
		Kind: pick(r, Kill, CleanRestart), Target: drawHost(r, &d.Options),
		At: span{d.main * 7 / 10, d.main * 8 / 10}.draw(r), For: d.main / 20,
	})
}
