package lesson

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/sim/schedule"
)

// greedy is a run that would take hours, and gigabytes.
const greedy = `seed 1
for 1h
settle 1m
topic name=orders partitions=1 rf=3 min.isr=2 segment.bytes=1048576
producer interval=1us records=100 size=10000
`

func TestARunThatAsksForTooMuchIsEnded(t *testing.T) {
	for _, c := range []struct {
		limit Limit
		text  string
		want  string
	}{
		{Limit{Time: 100 * time.Millisecond}, greedy, "the time limit of 100ms"},
		{Limit{Memory: 50 << 20, Time: 20 * time.Second}, greedy, "the memory limit of 50 MB"},
		{Limit{Interrupted: func() bool { return true }}, greedy, "interrupted"},
		{Limit{}, strings.Replace(greedy, "size=10000", "size=100000000", 1), "batches of 100 records of 100000000 bytes"},
		{Limit{}, strings.Replace(greedy, "partitions=1", "partitions=1000000", 1), "topic orders: 1000000 partitions"},
	} {
		s, err := schedule.ParseSchedule(c.text)
		if err == nil {
			_, err = c.limit.watch(s)
		}
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v, not %q", err, c.want)
		}
	}
	if p, err := All()[0].Play(DefaultLimit); err != nil || len(p.Wrong) > 0 {
		t.Errorf("the run after them: %v", err)
	}
}
