package storage

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
)

// casesOf returns the cases with which a node has opened a partition's log.
func casesOf(n *node, p event.Partition) (cases string) {
	for _, e := range n.events {
		if e.Kind == event.Recovered && e.Partition == p {
			cases = e.Cases
		}
	}
	return cases
}

func TestALogThatIsCreatedDuringAShutdownIsNotReported(t *testing.T) {
	s, late := storyScene(t), event.Partition{Topic: "late"}
	s.m.Create(s.log.home, late, [16]byte{9}, s.config, func(*Log, error) {})
	s.must("shutdown", s.m.Shutdown)
	s.wait(time.Second)
	s.restart()
	expectNoReport(s.node, s.m.Get(late))
	if cases := casesOf(s.node, late); cases != "created-at-shutdown" {
		t.Errorf("cases: %s", cases)
	}
}
