package schedule

import (
	"time"

	"github.com/lockstep/lockstep/core/event"
)

// tiering takes its stories in turn. Every third seed has the faults of a large tiered seed.
func (w *smallWorld) tiering() {
	w.events = []event.Kind{
		event.SegmentRolled, event.RemoteCopyFinished, event.LocalStartMoved,
		event.RemoteSegmentDeleted, event.RemoteStateRestored, event.BecameLeader,
	}
	w.kinds = []Kind{Kill, PowerLoss, ElectLeader, IsolateNodes}
	w.o.For, w.o.Consumers, w.isCalm = 8*time.Second, nil, true
	stories := []func(){
		w.objectsAreSpoiled, w.storeIsUnmounted, w.partitionsShareCopyQuota,
		w.transactionsSpanSegments, w.storeSpoilsReads, w.copyStaysUnfinished,
		w.leaderFailsAfterRemoteDeletion, w.corruptSegmentIsCopied, w.leaderLacksRemoteMetadata,
		w.lastDiskIsLost, w.laggingReplicaIsElected, w.transfersTakeLong, w.overlappingCopiesExpire,
	}
	if turn := w.inTurn(uint64(3 * len(stories))); turn%3 < 2 {
		w.o.For, w.isStaged = 6*time.Second, true
		stories[int(turn-turn/3)%len(stories)]()
	}
}

// addTier adds tiered storage when the schedule is complete otherwise. A story gets a topic whose
// segments leave the disk as soon as they are copied.
func (w *smallWorld) addTier(s *Schedule) {
	if !w.isStaged {
		s.drawTier()
		return
	}
	faults := s.Faults
	s.drawTierWorkload()
	s.Faults = faults // without one that enables tiering later
	t, late := w.topic(), &w.o.Consumers[0]
	t.Tiered, t.SegmentTime, t.CopyLag, t.CopyLagBytes = true, pickMillis(w.Rand, 400, 700), 0, 0
	t.LocalRetention, t.LocalBytes, t.Retention, t.RetentionBytes = time.Millisecond, 0, 0, 0
	late.Rewind, late.Asks = 500*time.Millisecond, 200*time.Millisecond
	if w.tune != nil {
		w.tune(t, late)
	}
}

// transactionsSpanSegments leaves the marker of a remote batch in a later segment, or on disk.
func (w *smallWorld) transactionsSpanSegments() {
	w.addTransactions()
	x := &w.o.Txns[0]
	x.IDs, x.Twins, x.Churn, x.Timeout = 2, 1, 0, 3*time.Second
	x.Aborts, x.Hold = 4, pickMillis(w.Rand, 300, 1000)
	w.tune = func(_ *TopicOptions, late *ConsumerOptions) {
		late.Committed, late.Rewind, late.Asks = true, 200*time.Millisecond, time.Second
	}
}

func (w *smallWorld) storeSpoilsReads() {
	f := Fault{Kind: pick(w.Rand, StoreFlipsBits, StoreFlipsBits, StoreCutsBody), Target: AllBrokers}
	f.At, f.For, f.Size = w.drawStart(), w.o.For*2/3, pick[int64](w.Rand, 10, 30)
	w.stage(f)
	w.o.Producers[0].Size = 400 // so most flipped bits are in records, not in headers
}

// copyStaysUnfinished elects another leader while the store does not respond to the old one.
func (w *smallWorld) copyStaysUnfinished() {
	const lasts = 1500 * time.Millisecond
	at := w.drawStart()
	w.stage(
		Fault{Kind: StoreDown, Size: StoreSilent, Target: w.leader(), At: at, For: lasts},
		Fault{Kind: ElectLeader, Size: ElectAnother, Target: w.leader(), At: at + lasts*2/3, For: lasts})
}

// overlappingCopiesExpire changes the leader of a topic with retention.ms. Each replica rolls by
// its own jitter, so a new leader's first copy begins within its predecessor's last one.
func (w *smallWorld) overlappingCopiesExpire() {
	w.o.Producers[0].Interval = 100 * time.Millisecond
	w.stage(Fault{
		Kind: ElectLeader, Size: ElectAnother, Target: w.leader(), At: w.drawStart(),
		For: time.Second / 2, Every: time.Second,
	})
	w.tune = func(t *TopicOptions, _ *ConsumerOptions) {
		t.Retention, t.LocalRetention, t.LocalBytes = 2500*time.Millisecond, 0, 1
		w.o.Tier.Interval = 100 * time.Millisecond // so the two copies expire in different rounds
	}
}

