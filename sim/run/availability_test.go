package run

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/schedule"
)

// lightCluster has brokers n1 to n4, controllers of their own, and one partition that n1 leads.
const lightCluster = `
seed 1
for 24s
settle 90s
cluster brokers=4 voters=3 combined=false session=6s heartbeat=1s request.timeout=2s
topic name=t0 partitions=1 rf=3 min.isr=2 segment.bytes=1048576 replicas=1,2,3
`

const (
	slowProducer  = "producer interval=300ms\n"
	plainGroup    = "offsets\ngroup members=2 session=1500ms rebalance=1s commit=2s\n"
	quotaClients  = "producer interval=100ms size=400 quota=2000\nconsumer max.bytes=500 quota=700\n"
	throttledMove = `
property replica.fetch.max.bytes=1200
property replication.quota.window.num=3
producer interval=25ms size=1000 keep=1-100
fault label=move kind=throttled-reassign at=4s for=20s target=leader:t0/0 size=512004 side=leader
`
)

func lightSchedule(t *testing.T, lines string) *schedule.Schedule {
	t.Helper()
	s, err := schedule.ParseSchedule(lightCluster + lines)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// secretly does something that no fault accounts for, when the cluster has been calm for a while.
func secretly(do func(r *run)) func(r *run) {
	return func(r *run) { r.world.After(8*time.Second, func() { do(r) }) }
}

// deriveBoundsFrom gives a run the bounds of another schedule.
func deriveBoundsFrom(t *testing.T, s *schedule.Schedule, r *run) {
	t.Helper()
	other, err := NewStage(s, nil)
	if err != nil {
		t.Fatal(err)
	}
	r.availability.Begin(&s.Options, other.r.cluster.Present()[0].Config())
}

// Each case passes as it is written. It must fail when the nodes get a property that the bounds
// are not told of, or when something happens that no fault accounts for.
func TestEachAvailabilityCheckerFires(t *testing.T) {
	for _, c := range []struct {
		checker, says, lines string
		hidden               string
		told                 string // replaces lines for the bounds
		lie                  func(r *run)
	}{
		{
			checker: "A1", says: "has not fenced broker 4",
			lines:  slowProducer + "fault label=f kind=kill at=1s target=n4 permanent=true",
			hidden: "broker.session.timeout.ms=8000",
		}, {
			checker: "A1", says: "has kept the healthy broker 4 fenced",
			lines: slowProducer + "fault label=f kind=kill at=1s target=n3 permanent=true",
			lie:   func(r *run) { r.cluster.Net.Clog("n4", r.cluster.Controller().Name) },
		}, {
			checker: "A2", says: "no active controller",
			lines:  slowProducer + "fault label=f kind=kill at=1s target=controller permanent=true",
			hidden: "controller.quorum.fetch.timeout.ms=15000",
		}, {
			checker: "A2", says: "has not found the active controller",
			lines:  slowProducer + "fault label=f kind=pause at=1s target=controller permanent=true",
			hidden: "controller.quorum.request.timeout.ms=20000",
		}, {
			checker: "A3", says: "t0-0 has had no leader",
			lines: slowProducer + "fault label=f kind=clean-restart at=9s target=n1 permanent=true",
			lie:   secretly(func(r *run) { r.cluster.Net.Clog(r.cluster.Controller().Name, "n4") }),
		}, {
			checker: "A3", says: "still leads t0-0 after its controlled shutdown",
			lines:  slowProducer + "fault label=f kind=clean-restart at=9s target=n1 permanent=true",
			hidden: "controlled.shutdown.enable=false",
		}, {
			checker: "A3", says: "controlled shutdown of node 1 has not ended",
			lines: slowProducer + "fault label=f kind=clean-restart at=9s target=n1 permanent=true",
			lie: func(r *run) {
				r.world.After(9*time.Second, r.cluster.ByID(1).Disk.Freeze)
			},
		}, {
			checker: "A4", says: "has kept broker 2 in the ISR",
			lines:  slowProducer + "cluster lag=1s\nfault label=f kind=frozen-disk at=1s for=20s target=n2",
			hidden: "replica.lag.time.max.ms=5000",
		}, {
			checker: "A4", says: "has kept broker 2 in the ISR", // the slow link carries no metadata
			lines: slowProducer + "cluster lag=1s\nfault label=f kind=frozen-disk at=1s for=20s target=n2\n" +
				"fault label=g kind=slow-link at=1s for=20s target=n1 peer=n3 size=100000",
			hidden: "replica.lag.time.max.ms=5000",
		}, {
			checker: "A5", says: "of p0", // only another client has a fault
			lines: slowProducer + slowProducer + "fault label=f kind=partition at=1s for=23s target=p1 peer=n1",
			lie:   secretly(func(r *run) { r.cluster.Net.Clog("n1", "p0") }),
		}, {
			checker: "A5", says: "of p0", // no message uses the link
			lines: slowProducer + "fault label=f kind=partition at=1s for=23s target=n3 peer=n4\n" +
				"fault label=g kind=kill for=500ms target=n4",
			lie: secretly(func(r *run) { r.cluster.Net.Clog("n1", "p0") }),
		}, {
			checker: "A5", says: "has not acknowledged", lines: slowProducer,
			lie: secretly(func(r *run) { r.cluster.Net.Clog("n1", "p0") }),
		}, {
			checker: "A6", says: "has kept a member of group g0",
			lines: slowProducer + "offsets\ngroup members=2 session=15s rebalance=1s protocol=consumer\n" +
				"fault label=f kind=isolate at=7s for=17s target=m0",
			told: slowProducer + "offsets\ngroup members=2 session=3s rebalance=1s protocol=consumer\n",
		}, {
			checker: "A6", says: "the rebalance of group g0 has not finished",
			lines:  slowProducer + "offsets\ngroup members=2 session=1500ms rebalance=1s protocol=consumer\n",
			hidden: "group.consumer.assignment.interval.ms=15000",
		}, {
			checker: "A7", says: "has been open", lines: "transactions\ntxn timeout=1s hold=60s",
			hidden: "transaction.abort.timed.out.transaction.cleanup.interval.ms=20000",
		}, {
			checker: "A8", says: "became resigned", lines: slowProducer,
			lie: secretly(func(r *run) {
				n := r.cluster.Controller()
				n.Loop.After(0, func() { n.Broker.Raft().Resign(n.Broker.Controller().Epoch()) })
			}),
		}, {
			checker: "A8", says: "shrank from [1 2 3] to [1 3]", lines: slowProducer + "cluster lag=1s",
			lie: secretly(func(r *run) { r.cluster.Net.Clog("n1", "n2") }),
		}, {
			checker: "A8", says: "fenced the healthy broker 4", lines: slowProducer,
			lie: secretly(func(r *run) { r.cluster.Net.Clog("n4", r.cluster.Controller().Name) }),
		}, {
			checker: "A8", says: "after its own pause",
			lines: slowProducer + "cluster voters=1\nfault label=f kind=pause at=1s for=8s target=n101",
			lie: func(r *run) {
				fenced := &event.Event{Kind: event.BrokerFenced, Peer: 4}
				r.world.After(9100*time.Millisecond, func() { r.Observe(101, fenced) })
			},
		}, {
			checker: "A8", says: "though that follower has kept up", lines: slowProducer + "cluster lag=1s",
			lie: secretly(func(r *run) {
				p := r.cluster.Registration(event.Partition{Topic: "t0"})
				r.Observe(1, &event.Event{
					Kind: event.IsrProposed, Partition: p.Key(), Offset: int64(p.PartitionEpoch), Note: "1,3",
				})
			}),
		}, {
			checker: "A9", says: "rebalanced group g0", lines: slowProducer + plainGroup,
			lie: secretly(func(r *run) {
				r.Observe(1, &event.Event{Kind: event.RebalanceBegan, Group: "g0", Reason: event.ReasonTopics})
			}),
		}, {
			checker: "A9", says: "expired the live member", lines: slowProducer + plainGroup,
			lie: secretly(func(r *run) {
				n := r.cluster.Leader(r.schedule.Options.HomeOf("g0"))
				g, _ := n.Broker.InspectGroup("g0")
				r.Observe(n.ID, &event.Event{Kind: event.MemberExpired, Group: "g0", Member: g.Members[0].ID})
			}),
		}, {
			checker: "A10", says: "let c0 move", lines: "producer interval=100ms size=400\n" +
				"consumer max.bytes=500 quota=700", hidden: "quota.window.size.seconds=1000",
		}, {
			checker: "A10", says: "starved p0", lines: quotaClients,
			lie: func(r *run) { r.cluster.Net.SetBandwidth("p0", "n1", 600) },
		}, {
			checker: "A11", says: "broker 4 copied", lines: throttledMove,
			hidden: "replication.quota.window.size.seconds=1000",
		}, {
			checker: "A11", says: "broker 4 is starved", lines: throttledMove,
			lie: func(r *run) { r.cluster.Net.SetBandwidth("n1", "n4", 500) },
		},
	} {
		t.Run(c.checker+" "+c.says, func(t *testing.T) {
			s := lightSchedule(t, c.lines)
			r := Run(s, RunOptions{})
			if len(r.Violations) > 0 || r.Bug != "" || r.Stats.Compared[c.checker] == 0 {
				t.Fatalf("as written: %s %s, compared %v", r.Verdict(), r.Reason(), r.Stats.Compared)
			}
			told := lightSchedule(t, cmp.Or(c.told, c.lines))
			if c.hidden != "" {
				s = lightSchedule(t, c.lines+"\nproperty "+c.hidden)
			}
			r = Run(s, RunOptions{lie: func(r *run) {
				deriveBoundsFrom(t, told, r)
				if c.lie != nil {
					c.lie(r)
				}
			}})
			// Two rules of a checker may report the same event.
			says := func(v Violation) bool { return strings.Contains(v.Text, c.says) }
			if !slices.ContainsFunc(r.Violations, says) || r.Violations[0].Checker != c.checker {
				t.Errorf("%s: %s", r.Verdict(), r.Reason())
			}
		})
	}
}

// After each of these, a leader that ignores its producer must be noticed again.
func TestBoundsApplyAgainAfterAChange(t *testing.T) {
	for _, lines := range []string{
		"fault label=f kind=reassign at=1s for=1s target=leader:t0/0 size=2",
		"fault label=f kind=alter-config at=1s for=1s target=leader:t0/0",
		"fault label=f kind=wiped-disk at=1s for=1s target=n3",
		"fault label=f kind=partition at=1s for=2s target=n1 peer=n2",
		"cluster configs=500ms",
		"property log.retention.ms=-1",
	} {
		// I13 would report the missing checkpoint first.
		const rareCheckpoints = "property replica.high.watermark.checkpoint.interval.ms=120000\n"
		s := lightSchedule(t, slowProducer+rareCheckpoints+lines)
		if r := Run(s, RunOptions{}); r.Verdict() != Passed {
			t.Errorf("%s: %s: %s", lines, r.Verdict(), r.Reason())
		}
		r := Run(s, RunOptions{lie: secretly(func(r *run) {
			r.cluster.Leader(event.Partition{Topic: "t0"}).Disk.Freeze()
		})})
		if r.Verdict() != Violated || r.Violations[0].Checker != "A5" {
			t.Errorf("%s, and a frozen disk: %s: %s", lines, r.Verdict(), r.Reason())
		}
	}
}

func TestBoundsCountAsAppliedOnlyAfterTheLastChange(t *testing.T) {
	const late = "fault label=f kind=kill at=23s for=1s target=n2\n"
	for lines, want := range map[string]int{"": 1, late: 0, late + "idle 6s": 1} { // order: each alone
		r := Run(lightSchedule(t, slowProducer+lines), RunOptions{})
		var one, sum Stats
		one.Add(&r.Stats)
		sum.Add(&one)
		sum.Add(&r.Stats)
		if r.Verdict() != Passed || sum.BoundsApplied != 2*want || sum.ComparedIn["A8"] != 2 {
			t.Errorf("%q: %s; applied in %d, compared in %v", lines, r.Verdict(), sum.BoundsApplied,
				sum.ComparedIn)
		}
	}
}

// The leader cannot commit, and need not: an operator has raised min.insync.replicas.
func TestBoundsUseTheCurrentMinISR(t *testing.T) {
	r := Run(lightSchedule(t, slowProducer+"fault label=k kind=kill at=1s for=22s target=n3\n"+
		"fault label=c kind=alter-config at=1s for=22s target=leader:t0/0"), RunOptions{})
	if r.Verdict() != Passed || r.Stats.Compared["A8"] == 0 {
		t.Errorf("%s: %s; compared %v", r.Verdict(), r.Reason(), r.Stats.Compared)
	}
}

func TestAPermanentFaultLastsIfTheClusterSurvivesIt(t *testing.T) {
	for lines, want := range map[string]string{
		"fault label=a kind=kill at=1s target=n1 permanent=true":          "n1",
		"fault label=a kind=power-loss at=1s target=n1 permanent=true":    "n1",
		"fault label=a kind=pause at=1s target=n2 permanent=true":         "n2",
		"fault label=a kind=isolate at=1s target=n101 permanent=true":     "n101",
		"fault label=a kind=clean-restart at=1s target=n1 permanent=true": "n1",
		"fault label=a kind=failing-disk at=1s target=n1 permanent=true":  "n1",
		"fault label=a kind=kill at=1s for=1h target=n1":                  "",
		// The partition needs two of its three replicas.
		"fault label=a kind=kill at=1s target=n1 permanent=true\n" +
			"fault label=b kind=kill at=2s target=n2 permanent=true": "n1",
	} {
		var played *run
		r := Run(lightSchedule(t, slowProducer+"consumer\n"+lines), RunOptions{lie: func(r *run) { played = r }})
		var down []string
		for _, n := range played.cluster.Machines {
			if !n.Up() {
				down = append(down, n.Name)
			}
		}
		if r.Verdict() != Passed || strings.Join(down, ",") != want {
			t.Errorf("%s: %s %s; down at the end: %v", lines, r.Verdict(), r.Reason(), down)
		}
	}
}
