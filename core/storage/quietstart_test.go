package storage

import (
	"strings"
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

func TestEveryCrashStateOfARollOrACloseReportsNoFile(t *testing.T) {
	torn := 0
	check := func(n *node, l *Log) {
		expectNoReport(n, l)
		torn += strings.Count(casesOf(n, testPartition), "torn-snapshot")
	}
	s := storyScene(t)
	s.eachCrash(func(done func(error)) { s.log.roll(); s.log.Flush(done) }, check)
	s = storyScene(t)
	s.must("checkpoint", s.m.Checkpoint)
	s.eachCrash(s.log.Close, check)
	if torn == 0 {
		t.Error("no crash has torn a snapshot")
	}
}
