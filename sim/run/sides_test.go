package run

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/trace"
)

const twoSides = `for 14s
settle 1m
cluster brokers=3 voters=3 combined=false session=2s heartbeat=500ms request.timeout=1s
topic name=t partitions=1 rf=3 min.isr=2 segment.bytes=1048576 replicas=1,2,3
producer acks=-1 idempotent=true interval=200ms
producer acks=-1 idempotent=true interval=200ms
`

func mustParse(t *testing.T, text string) *schedule.Schedule {
	t.Helper()
	s, err := schedule.ParseSchedule(text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// acksBetween counts each producer's acknowledgements from 2 s to 13 s.
type acksBetween struct {
	Nobody
	began scheduler.Instant
	acked [2]int
}

func (w *acksBetween) Began(t scheduler.Instant) { w.began = t }

func (w *acksBetween) Acked(producer, records int, t scheduler.Instant) {
	if since := t.Sub(w.began); since > 2*time.Second && since < 13*time.Second {
		w.acked[producer] += records
	}
}

func TestSplitWithASideSeparatesClientsToo(t *testing.T) {
	s := mustParse(t, twoSides+"fault label=x kind=split at=1s for=12s target=n1 side=n1,p0")
	w := &acksBetween{}
	r := Run(mustParse(t, s.String()), RunOptions{Watch: w})
	if r.Verdict() != Passed || w.acked[0] != 0 || w.acked[1] == 0 {
		t.Errorf("%s %s; acknowledged on each side: %v", r.Verdict(), r.Reason(), w.acked)
	}
}

func TestInvalidSidesAreRejected(t *testing.T) {
	for fields, want := range map[string]string{
		"kind=split side=n1,p7":                         `no host "p7"`,
		"kind=split side=n1 size=3":                     "size=3",
		"kind=split side=n1,n2,n3,n101,n102,n103,p0,p1": "the other side is empty",
		"kind=kill side=n1":                             "have a side",
	} {
		_, err := schedule.ParseSchedule(twoSides + "fault label=x target=n1 " + fields)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", fields, err)
		}
	}
}

// isrs collects the ISR of each partition as the controller first wrote it.
type isrs map[string]string

func (all isrs) Trace(e *trace.Entry) {
	if isr, ok := strings.CutPrefix(e.Note, "isr="); ok && all[e.Partition] == "" {
		all[e.Partition], _, _ = strings.Cut(isr, " ")
	}
}

func TestReplicasArePlacedInDifferentRacks(t *testing.T) {
	s := mustParse(t, `for 1s
settle 1m
cluster brokers=6 voters=1 combined=false racks=3
topic name=t partitions=12 rf=3 min.isr=2 segment.bytes=1048576
producer acks=-1`)
	placed := isrs{}
	if r := Run(s, RunOptions{Trace: placed}); r.Verdict() != Passed || len(placed) != 12 {
		t.Fatalf("%s %s: %v", r.Verdict(), r.Reason(), placed)
	}
	for partition, isr := range placed {
		racks := map[string]bool{}
		for id := range strings.SplitSeq(isr, ",") {
			racks[schedule.RackOf(&s.Options.Cluster, int32(id[0]-'0'))] = true
		}
		if len(racks) != 3 {
			t.Errorf("%s is on brokers %s", partition, isr)
		}
	}
}

func TestAKilledMemberExpiresAndJoinsAgain(t *testing.T) {
	for seed, group := range []string{"", "protocol=consumer", "static=true", "churn=2s"} {
		for _, down := range []string{"200ms", "6s"} {
			s := mustParse(t, fmt.Sprintf(`seed %d
for 16s
settle 1m
cluster brokers=3 voters=1 combined=false session=2s heartbeat=500ms
topic name=t partitions=2 rf=3 min.isr=2 segment.bytes=1048576
producer acks=-1 idempotent=true interval=200ms
offsets
group members=2 session=3s commit=2s %s
fault label=x kind=kill at=7s for=%s target=m0
fault label=y kind=kill at=7s for=%[3]s target=m1`, seed, group, down))
			r := Run(s, RunOptions{})
			if r.Verdict() != Passed || r.Stats.Effective[schedule.Kill] == 0 ||
				r.Stats.Read <= r.Stats.Acked {
				t.Errorf("%q, down for %s: %s %s; %d records read, %d acknowledged",
					group, down, r.Verdict(), r.Reason(), r.Stats.Read, r.Stats.Acked)
			}
		}
	}
}
