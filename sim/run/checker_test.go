package run

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// withKill is a short run in which broker 1 dies for a second.
func withKill(checkers ...Checker) *schedule.Schedule {
	o := schedule.Canonical()
	o.For, o.Topics[0].Partitions, o.Producers = 3*time.Second, 1, o.Producers[:1]
	kill := schedule.Fault{Label: "kill", Kind: schedule.Kill, At: time.Second, For: time.Second}
	kill.Target = "n1"
	s := &schedule.Schedule{Seed: 1, Options: o, Faults: []schedule.Fault{kill}}
	return WithCheckers(s, checkers...)
}

func workload(body func(c *Check, w *Workload)) Checker {
	return Checker{Name: "own", Start: func(c *Check) { c.Go(func(w *Workload) { body(c, w) }) }}
}

func TestEachHookCanBreakACustomChecker(t *testing.T) {
	for name, start := range map[string]func(c *Check){ // order: each alone
		"event": func(c *Check) {
			c.OnEvent(func(_ int32, e *event.Event) {
				c.Expect(e.Kind != event.TopicCreated || e.Topic != "t0", "seen")
			})
		},
		"turn": func(c *Check) {
			c.OnTurn(func(int32) { c.Expect(c.Cluster().ByID(1).Up(), "seen") })
		},
		"end":      func(c *Check) { c.AtEnd(func() { c.Expect(c.Now() < 3*time.Second, "seen") }) },
		"workload": func(c *Check) { c.Go(func(*Workload) { c.Expect(false, "seen") }) },
	} {
		r := Run(withKill(Checker{Name: "own", Start: start}), RunOptions{})
		if r.Reason() != "own broken: seen" || r.Expected().Outcome != "own" {
			t.Errorf("%s: %s: %s", name, r.Verdict(), r.Reason())
		}
	}
}

func TestObservingCheckerLeavesTheDigestAndIsCounted(t *testing.T) {
	passes := Checker{Name: "passes", Start: func(c *Check) { c.AtEnd(func() { c.Expect(true, "") }) }}
	idle := Checker{Name: "idle", Start: func(*Check) {}}
	r, plain := Run(withKill(passes, idle), RunOptions{}), Run(withKill(), RunOptions{})
	if r.Verdict() != Passed || r.Digest != plain.Digest {
		t.Errorf("%s with digest %x; without the checkers %x", r.Verdict(), r.Digest, plain.Digest)
	}
	if n, isListed := r.Stats.Compared["idle"]; !isListed || n != 0 || r.Stats.Compared["passes"] != 1 {
		t.Errorf("comparisons: %v", r.Stats.Compared)
	}
}

// The workload creates a topic, writes to it during the fault, and reads its end after recovery.
func TestWorkloadUsesItsOwnTopicDeterministically(t *testing.T) {
	own := workload(func(c *Check, w *Workload) {
		create := kmsg.NewPtrCreateTopicsRequest()
		create.Topics = []kmsg.CreateTopicsRequestTopic{
			{Topic: "own", NumPartitions: 1, ReplicationFactor: 3},
		}
		created, err := w.Request(2, create)
		c.Expect(err == nil, "CreateTopics: %v", err)
		failures := 0
		for w.Sleep(time.Duration(w.Rand().IntN(100)) * time.Millisecond) {
			if _, err := w.Request(1, kmsg.NewPtrMetadataRequest()); err != nil {
				failures++
			}
		}
		c.Expect(failures > 0, "no request to the dead broker failed")
		c.Expect(c.Cluster().Ailment() == "", "Sleep returned before the cluster had recovered")
		topic := created.(*kmsg.CreateTopicsResponse).Topics[0] // outlives later requests
		c.Expect(topic.Topic == "own" && topic.ErrorCode == 0, "CreateTopics returned %+v", topic)
	})
	a, b := Run(withKill(own), RunOptions{}), Run(withKill(own), RunOptions{})
	if a.Verdict() != Passed || a.Stats.Compared["own"] != 4 || a.Digest != b.Digest {
		t.Errorf("%s: %s; %d comparisons, digests %x and %x",
			a.Verdict(), a.Reason(), a.Stats.Compared["own"], a.Digest, b.Digest)
	}
}

func TestWorkloadIsUnwoundWhenItsRunEnds(t *testing.T) {
	isUnwound := false
	r := Run(withKill(workload(func(c *Check, w *Workload) {
		defer func() { isUnwound = true }()
		c.Expect(false, "stop")
		w.Sleep(time.Second)
		t.Error("the workload continued after the violation")
	})), RunOptions{})
	if r.Verdict() != Violated || !isUnwound {
		t.Errorf("%s; unwound: %t", r.Verdict(), isUnwound)
	}
}

func TestMistakesOfACheckerAreNamed(t *testing.T) {
	parsed, err := schedule.ParseSchedule(withKill(Checker{Name: "absent"}).String())
	if err != nil {
		t.Fatal(err)
	}
	send := func(broker int32, version int16) *schedule.Schedule {
		return withKill(workload(func(_ *Check, w *Workload) {
			_, _ = w.Request(broker, &kmsg.MetadataRequest{Version: version})
		}))
	}
	endless := withKill(workload(func(_ *Check, w *Workload) { w.Sleep(time.Hour) }))
	endless.Options.Settle = 20 * time.Second
	for want, s := range map[string]*schedule.Schedule{ // order: each alone
		`no checker "absent"`:    parsed,
		`"a b" must have`:        withKill(Checker{Name: "a b"}),
		`"I1" is reserved`:       withKill(Checker{Name: "I1"}),
		"has no Start function":  withKill(Checker{Name: "own"}),
		"node 9; the brokers":    send(9, 0),
		"Metadata version 99":    send(1, 99),
		"own has not returned":   endless,
		"in its workload: oh no": withKill(workload(func(*Check, *Workload) { panic("oh no") })),
		"only Start can add": withKill(workload(func(c *Check, _ *Workload) {
			c.Go(func(*Workload) {})
		})),
	} {
		if r := Run(s, RunOptions{}); r.Verdict() == Passed || !strings.Contains(r.Reason(), want) {
			t.Errorf("want %q; got %s: %s", want, r.Verdict(), r.Reason())
		}
	}
}
