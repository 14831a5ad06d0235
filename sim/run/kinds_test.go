package run

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/trace"
	"pgregory.net/rapid"
)

// sizesInTest are sizes that cannot miss.
var sizesInTest = map[schedule.Kind]int64{
	schedule.Delay: 50_000, schedule.SlowLink: 10 << 10, schedule.RestartStorm: 3, schedule.SlowDisk: 100, schedule.Split: 1, schedule.Bridge: 1, schedule.ClockOffset: 60_000, schedule.ClockJump: -60_000,
	schedule.ClockDrift: -50_000, schedule.AddPartitions: 2, schedule.RecreateTopic: 2, schedule.AlterConfig: 2,
	schedule.StoreSlow: 300, schedule.ResettingProxy: 40, schedule.OverloadedBroker: 200,
	schedule.StoreTrickles: 5000, schedule.DropLargeFrames: 128, schedule.LossyLink: 30,
	schedule.DelayedLink: 50_000,
}

// witness is a schedule in which a kind of fault strikes where it matters.
func witness(k schedule.Kind) *schedule.Schedule {
	f := schedule.Fault{Label: k.String() + "/0", Kind: k, At: time.Second, For: 1500 * time.Millisecond, Target: "leader:t0/0", Size: sizesInTest[k]}
	if k.HasPeer() {
		f.Target, f.Peer = "n1", "n2"
	}
	s := calm(f)
	if k.NeedsTier() {
		makeTiered(s)
		s.Options.Topics[0].Tiered = k != schedule.EnableTiering
	}
	switch k {
	case schedule.WipedDisk: // voters keep their disks
		s.Options.Cluster.Combined = false
	case schedule.BitRot, schedule.MisdirectedWrite: // what was not synced may be gone before it is damaged
		s.Options.Topics[0].FlushMessages = 1
	case schedule.UnregisterBroker: // it may have been the controller
		s.Faults[0].For, s.Options.For = 4*time.Second, 8*time.Second
	case schedule.AddVoter, schedule.RemoveVoter:
		s.Options.Cluster.Voters, s.Options.Cluster.Controllers = 2, 3
		s.Faults[0].Target = "n3"
		if k == schedule.RemoveVoter {
			s.Faults[0].Target = "controller"
		}
	case schedule.CreateWhileStopped: // its session has to end first
		s.Options.Cluster.Session, s.Options.Cluster.Heartbeat = 500*time.Millisecond, 100*time.Millisecond
		s.Faults[0].For, s.Options.For = 4*time.Second, 8*time.Second
	case schedule.UpgradeCluster:
		s.Options.Cluster.Metadata = int(metadata.OldestVersion)
		s.Faults[0].Size = int64(metadata.LatestVersion)
	case schedule.Resize: // a broker must be free
		s.Options.Cluster.Brokers = 4
	case schedule.Rebalance:
		s.Options.Cluster.Brokers, s.Faults[0].Size = 4, schedule.RebalanceDecommission
	case schedule.MoveLogDir:
		s.Options.Cluster.LogDirs = 2
	case schedule.LostPartitionLog: // the broker has to catch up before it may lose a log again
		s.Options.Cluster.Session, s.Options.Cluster.Heartbeat = 1500*time.Millisecond, 300*time.Millisecond
		s.Options.Cluster.QuorumTimeout = time.Second
	case schedule.DamagedFile:
		f := &s.Faults[0]
		f.State, f.Damage = schedule.NodeStopped, schedule.RemovedFile
		f.File = "t0-0/leader-epoch-checkpoint"
		s.Options.Properties = append(s.Options.Properties,
			"log.scrub.bytes.per.second=67108864", "log.scrub.interval.ms=6000")
	case schedule.NeedlessRecover, schedule.ClonedVoter:
		s.Faults[0].Target = "voter"
	case schedule.FewFiles: // a segment has to begin
		s.Options.Topics[0].SegmentBytes = 4096
	case schedule.ElectLeader: // there is something to do when the preferred leader was away
		s.Faults[0].At = 3 * time.Second
		s.Faults = append([]schedule.Fault{{Label: "kill/0", Kind: schedule.Kill, At: time.Second, For: time.Second, Target: "leader:t0/0"}}, s.Faults...)
		s.Options.Cluster.Session, s.Options.Cluster.Heartbeat = 500*time.Millisecond, 100*time.Millisecond
		s.Options.For = 6 * time.Second
	}
	return s
}

