package run

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/sim/schedule"
)

// The only replica of __remote_log_metadata loses its disk, so the consumer waits for ever.
const neverSettles = `for 12s
settle 30s
cluster session=1.5s heartbeat=300ms lag=1s retention.check=200ms voters=1 combined=false
tiered interval=250ms rf=1 min.isr=1
topic name=t0 partitions=1 rf=3 min.isr=2 segment.time=1s tiered=true local.retention=1ms
producer acks=-1 idempotent=true interval=50ms
consumer wait=500ms
fault label=w kind=wiped-disk at=8s for=1s target=leader:__remote_log_metadata/0
`

var failsAtEnd = Checker{Name: "own", Start: func(c *Check) {
	c.AtEnd(func() { c.Expect(false, "seen") })
}}

func lacksAudit(r *Result, isInconclusive bool) bool {
	return slices.ContainsFunc(r.Unchecked, func(g Gap) bool {
		return g.Phase == "audit" && g.Inconclusive == isInconclusive &&
			slices.Contains(g.Checkers, "H1")
	})
}

func TestRunWithoutItsFinalChecksIsInconclusive(t *testing.T) {
	plain := mustParse(t, neverSettles)
	for _, s := range []*schedule.Schedule{plain, WithCheckers(plain, failsAtEnd)} {
		r := Run(s, RunOptions{})
		if r.Verdict() != Inconclusive || !strings.Contains(r.Reason(), "__remote_log_metadata") {
			t.Errorf("%s: %s", r.Verdict(), r.Reason())
		}
		if !lacksAudit(r, true) {
			t.Errorf("unchecked: %+v", r.Unchecked)
		}
	}
}

func TestCompleteRunLacksNoPhase(t *testing.T) {
	r := Run(withKill(), RunOptions{})
	hasPhase := func(g Gap) bool { return g.Phase != "" || g.Inconclusive }
	if r.Verdict() != Passed || slices.ContainsFunc(r.Unchecked, hasPhase) {
		t.Errorf("%s; unchecked: %+v", r.Verdict(), r.Unchecked)
	}
}

func TestRecordingSaysThatItHasNoFinalChecks(t *testing.T) {
	s := mustParse(t, "for 1s\nsettle 0s\nlive brokers=127.0.0.1:9092,127.0.0.1:9093,127.0.0.1:9094\n")
	if r := Run(s, RunOptions{}); r.Verdict() != Passed || !lacksAudit(r, false) {
		t.Errorf("%s: %s; unchecked: %+v", r.Verdict(), r.Reason(), r.Unchecked)
	}
	r := Run(WithCheckers(s, failsAtEnd), RunOptions{})
	if r.Verdict() != Inconclusive || !strings.Contains(r.Reason(), recordingEnds) {
		t.Errorf("with a custom final check: %s: %s", r.Verdict(), r.Reason())
	}
}
