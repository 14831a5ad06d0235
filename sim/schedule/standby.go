package schedule

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
)

// How a Standby ends. Its size is that, plus StandbyEndings for each ms of its distance.
const (
	SourceIsLost int64 = iota // when the fault's time is over
	SourceStays
	StandbyEndings
)

// standby: a second site runs `lockstepd standby follow` while clients and other faults go on. It
// loses the source at some moment, or follows to the end of the run. Then the operator promotes it.
func standby() *Beside {
	b := restore()
	b.most = 1
	b.draw = func(r *rand.Rand, o *Options, f *Fault) {
		f.Target = of(RoleLeader, drawPartition(r, o))
		f.Size = pick(r, SourceIsLost, SourceIsLost, SourceStays)
		f.Size += StandbyEndings * pick[int64](r, 0, 0, 10, 40)
		f.At = drawUpTo(r, o.For/4).Truncate(time.Millisecond)
		f.For = (o.For/4 + drawUpTo(r, o.For/2)).Truncate(time.Millisecond)
	}
	b.story = leaderLosesCopiedRecords
	return b
}

// leaderLosesCopiedRecords draws a fault that contradicts a cut, if a topic can lose records.
func leaderLosesCopiedRecords(r *rand.Rand, o *Options, f *Fault) []Fault {
	t := o.Topics[len(o.Topics)-1]
	if t.RF != 1 || t.FlushMessages != 0 {
		return nil
	}
	return []Fault{{
		Kind: PowerLoss, At: (f.At + f.For/2 + drawUpTo(r, f.For/2)).Truncate(time.Millisecond),
		For: 100 * time.Millisecond, Target: of(RoleLeader, event.Partition{Topic: t.Name}),
		Size: 1,
	}}
}

// standby gives a standby one of the things that make its work hard, in turn.
func (w *smallWorld) standby() {
	w.events, w.kinds, w.isCalm = replicationEvents, strikes, true
	o := w.o
	w.extras, o.Properties = []Kind{Standby}, append(o.Properties, KeepForEver)
	switch w.inTurn(4) {
	case 0: // the leaders respond at different steps of a transaction
		o.For, w.topic().Partitions = 4*time.Second, 3
		o.addBusyTransactions(w.Rand)
		w.sizes, w.isStaged = []int64{SourceIsLost + 40*StandbyEndings}, true
	case 1: // the standby has records that the source loses
		o.addUnsyncedTopic()
		lossy := of(RoleLeader, event.Partition{Topic: o.Topics[len(o.Topics)-1].Name})
		w.sizes, w.isStaged = []int64{SourceStays}, true
		w.stage(Fault{Kind: PowerLoss, Size: 1, Target: lossy, At: o.For / 2, For: time.Second})
	case 2: // cuts stall while the cleaners work
		w.rollOften()
		w.topic().Compact, o.Cluster.CleanerBackoff = true, 300*time.Millisecond
		o.addUnsyncedTopic()
		offline := of(RoleLeader, event.Partition{Topic: o.Topics[len(o.Topics)-1].Name})
		w.sizes = []int64{SourceIsLost}
		w.stage(Fault{Kind: Kill, Target: offline, At: o.For / 3, For: o.For * 2 / 3})
	default:
		w.rollOften()
		w.drawRetention()
	}
}

// CopiesCluster reports whether a backup or a standby is compared with the cluster after the run.
func CopiesCluster(faults []Fault) bool {
	copies := func(f Fault) bool { return f.Kind == Restore || f.Kind == Standby }
	return slices.ContainsFunc(faults, copies)
}

// checkRack rejects a rack that the cluster lacks, and one of a fault that is no standby.
func (f *Fault) checkRack(o *Options) error {
	switch {
	case f.Rack == "":
		return nil
	case f.Kind != Standby:
		return fmt.Errorf("rack=%s: only %s has a rack", f.Rack, Standby)
	}
	return o.Cluster.checkRack(f.Rack)
}
