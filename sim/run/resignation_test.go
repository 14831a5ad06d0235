package run

import (
	"slices"
	"testing"
)

// The round trip is too long for the timeouts, so links stall for a while, and must recover.
const resignsWithoutAFault = `seed 72
for 7.2s
settle 90s
idle 4.3s
cluster brokers=3 voters=1 session=1.5s heartbeat=300ms lag=1s racks=3
distance rtt=300ms
property broker.fast.failover.enable=true
property broker.silence.timeout.ms=500
property leader.cut.off.handover.enable=true
topic name=t0 partitions=1 rf=3 min.isr=2 segment.bytes=1048576
offsets partitions=1 rf=3 min.isr=2
shares members=2 lock=1s partitions=1 rf=3 min.isr=2
letters partitions=1 rf=3 min.isr=2
`

func TestResignationUnderTightTimeoutsIsExempt(t *testing.T) {
	r := Run(mustParse(t, resignsWithoutAFault), RunOptions{})
	if r.Verdict() == Broken || r.Verdict() == Violated {
		t.Errorf("%s: %s", r.Verdict(), r.Reason())
	}
	if !slices.ContainsFunc(r.Unchecked, func(g Gap) bool {
		return g.Waiver == "timeout-tight" && slices.Contains(g.Checkers, "A15")
	}) {
		t.Errorf("not checked: %+v", r.Unchecked)
	}
}
