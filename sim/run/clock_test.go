package run

import (
	"testing"

	"github.com/lockstep/lockstep/sim/schedule"
)

// The leader's clock is four minutes fast, which is within clock.max.skew.ms.
const fastLeader = `seed 1
for 5s
settle 30s
cluster brokers=3 voters=3 combined=true retention.check=200ms
property clock.max.skew.ms=300000
topic name=t0 partitions=1 rf=3 min.isr=2 segment.bytes=1024 retention=2m
producer acks=-1 idempotent=true interval=100ms records=2 size=130
fault label=clock-offset/0 kind=clock-offset at=1s for=3s target=leader:t0/0 size=240000
`

func TestAFastClockDoesNotMakeRetentionEarly(t *testing.T) {
	s, err := schedule.ParseSchedule(fastLeader)
	if err != nil {
		t.Fatal(err)
	}
	r := Run(s, RunOptions{})
	if r.Verdict() != Passed || r.Stats.Features[Retention] > 0 {
		t.Errorf("%s: %s; retention has deleted records: %t",
			r.Verdict(), r.Reason(), r.Stats.Features[Retention] > 0)
	}
}