// transfersTakeLong slows uploads and downloads beyond the request timeout. It then pauses the leader
// in an upload until its successor has finished deleting the copy. Only the old leader can delete
// the late object, so no ambush kills it.
func (w *smallWorld) transfersTakeLong() {
	const at = 6 * time.Second
	away := min(w.o.Cluster.Session, 3*time.Second) + 5*time.Second
	w.o.For, w.hasNoAmbush = at+away+time.Second, true
	w.stage(
		Fault{
			Kind: StoreTrickles, Size: 50, Target: AllBrokers, On: anywhere(event.RemoteCopyFinished),
			For: 3500 * time.Millisecond,
		},
		Fault{Kind: StoreWritesLate, Target: w.leader(), At: at - time.Second, For: time.Second},
		Fault{Kind: Pause, Target: w.leader(), At: at, For: away})
	w.tune = func(t *TopicOptions, late *ConsumerOptions) {
		tier := &w.o.Tier
		tier.Timeout, tier.Interval, tier.CopyQuota = time.Second, 100*time.Millisecond, 0
		tier.Latency, t.RF = 2*time.Millisecond, min(3, w.o.Cluster.Brokers)
		late.Rewind, late.Asks = 2*time.Second, time.Second
	}
}

// leaderFailsAfterRemoteDeletion replaces a leader whose followers have not heard its log start.
func (w *smallWorld) leaderFailsAfterRemoteDeletion() {
	at, moved := w.drawStart(), event.LogStartMoved.String()+"@"+w.leader()
	for _, role := range []string{RoleFollower, RoleLastFollower} {
		w.stage(Fault{
			Kind: HoldMessage, Message: "Fetch" + responseSuffix, Target: w.leader(),
			Peer: of(role, w.focus), At: at, On: moved, For: 3 * time.Second,
		})
	}
	w.stage(Fault{
		Kind: pick(w.Rand, Kill, PowerLoss), Target: w.leader(), At: at, On: moved,
		Delay: span{300 * time.Millisecond, 800 * time.Millisecond}.draw(w.Rand), For: 3 * time.Second,
	})
	w.tune = func(t *TopicOptions, _ *ConsumerOptions) {
		p := &w.o.Producers[0] // it stops, so that the successor sees no cause to expire anything
		p.Interval, p.Keep = 100*time.Millisecond, "1-30"
		t.RetentionBytes = w.o.bytesIn(1500 * time.Millisecond)
	}
}

// corruptSegmentIsCopied has the copy to the store be the first reader of a corrupt batch.
func (w *smallWorld) corruptSegmentIsCopied() {
	w.o.verifyFetches()
	w.stage(Fault{
		Kind: CorruptSegment, Size: CorruptAnyBit, Target: w.leader(), At: w.drawStart(),
		For: 100 * time.Millisecond, Every: 2 * time.Second,
	})
	w.tune = func(_ *TopicOptions, late *ConsumerOptions) { late.Rewind, late.Asks = 3*time.Second, 0 }
}

// leaderLacksRemoteMetadata restarts the only replica of a tiered partition while the only replica
// of the remote log metadata is down.
func (w *smallWorld) leaderLacksRemoteMetadata() {
	log, at := PlainTier().Log, time.Second+w.drawStart()/2
	down := Fault{Kind: CleanRestart, Target: of(RoleLeader, firstPartition(&log)), At: at}
	restart := Fault{Kind: CleanRestart, Target: w.leader(), At: at + time.Second/2}
	down.For, restart.For = 4*time.Second, time.Second/10
	w.stage(down, restart)
	w.tune = func(t *TopicOptions, late *ConsumerOptions) {
		log := &w.o.Tier.Log
		log.Partitions, log.RF, log.MinISR, t.RF, t.MinISR = 1, 1, 1, 1, 1
		late.Asks = 50 * time.Millisecond
	}
}
