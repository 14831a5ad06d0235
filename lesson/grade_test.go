package lesson

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

func TestAnExtremeValueIsNoCaseForTheTeacher(t *testing.T) {
	const rejected, extreme = "cannot start with these settings: ", "less extreme values: "
	for _, c := range []struct{ lesson, verb, key, value, want string }{
		{"04-high-watermark", "cluster", "lag", "100ms", rejected + "replica.fetch.wait.max.ms"},
		{"11-transactions", "txn", "timeout", "1h", extreme + "x0 was answered INVALID_TRANSACTION"},
		{"14-pacelc", "cluster", "link.delay", "2s", extreme + "the cluster did not form"},
		{"16-rebalance", "group", "commit", "10m", extreme + "after the heal"},
		{"16-rebalance", "group", "session", "1h", extreme + "m0 received INVALID_SESSION_TIMEOUT"},
		{"18-bad-node", "property", "clock.max.skew.ms", "2s", rejected},
		{"19-half-broken", "property", "broker.fast.failover.enable", "1", rejected},
	} {
		l := Find(c.lesson)
		s, err := schedule.ParseSchedule(withKey(l.Begin(1).String(), c.verb, c.key, c.value))
		if err != nil {
			t.Fatal(err)
		}
		g, err := l.Grade(s, Limit{})
		got := strings.Join(g.Why, "; ")
		if err != nil {
			got = err.Error()
		}
		if g.Passed || !strings.Contains(got, c.want) || strings.Contains(got, "teacher") {
			t.Errorf("%s with %s=%s: %s", c.lesson, c.key, c.value, got)
		}
	}
	if isOfSettings(run.Violation{Promise: "P1", Text: "P1 broken: record 3 is lost"}) {
		t.Error("a lost record is blamed on the settings")
	}
}