// Each kind, where it hits what matters, is seen to have an effect, and the cluster survives it.
func TestEachKindOfFaultHasAnEffect(t *testing.T) {
	for k := range schedule.NumKinds {
		r := Run(witness(k), RunOptions{})
		if r.Verdict() != Passed || r.Stats.Effective[k] != 1 {
			t.Errorf("%s: %s: %s, %d effects\n%s", k, r.Verdict(), r.Reason(), r.Stats.Effective[k], r.Stack)
		}
	}
}

// After its end a fault has hold of nothing: the same one can strike again and has an effect again.
func TestEachKindOfFaultIsOverWhenItEnds(t *testing.T) {
	for k := range schedule.NumKinds {
		s := witness(k)
		if k == schedule.AddPartitions || k == schedule.UpgradeCluster || k == schedule.ElectLeader || k == schedule.Reassign || k == schedule.ThrottledReassign || k == schedule.GrowQuorum || k == schedule.EnableTiering || k.IsVoters() {
			continue // what is done once is not done twice
		}
		if k == schedule.Standby {
			continue // a run has one
		}
		s.Options.For = 12 * time.Second
		again := s.Faults[0]
		again.Label, again.At = k.String()+"/1", 7*time.Second
		s.Faults = append(s.Faults, again)
		if r := Run(s, RunOptions{}); r.Verdict() != Passed || r.Stats.Effective[k] != 2 {
			t.Errorf("%s: %s: %s, %d effects\n%s", k, r.Verdict(), r.Reason(), r.Stats.Effective[k], r.Stack)
		}
	}
}

// The machine loses its power all the same, but no record of it is damaged: a voter has none.
func TestDamageWithoutRecordsHasNoEffect(t *testing.T) {
	for _, k := range []schedule.Kind{schedule.BitRot, schedule.MisdirectedWrite} {
		s := witness(k)
		s.Options.Cluster.Combined = false
		s.Faults[0].Target = schedule.NodeName(schedule.FirstVoter)
		if r := Run(s, RunOptions{}); r.Verdict() != Inconclusive || r.Stats.Effective[k] != 0 {
			t.Errorf("%s: %s: %s, %d effects", k, r.Verdict(), r.Reason(), r.Stats.Effective[k])
		}
	}
}

func TestFaultOfNoSizeHasNoEffect(t *testing.T) {
	for _, f := range []schedule.Fault{{Kind: schedule.SlowDisk, Size: 0}, {Kind: schedule.SlowDisk, Size: 1}, {Kind: schedule.ClockOffset}, {Kind: schedule.ClockDrift}, {Kind: schedule.ClockJump}} {
		s := witness(f.Kind)
		s.Faults[0].Size = f.Size
		if r := Run(s, RunOptions{}); r.Verdict() != Inconclusive || r.Stats.Effective[f.Kind] != 0 {
			t.Errorf("%s of size %d: %s: %s, %d effects", f.Kind, f.Size, r.Verdict(), r.Reason(), r.Stats.Effective[f.Kind])
		}
	}
}

// Each size of a failing disk is noticed: the broker gives its directory up, and is started again when it is repaired.
func TestEachFailureOfADiskIsNoticed(t *testing.T) {
	for _, size := range []int64{schedule.FailedWrites, schedule.FailedSyncs, schedule.FailedWrite, schedule.FailedSync, schedule.ForgottenSync, schedule.FailedAside, schedule.FailedAside + 1, schedule.FailedAside + schedule.ProducersFile, schedule.FailedAsideSync} {
		s := witness(schedule.FailingDisk)
		s.Faults[0].Size = size
		s.Options.Topics[0].FlushMessages, s.Options.Topics[0].SegmentBytes = 1, 4096 // indexes, too, are written all the time
		if r := Run(s, RunOptions{}); r.Verdict() != Passed || r.Stats.Effective[schedule.FailingDisk] != 1 {
			t.Errorf("size %d: %s: %s, %d effects", size, r.Verdict(), r.Reason(), r.Stats.Effective[schedule.FailingDisk])
		}
	}
}

