package daemon

import (
	"strings"
	"testing"
	"time"

	"github.com/benbjohnson/clock"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler/wall"
)

func TestLineBeforeFlushIsWritten(t *testing.T) {
	for range 20_000 {
		var out strings.Builder
		l := newLogger(&out, asText, nil)
		l.printf(levelInfo, "first")
		l.printf(levelInfo, "last")
		l.Flush()
		if !strings.Contains(out.String(), "last") {
			t.Fatalf("lost the last line: %q", out.String())
		}
	}
}

func TestLinesHaveTimeAndLevel(t *testing.T) {
	id := int32(2)
	x := &entry{Time: "2026-01-02T03:04:05.678+01:00", Level: levelWarn, Logger: loggerLog, Node: &id, Event: "recovered", Partition: "c-0", Message: `a "b"`}
	if got, want := asText(x), "2026-01-02T03:04:05.678+01:00 WARN  node 2: a \"b\"\n"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	want := `{"time":"2026-01-02T03:04:05.678+01:00","level":"WARN","logger":"org.apache.kafka.storage.internals.log","node":2,` +
		`"event":"recovered","partition":"c-0","message":"a \"b\""}` + "\n"
	if got := asJSON(x); got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if _, err := time.Parse(logTime, x.Time); err != nil {
		t.Error(err)
	}
}

func TestLoggersInheritTheirLevels(t *testing.T) {
	l := newLogLevels(map[string]level{"org.apache.kafka": levelDebug})
	l.told = func(string) {}
	check := func(name string, want string) {
		t.Helper()
		if got := l.Level(name); got != want {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
	}
	check(loggerCleaner, "DEBUG")
	check(loggerServer, "INFO")
	l.SetLevel(loggerLog, "ERROR")
	check(loggerCleaner, "ERROR")
	check(loggerRaft, "DEBUG")
	l.SetLevel("org.apache.kafka", "")
	l.SetLevel(loggerRoot, "FATAL")
	check(loggerRaft, "FATAL")
	check(loggerAuthorizer, "FATAL")
	check(loggerCleaner, "ERROR")
}

// quietNode has a log, and a loop that does not run.
func quietNode(t *testing.T) (*node, *strings.Builder) {
	cfg, _, err := config.Parse(nil)
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	n := &node{cfg: cfg, log: newLogger(&out, asText, nil), levels: newLogLevels(nil), loop: wall.New(clock.NewMock(), wall.Options{})}
	n.levels.told = func(string) {}
	return n, &out
}

func TestEveryEventIsToldInWords(t *testing.T) {
	n, _ := quietNode(t)
	for kind := event.Kind(1); int(kind) < event.NumKinds; kind++ {
		x := eventLines[kind]
		if x.text == nil || n.levels.of(x.logger) == nil {
			t.Errorf("%s has no line, or none of a logger", kind)
			continue
		}
		e := &event.Event{Kind: kind, Partition: event.Partition{Topic: "t"}, Peer: 41, Epoch: 42, Offset: 43, Len: 44, Note: "the-note"}
		text := x.text(n, e)
		if text == "" || strings.Contains(text, "%!") || strings.Contains(text, kind.String()) && strings.Contains(kind.String(), "-") {
			t.Errorf("%s: %s", kind, text)
		}
	}
	cut := &event.Event{Kind: event.Recovered, Partition: event.Partition{Topic: "c"}, Offset: 7, Len: 768307}
	cut.Cases = "crash, torn-write"
	text := eventLines[event.Recovered].text(n, cut)
	if !strings.Contains(text, "(crash, torn-write): truncated 768307 bytes") {
		t.Error(text)
	}
}

func TestNoEventFloodsTheLog(t *testing.T) {
	n, out := quietNode(t)
	log := newEventLog(n)
	changed := &event.Event{Kind: event.IsrCommitted, Partition: event.Partition{Topic: "t"}, Note: "1,2"}
	for range 5000 {
		log.Emit(changed)
	}
	log.tellMissed(event.IsrCommitted)
	n.log.Flush()
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	// The second may have changed meanwhile.
	if len(lines) < linesPerSecond+1 || len(lines) > 3*linesPerSecond || !strings.Contains(lines[len(lines)-1], "similar events (isr-committed)") {
		t.Errorf("%d lines, the last one %s", len(lines), lines[len(lines)-1])
	}
}

func TestDebugTellsOfEachEvent(t *testing.T) {
	n, out := quietNode(t)
	log := newEventLog(n)
	led := &event.Event{Kind: event.BecameLeader, Partition: event.Partition{Topic: "t"}}
	log.Emit(led)
	n.levels.SetLevel(loggerStateChange, "DEBUG")
	for range 100 {
		log.Emit(led)
	}
	n.log.Flush()
	if got := strings.Count(out.String(), "became leader of t-0"); got != 100 {
		t.Errorf("%d lines of 100:\n%.500s", got, out)
	}
}

func TestLinesNameRolesAndImpairments(t *testing.T) {
	n, _ := quietNode(t)
	for want, e := range map[string]event.Event{
		"became leader of t-0":                {Kind: event.BecameLeader},
		"became follower of broker 2 for t-0": {Kind: event.BecameFollower, Peer: 2},
		"t-0 has no leader":                   {Kind: event.BecameFollower, Peer: -1},
		"t-0 is resuming":                     {Kind: event.BecameFollower, Peer: -1, Note: "resuming"},
		"t-0 is offline":                      {Kind: event.ReplicaOffline},
		"removed the replica of t-0":          {Kind: event.ReplicaRemoved},
		"no space left":                       {Kind: event.DiskFull},
		"t-0 has corrupt records":             {Kind: event.RecordsCorrupt},
		"this broker is cut off":              {Kind: event.BrokerImpaired, Note: "cut-off"},
		"a disk hangs":                        {Kind: event.DiskHanging},
		"is demoted":                          {Kind: event.BrokerImpaired, Note: "demoted"},
		"has stale metadata":                  {Kind: event.BrokerImpaired, Note: "stale-metadata"},
		"may have stale metadata":             {Kind: event.BrokerImpaired, Note: "misses-moves"},
	} {
		e.Partition.Topic = "t"
		if text := eventLines[e.Kind].text(n, &e); !strings.Contains(text, want) {
			t.Errorf("%q lacks %q", text, want)
		}
	}
}
