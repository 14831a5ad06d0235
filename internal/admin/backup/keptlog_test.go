package backup

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/internal/admin/seam"
)

type stoppedClock struct {
	seam.Host
	now time.Time
}

func (c *stoppedClock) Now() time.Time { return c.now }

type discardingLog struct {
	StoredLog
	isEmptied bool
}

func (*discardingLog) Append([]record.Batch) error { return nil }
func (*discardingLog) SkipTo(int64) error          { return nil }

func (l *discardingLog) Truncate(offset int64, _ string) error {
	l.isEmptied = offset == 0
	return nil
}

// The time passes within one attempt to catch up.
func TestALateGapInACompactedLogIsNeverSilent(t *testing.T) {
	for _, isFirstCopy := range []bool{false, true} {
		clock, log := &stoppedClock{}, &discardingLog{}
		k := &keptLog{host: clock, log: log, deleteRetention: time.Hour, isFirstCopy: isFirstCopy}
		l := newLogCopy(event.Partition{Topic: "t"}, [16]byte{1}, k)
		k.copy, l.isCompacted, l.epoch = l, true, 0
		f := &Follower{backup: &backup{logs: []*logCopy{l}}}
		if err := l.skipTo(10); err != nil || f.Remarks() != nil {
			t.Fatalf("a gap in time is reported: %v", err)
		}
		clock.now = clock.now.Add(2 * time.Hour)
		err, remarks := l.skipTo(20), f.Remarks()
		startsOver := err != nil && log.isEmptied
		if isFirstCopy == startsOver || isFirstCopy != (remarks != nil) {
			t.Errorf("first copy: %t; emptied: %t, %v, %q", isFirstCopy, log.isEmptied, err, remarks)
		}
	}
}
