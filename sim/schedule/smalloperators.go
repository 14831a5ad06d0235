package schedule

import (
	"time"

	"github.com/lockstep/lockstep/core/event"
)

// The small worlds in this file are about what an operator or an admin client does or meets. They
// take their scenarios in turn.

func (w *smallWorld) recovery() {
	w.events, w.kinds, w.isCalm = replicationEvents, strikes, true
	c := &w.o.Cluster
	c.Voters, c.Combined = 3, w.IntN(3) > 0
	c.SnapshotBytes = pick[int64](w.Rand, 20<<20, 1<<10)
	w.o.For, w.o.Producers[0].Interval = 5*time.Second, 200*time.Millisecond
	stories := []func(){
		func() { w.survivorMissesAnElection(ReplacedMajority, SurvivorRuns, SurvivorIsDown) },
		func() { w.survivorMissesAnElection(LostMajority, 0, RecoverIsInterrupted) },
		w.survivorMeetsNewCluster, w.observersLagWhenQuorumGrows, w.onlyVoterIsDamaged,
		w.onlyReplicaMissesItsVolume, w.singleNodeGrows,
	}
	// A replaced majority often cuts the run short, so only its two stories have it.
	procedures := []Kind{
		OutageAndDisk, LostMajority, DamagedMetadata, GrowQuorum, MissingVolume, Restore,
		ReplacedDisk, NeedlessRecover, NewAddresses, SwappedVolumes,
	}
	switch round := w.turn / 3; {
	case w.inTurn(3) == 0:
		w.isStaged = true
		stories[round%uint64(len(stories))]()
	case w.inTurn(12) == 10: // no other seed leaves a broker a log that the metadata does not know
		w.isStaged, w.hasNoAmbush = true, true
		w.recoveryForgetsAReplica()
	default:
		forgetful := (w.turn + 2) / 12 // the earlier turns of the case above
		next := (w.turn - round - forgetful) % uint64(len(procedures))
		w.extras, w.isStaged = []Kind{procedures[next]}, w.IntN(3) > 0
	}
}

// addAdminClient leaves the cluster to an admin client, and returns the pause between its steps.
func (w *smallWorld) addAdminClient() (c *ClusterOptions, pause time.Duration) {
	w.events = []event.Kind{event.MetadataApplied, event.Appended, event.SnapshotWritten}
	w.kinds, w.isCalm, w.isStaged = []Kind{Kill, CleanRestart, IsolateNodes}, true, w.IntN(2) == 0
	w.o.Producers[0].Interval = 500 * time.Millisecond
	w.o.Cluster.SnapshotBytes = pick[int64](w.Rand, 20<<20, 4<<10)
	return &w.o.Cluster, 150 * time.Millisecond
}

func (w *smallWorld) admin() {
	c, pause := w.addAdminClient()
	switch w.inTurn(6) {
	case 0:
		c.Admin.Configs = pause
	case 1, 4:
		c.Admin.Features = pause
	case 2:
		if w.extras = []Kind{UpgradeCluster}; c.Combined {
			c.Voters = 1 // so the broker that lacks a feature is no controller
		}
	case 3:
		w.o.For, w.extras = 2*time.Second, []Kind{UseNewTopics}
	default:
		w.o.For, w.extras, w.isStaged = 2*time.Second, []Kind{CreateWhileStopped}, true
		w.topic().Partitions = 3 // a broker that leads nothing stops without a controlled shutdown
	}
}

func (w *smallWorld) security() {
	c, pause := w.addAdminClient()
	switch c.Guests = 1; w.inTurn(5) {
	case 0, 2:
		c.Admin.ACLs, c.Admin.Credentials = pause/4, pause
	case 1, 3:
		c.Tokens = 1
	default:
		c.Login = 3 * time.Second
	}
}

// everyAPI has three controllers, so that the sweep meets inactive ones.
func (w *smallWorld) everyAPI() {
	c, _ := w.addAdminClient()
	c.Voters, c.Guests, c.Sweep = 3, int(w.inTurn(2)), w.o.For/sweepPauses
	w.o.Transactions, w.o.Consumers, w.isStaged = PlainTransactions(), nil, w.IntN(4) > 0
}

// pressure has one long fault, under which other work must go on.
func (w *smallWorld) pressure() {
	w.events, w.kinds, w.isStaged = replicationEvents, strikes, true
	w.o.For, w.o.Consumers, w.topic().Partitions = 2*time.Second, nil, 3
	w.o.Producers[0].Interval, w.extras = 400*time.Millisecond, []Kind{HangingFollower}
	if w.inTurn(3) > 0 { // mostly without a restart, which would move the leaders anyway
		w.extras, w.sizes = []Kind{DiskStaysFull}, []int64{0, 0, 0, 1, 2}
	}
}

// failover has long sessions, so that only fast fail-over fences a broker.
func (w *smallWorld) failover() {
	w.events, w.kinds, w.isStaged = replicationEvents, strikes, true
	c := &w.o.Cluster
	c.Session, c.Heartbeat, c.ReplicaLag = 9*time.Second, 2*time.Second, 30*time.Second
	w.o.Producers[0].Interval, w.o.Consumers = 500*time.Millisecond, nil
	w.o.useFastFailover()
	switch turn := w.inTurn(4); turn {
	case 0, 2: // the reaction is only timed without buggify sites
		w.o.Buggify, w.o.For = nil, 20*time.Second
		f := Fault{Kind: Kill, Target: w.leader(), For: 3 * time.Second, Every: 12 * time.Second}
		f.At = c.Heartbeat + w.drawStart() // the controller has reached the broker by then
		if turn == 2 {
			f.Kind, f.Every = CleanRestart, 0
		}
		w.stage(f)
	case 1:
		w.falseAlarmsRepeat()
	default:
		w.extras = []Kind{pick(w.Rand, RejectingFirewall, ResettingProxy, OverloadedBroker)}
	}
}
