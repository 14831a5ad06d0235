package schedule

import (
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/event"
)

// The stories in this file leave little to chance, so a few seeds are enough for each.

// rarely gives every sixteenth seed of a kind one of some stories in place of random faults. Those
// seeds have odd turns. It reports whether this seed is one of them.
func (w *smallWorld) rarely(stories ...func()) bool {
	const every = 16
	if w.inTurn(every) != every-1 {
		return false
	}
	w.isStaged, w.hasNoAmbush = true, true
	stories[w.turn/every%uint64(len(stories))]()
	return true
}

// always arms buggify sites so that they fire each time.
func always(sites ...buggify.Site) (armed []buggify.Armed) {
	for _, s := range sites {
		armed = append(armed, buggify.Armed{Site: s, OneIn: 1})
	}
	return armed
}

// controllerOutsleepsSessions pauses the only voter. Its timers then fire before it reads the
// heartbeats of that time.
func (w *smallWorld) controllerOutsleepsSessions() {
	c := &w.o.Cluster
	c.Combined, c.Voters, w.o.Buggify = false, 1, nil
	w.stage(Fault{
		Kind: Pause, Size: 1, Target: RoleController, At: w.drawStart(),
		For: span{c.Session, 3 * c.Session}.draw(w.Rand),
	})
}

// leaderMissesAnEpoch has broker 1 hear at once that it was replaced and elected again. In between,
// broker 3 has truncated its log to that of broker 2, which was behind.
func (w *smallWorld) leaderMissesAnEpoch() {
	const moment = 200 * time.Millisecond
	c, t, at := &w.o.Cluster, w.topic(), w.drawStart()
	c.Combined, c.Voters, c.ReplicaLag = false, 1, 10*time.Second
	t.Replicas, t.MinISR, w.o.Producers[0].Interval = "1,2,3", 2, moment/4
	w.stage(
		Fault{Kind: PartitionTwo, Target: "n1", Peer: "n2", At: at, For: 3 * time.Second},
		Fault{Kind: Clog, Target: RoleController, Peer: "n1", At: at + moment, For: time.Second},
		Fault{Kind: ElectLeader, Target: w.leader(), At: at + moment, For: moment},
		Fault{
			Kind: CleanRestart, Target: "n2", At: at, On: event.Truncated.String() + "@n3",
			For: 3 * time.Second,
		})
}

// lastCopyReturnsLate leaves committed records only on broker 2, which is down for longer than
// unclean recovery waits. It then registers, and is cut off before it can report its log.
func (w *smallWorld) lastCopyReturnsLate() {
	const second = time.Second
	t, at := w.topic(), w.drawStart()
	t.Replicas, t.RF, t.MinISR, t.Unclean = "1,2,3", 3, 2, false
	w.o.For, w.o.Unbounded = 18*second, true
	w.o.Properties = append(w.o.Properties, KeyRecoveryTimeout+"=3500")
	w.stage(
		Fault{Kind: Kill, Target: "n3", At: at, For: 6 * second},
		Fault{Kind: Kill, Target: "n2", At: at + 3*second, For: 9 * second},
		Fault{Kind: PowerLoss, Size: 1, Target: "n1", At: at + 5*second, For: second},
		Fault{
			Kind: IsolateNodes, Target: "n2", At: at + 11*second, On: anywhere(event.BrokerRegistered),
			For: span{2 * second, 3 * second}.draw(w.Rand),
		})
}

// shareCoordinatorStaysAway lasts until the partition's leader gives up a write of share state.
func (w *smallWorld) shareCoordinatorStaysAway() {
	state := &w.o.Shares.Log
	state.RF, state.MinISR, w.o.For = 1, 1, 15*time.Second
	w.stage(Fault{
		Kind: Kill, Target: of(RoleLeader, firstPartition(state)), At: time.Second + w.drawStart(),
		For: 12 * time.Second,
	})
}

// backUpOften begins three backups within a second. Each has this round trip in ms.
func (w *smallWorld) backUpOften(from time.Duration, roundTrip int64) {
	w.o.Properties = append(w.o.Properties, KeepForEver)
	for range 3 {
		w.stage(Fault{
			Kind: Restore, Size: roundTrip, Target: of(RoleLeader, firstPartition(w.topic())),
			At: from + drawUpTo(w.Rand, time.Second), For: time.Second,
		})
	}
}

// backupsMeetTransactions commits transactions on three leaders while a backup samples them.
func (w *smallWorld) backupsMeetTransactions() {
	w.topic().Partitions, w.o.For, w.o.Txns = 3, 3*time.Second, nil
	w.o.addBusyTransactions(w.Rand)
	w.backUpOften(500*time.Millisecond, pick[int64](w.Rand, 40, 100))
}

// backupsMeetDeposedLeader lets backups reach a leader that has not heard of its successor. It is
// the first broker of each list.
func (w *smallWorld) backupsMeetDeposedLeader() {
	c, at := &w.o.Cluster, w.drawStart()/2
	c.Combined, c.Voters, c.RequestTimeout, c.MetadataAge = false, 1, time.Second, time.Second/2
	w.topic().Replicas, w.topic().MinISR, w.o.For = "1,2,3", 2, 7*time.Second
	w.stage(Fault{Kind: IsolateNodes, Target: w.leader(), At: at, For: 6 * time.Second})
	w.backUpOften(at+4*time.Second, 0)
}

// segmentsSpanEpochs changes the leader several times within each segment of a tiered topic that
// has retention.bytes. Segments roll by size, so the copies of different leaders do not overlap.
func (w *smallWorld) segmentsSpanEpochs() {
	const every, segment = 500 * time.Millisecond, 4 << 10
	p := &w.o.Producers[0]
	p.Interval, p.Records, p.Size, p.Version, w.o.Buggify = every/5, 1, 180, 13, nil
	w.stage(Fault{
		Kind: ElectLeader, Size: ElectAnother, Target: w.leader(), For: every / 4, Every: every,
	})
	w.tune = func(t *TopicOptions, _ *ConsumerOptions) {
		t.SegmentTime, t.SegmentBytes, t.RetentionBytes = 0, segment, segment
		t.LocalRetention, t.LocalBytes = 0, 1
	}
}
