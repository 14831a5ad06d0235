package verdict

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/measure"
	"github.com/lockstep/lockstep/sim/run"
)

// lateFetches counts the successful fetches in the last 30 s before the failed node returns.
type lateFetches struct {
	*clients
	fetches, records int
}

func (l *lateFetches) Fetched(consumer, records int, t scheduler.Instant) {
	l.clients.Fetched(consumer, records, t)
	if t < l.back && l.back.Sub(t) < 30*time.Second {
		l.fetches, l.records = l.fetches+1, l.records+records
	}
}

func TestBelowMinISRReadsSucceedWithoutNewRecords(t *testing.T) {
	for _, acks := range []string{"all", "1"} {
		q := topic("replication.factor", "2", "min.insync.replicas", "2")
		q.Acks = acks
		s := read(t, q).Setup.Schedule(Process, time.Minute, 1)
		l := &lateFetches{clients: &clients{Watch: measure.New(s), schedule: s}}
		var out Outcome
		l.tell(&out, run.Run(s, run.RunOptions{Watch: l}))
		waits := acks == "all"
		if l.fetches == 0 || l.records > 0 || out.Reads.UntilBack || out.Writes.UntilBack != waits {
			t.Errorf("acks=%s: %d fetches with %d records, %+v", acks, l.fetches, l.records, out)
		}
	}
}