// fsyncgate: what the failed sync was to make durable is gone, the broker gives its disk up, and a new process recovers without a reboot.
func TestFailedSyncIsFinal(t *testing.T) {
	s := witness(schedule.FailingDisk)
	s.Faults[0].Size = schedule.ForgottenSync
	s.Options.Topics[0].FlushMessages = 1
	var offline, kills int
	r := Run(s, RunOptions{Trace: trace.TracerFunc(func(e *trace.Entry) {
		switch e.Kind {
		case "log-dir-failed":
			offline++
		case "killed":
			kills++
		}
	})})
	if r.Verdict() != Passed || r.Stats.Effective[schedule.FailingDisk] != 1 || offline != 1 || kills != 1 {
		t.Errorf("%s: %s, %d effects, %d offline, %d kills", r.Verdict(), r.Reason(), r.Stats.Effective[schedule.FailingDisk], offline, kills)
	}
}

func TestFaultFollowsAnEvent(t *testing.T) {
	kill := schedule.Fault{Label: "kill/0", Kind: schedule.Kill, At: time.Second, For: time.Second, Target: "leader:t0/0"}
	loss := schedule.Fault{Label: "power-loss/0", Kind: schedule.PowerLoss, On: "recovered@struck", Delay: 3 * time.Millisecond, For: time.Second, Target: "struck"}
	pause := schedule.Fault{Label: "pause/0", Kind: schedule.Pause, On: "became-leader", At: 500 * time.Millisecond, For: time.Second, Target: "any"}
	s := calm(kill, loss, pause)
	s.Options.For = 10 * time.Second // an election may take its time
	s.Options.Cluster.Session, s.Options.Cluster.Heartbeat = 500*time.Millisecond, 100*time.Millisecond
	again, err := schedule.ParseSchedule(s.String())
	if err != nil || !reflect.DeepEqual(s, again) {
		t.Fatalf("%v: wrote\n%s\nread\n%s", err, s, again)
	}
	first, second := Run(s, RunOptions{}), Run(again, RunOptions{})
	if first.Verdict() != Passed || first.Stats.Effective[schedule.PowerLoss] != 1 || first.Stats.Effective[schedule.Pause] != 1 {
		t.Errorf("%s: %s %v", first.Verdict(), first.Reason(), first.Stats.Effective)
	}
	if first.Digest != second.Digest {
		t.Errorf("digests %016x and %016x", first.Digest, second.Digest)
	}
}

// A fault that waits has no effect, and none after the heal, if its event does not happen.
func TestFaultWithoutItsEventDoesNothing(t *testing.T) {
	s := calm(schedule.Fault{Label: "kill/0", Kind: schedule.Kill, On: "unclean-election", For: time.Second, Target: "any"})
	if r := Run(s, RunOptions{}); r.Verdict() != Inconclusive || r.Stats.Effective[schedule.Kill] != 0 {
		t.Errorf("%s: %s", r.Verdict(), r.Reason())
	}
}

