package run

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/trace"
)

// distantStandby loses its source at 7.5 s. The source returns and acknowledges more records. The
// distances are those from the standby to the source and to the producer.
const distantStandby = `seed %d
for 20s
settle 1m
cluster brokers=3 voters=3 combined=true racks=3
rack name=r1 hosts=n1,n2,n3
rack name=r3 hosts=p0
distance from=r1 to=r2 rtt=%s
distance from=r3 to=r2 rtt=%s
topic name=t0 partitions=2 rf=3 min.isr=2
producer acks=-1 idempotent=true interval=20ms records=3 size=20
fault label=standby kind=standby for=7.5s target=n1 rack=r2
fault kind=kill at=7.5s for=8s target=n1
fault kind=kill at=7.5s for=8s target=n2
fault kind=kill at=7.5s for=8s target=n3
`

// standbyRun is a run of distantStandby, as its producer and its trace saw it.
type standbyRun struct {
	Nobody
	*Result
	began  scheduler.Instant
	acked  []time.Duration // for each record
	cuts   []time.Duration // when the lead had each
	faults int             // of the followers
}

func (s *standbyRun) Began(t scheduler.Instant) { s.began = t }

func (s *standbyRun) Acked(_, records int, t scheduler.Instant) {
	s.acked = append(s.acked, slices.Repeat([]time.Duration{t.Sub(s.began)}, records)...)
}

func (s *standbyRun) Trace(e *trace.Entry) {
	switch e.Kind {
	case "standby-cut":
		s.cuts = append(s.cuts, e.T.Sub(s.began))
	case "standby-crashed", "standby-disk-full":
		s.faults++
	}
}

// ackedSince counts the records from a time until the source has failed.
func (s *standbyRun) ackedSince(from time.Duration) int64 {
	first, _ := slices.BinarySearch(s.acked, from)
	end, _ := slices.BinarySearch(s.acked, 8*time.Second)
	return int64(end - first)
}

func runStandby(t *testing.T, seed int, toSource, toProducer time.Duration) *standbyRun {
	t.Helper()
	plan, err := schedule.ParseSchedule(fmt.Sprintf(distantStandby, seed, toSource, toProducer))
	if err != nil {
		t.Fatal(err)
	}
	s := &standbyRun{}
	s.Result = Run(plan, RunOptions{Watch: s, Trace: s})
	if s.Verdict() != Passed || len(s.Takeovers) != 1 {
		t.Fatalf("seed %d: %s: %s; takeovers %v", seed, s.Verdict(), s.Reason(), s.Takeovers)
	}
	return s
}

func TestStandbyInARackCutsOnceASecondWithoutFaults(t *testing.T) {
	for seed := 1; seed <= 4; seed++ {
		s := runStandby(t, seed, 10*time.Millisecond, 0)
		if len(s.cuts) != 8 || s.faults > 0 {
			t.Errorf("seed %d: cuts at %v, and %d faults", seed, s.cuts, s.faults)
		}
	}
}

func TestTakeoverLosesTheRecordsAfterTheLastCut(t *testing.T) {
	for seed := 1; seed <= 4; seed++ {
		s := runStandby(t, seed, 10*time.Millisecond, 0)
		last := s.cuts[len(s.cuts)-1]
		least, most := s.ackedSince(last), s.ackedSince(last.Truncate(time.Second))
		if lost := s.Takeovers[0].Lost; least == 0 || lost < least || lost > most {
			t.Errorf("seed %d: lost %d records, want %d to %d", seed, lost, least, most)
		}
	}
}

func TestDistanceDelaysCutsAndTakeover(t *testing.T) {
	const toSource, toProducer = 100 * time.Millisecond, time.Second
	near, far := runStandby(t, 1, 0, 0), runStandby(t, 1, toSource, toProducer)
	if far.cuts[0] < near.cuts[0]+2*toSource {
		t.Errorf("the first cut is at %s, and from nearby at %s", far.cuts[0], near.cuts[0])
	}
	a, b := near.Takeovers[0], far.Takeovers[0]
	if b.Lost <= a.Lost || b.Outage < a.Outage+toProducer/2 {
		t.Errorf("the takeover is %+v, and from nearby %+v", b, a)
	}
	again := runStandby(t, 1, toSource, toProducer)
	if again.Digest != far.Digest || again.Takeovers[0] != b {
		t.Errorf("a second run has %+v, the first %+v", again.Takeovers[0], b)
	}
}

func TestOnlyAStandbyHasARackAndItMustExist(t *testing.T) {
	for _, c := range [][3]string{
		{"rack=r2", "rack=r4", `no rack "r4"`},
		{"target=n2", "target=n2 rack=r2", "only standby has a rack"},
	} {
		text := strings.Replace(fmt.Sprintf(distantStandby, 1, "1ms", "1ms"), c[0], c[1], 1)
		if _, err := schedule.ParseSchedule(text); !strings.Contains(fmt.Sprint(err), c[2]) {
			t.Errorf("%s: %v, want %s", c[1], err, c[2])
		}
	}
}

func TestMessagesOfAStandbyNameItsNodes(t *testing.T) {
	plan, err := schedule.ParseSchedule(fmt.Sprintf(distantStandby, 1, "1ms", "1ms"))
	if err != nil {
		t.Fatal(err)
	}
	hosts := map[string]bool{}
	Run(plan, RunOptions{Messages: true, Trace: trace.TracerFunc(func(e *trace.Entry) {
		if e.Kind == trace.Sent {
			hosts[HostName(&plan.Options, e.Node)] = true
		}
	})})
	if !hosts["standby0"] || !hosts["standby2"] || hosts["s0"] {
		t.Errorf("the senders are %v", hosts)
	}
}
