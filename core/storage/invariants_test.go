package storage

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/invariant"
)

func TestAssertionsRejectAnUnsafeCheckpoint(t *testing.T) {
	for want, s := range map[string]saved{
		"the recovery point covers records without an fsync": {recoveryPoint: 2},
		"a checkpoint deletes records":                       {logStart: 3},
		"the log start is ahead of the fsync":                {logStart: 2},
		"a checkpoint commits records":                       {highWatermark: 3},
	} {
		t.Run(want, func(t *testing.T) {
			n := newNode(t, 1)
			l := n.smallLog(n.smallManager())
			n.append(l, batch(0, 0, 1, 10, 1), 0)
			n.must("flush", l.Flush)
			n.append(l, batch(0, 0, 1, 10, 1), 0)
			l.SetHighWatermark(2)
			l.AdvanceLogStart(2)
			l.checkSaved(saved{recoveryPoint: 1, logStart: 1, highWatermark: 2}) // the limits
			defer func() {
				x := recover()
				if v, _ := x.(invariant.Violation); !strings.Contains(v.Text, want) {
					t.Errorf("got panic %v", x)
				}
			}()
			l.checkSaved(s)
		})
	}
}
