package run

import "testing"

// The encore times the acknowledgements, and the idle time applies all availability bounds.
func TestBoundsAllowForTheDistanceBetweenRacks(t *testing.T) {
	r := Run(mustParse(t, `for 12s
settle 1m
idle 10s
encore true
cluster brokers=3 racks=3 session=3s heartbeat=500ms
distance rtt=200ms
topic name=t partitions=1 rf=3 min.isr=2 segment.bytes=1048576 replicas=2,3,1
producer acks=-1 idempotent=true interval=500ms
fault kind=kill at=2s for=6s target=n2
`), RunOptions{})
	if r.Verdict() != Passed {
		t.Errorf("%s: %s", r.Verdict(), r.Reason())
	}
}
