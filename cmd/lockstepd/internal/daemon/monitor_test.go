package daemon

import (
	"testing"
	"time"
)

func TestStuckLoopIsSeen(t *testing.T) {
	m := &monitor{began: time.Now().Add(-time.Minute)}
	m.turned.Store(int64(time.Minute))
	if against := m.stuck(); against != nil {
		t.Errorf("it turned just now: %v", against)
	}
	m.turned.Store(int64(40 * time.Second))
	if against := m.stuck(); len(against) != 1 || against[0] != "the event loop has been stalled for 20s" {
		t.Errorf("it last turned 20 s ago: %v", against)
	}
}