func TestPlacesMeanTheRightHosts(t *testing.T) {
	s := calm(
		schedule.Fault{Label: "isolate/0", Kind: schedule.Isolate, At: 500 * time.Millisecond, For: 3 * time.Second, Target: "follower:t0/0"},
		schedule.Fault{Label: "delay/0", Kind: schedule.Delay, At: 3 * time.Second, For: time.Millisecond, Target: "struck", Size: 1},
		schedule.Fault{Label: "delay/1", Kind: schedule.Delay, At: 3200 * time.Millisecond, For: time.Millisecond, Target: "outsider:t0/0", Size: 1},
		schedule.Fault{Label: "delay/2", Kind: schedule.Delay, At: 3300 * time.Millisecond, For: time.Millisecond, Target: "leader:t0/0", Size: 1},
	)
	s.Options.Cluster.ReplicaLag = time.Second
	s.Options.Topics[0].Replicas = "1,2,3/2,3,1"
	struck := map[string]string{}
	r := Run(s, RunOptions{Trace: trace.TracerFunc(func(e *trace.Entry) {
		if e.Kind == "fault" && strings.HasPrefix(e.Note, "begins") {
			struck[e.Fault] = strings.TrimPrefix(e.Note, "begins on ")
		}
	})})
	want := map[string]string{"isolate/0": "n2", "delay/0": "n2", "delay/1": "n2", "delay/2": "n1"}
	if r.Verdict() != Passed || !reflect.DeepEqual(struck, want) {
		t.Errorf("%s: %s: struck %v, want %v", r.Verdict(), r.Reason(), struck, want)
	}
}

// Two faults that cut the same way: it is whole when the second has ended, not before.
func TestCutsOfSeveralFaultsAddUp(t *testing.T) {
	long := schedule.Fault{Label: "isolate/0", Kind: schedule.Isolate, At: 500 * time.Millisecond, For: 3 * time.Second, Target: "n1"}
	short := schedule.Fault{Label: "partition/0", Kind: schedule.PartitionTwo, At: 600 * time.Millisecond, For: 100 * time.Millisecond, Target: "n1", Peer: "n2"}
	s := calm(long, short)
	s.Options.Cluster.Session, s.Options.Cluster.Heartbeat = 500*time.Millisecond, 100*time.Millisecond
	var between []string
	r := Run(s, RunOptions{Trace: trace.TracerFunc(func(e *trace.Entry) {
		if e.Kind == "broker-unfenced" && e.Peer == 1 && e.T > 0 {
			between = append(between, trace.Clock(e.T))
		}
	})})
	if r.Verdict() != Passed || r.Stats.Effective[schedule.Isolate] != 1 {
		t.Errorf("%s: %s, unfenced at %v", r.Verdict(), r.Reason(), between)
	}
}

// Whatever the budget allows, of any min.insync.replicas replicas that had a record one has it still.
func TestBudgetLeavesACopyOfWhatIsPromised(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		topic := schedule.TopicOptions{RF: rapid.IntRange(1, 5).Draw(t, "rf"), FlushMessages: rapid.Int64Range(0, 1).Draw(t, "flush")}
		topic.MinISR = rapid.IntRange(1, topic.RF).Draw(t, "min.isr")
		replicas := make([]cluster.Loss, topic.RF)
		for range rapid.IntRange(0, 10).Draw(t, "losses") {
			at := rapid.IntRange(0, topic.RF-1).Draw(t, "replica")
			before := replicas[at]
			replicas[at] = max(before, cluster.Loss(rapid.IntRange(int(cluster.LostPower), int(cluster.LostDisk)).Draw(t, "loss")))
			if !fault.Survives(&topic, replicas) {
				replicas[at] = before
			}
		}
		copies := 0
		for _, l := range replicas {
			if l == cluster.LostNothing || l == cluster.LostPower && topic.FlushMessages == 1 {
				copies++
			}
		}
		if topic.MinISR >= 2 && topic.RF-copies >= topic.MinISR {
			t.Fatalf("%+v: %v lost, which may be all who had a record", topic, replicas)
		}
	})
}

func TestVotersKeepTheirDisks(t *testing.T) {
	s := calm(schedule.Fault{Label: "wiped-disk/0", Kind: schedule.WipedDisk, At: time.Second, For: time.Second, Target: "n1"})
	s.Options.Unbounded = true
	if r := Run(s, RunOptions{}); r.Stats.Effective[schedule.WipedDisk] != 0 {
		t.Errorf("%d effects", r.Stats.Effective[schedule.WipedDisk])
	}
}
