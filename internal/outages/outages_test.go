package outages

import (
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

func casesOf(t *testing.T, s *Search) []Case {
	t.Helper()
	cases, err := s.Cases()
	if err != nil {
		t.Fatal(err)
	}
	return cases
}

func TestCasesHaveEveryLinkNodeAndRack(t *testing.T) {
	// The topologies have 6 and 9 nodes, and 3 racks each.
	const machines, links = 6 + 9 + 2*3, 6*5/2 + 9*8/2
	for way, want := range map[string]int{
		"crash": machines, "cut": links, "cut-out": machines + 2*links, "forget": machines + links + 2,
	} {
		if cases := casesOf(t, &Search{Ways: []string{way}}); len(cases) != 2*want {
			t.Errorf("%s has %d cases, want %d in each model", way, len(cases), want)
		}
	}
	if _, err := (&Search{Ways: []string{"crash", "melt"}}).Cases(); err == nil ||
		!strings.Contains(err.Error(), `no way "melt"; there are: crash, `) {
		t.Errorf("an unknown way: %v", err)
	}
}

func TestNamesAndReversedLinksSelectCases(t *testing.T) {
	const name = "kafka/separate/cut/n2-n101"
	names := []string{name, "kafka/separate/cut/n101-n2"}
	if cases := casesOf(t, &Search{Names: names}); len(cases) != 1 || cases[0].String() != name {
		t.Errorf("%v select %v", names, cases)
	}
	_, err := (&Search{Places: []string{"n1-n7"}}).Cases()
	if err == nil || len(err.Error()) > 200 || !strings.Contains(err.Error(), "n1-n2 and the like") {
		t.Errorf("an unknown place: %v", err)
	}
}

func TestEachCaseSurvivesItsText(t *testing.T) {
	for _, c := range casesOf(t, &Search{Models: []string{"lockstepd"}}) {
		text := c.Schedule(1).String()
		if s, err := schedule.ParseSchedule(text); err != nil || s.String() != text {
			t.Fatalf("%s: %v", c, err)
		}
	}
}

func TestSampleOfTheOutagesKeepsP15(t *testing.T) {
	s := &Search{Models: []string{"lockstepd"}, Sample: 40, Seed: 1, Workers: runtime.NumCPU()}
	// Racks have few cases, so a sample would seldom have one.
	racks := &Search{Models: s.Models, Places: []string{"r?"}, Sample: 12, Seed: 1}
	for _, o := range s.Run(append(casesOf(t, s), casesOf(t, racks)...)) {
		if o.HasFailed() {
			t.Errorf("%s: %s", o.Case, o.Reason)
		}
	}
}

// Every operation has a lane at every broker, so each shows the session timeout with Kafka's rules.
func TestCrashOfAnyBrokerReachesEveryOperation(t *testing.T) {
	s := &Search{
		Topologies: []string{"separate"}, Ways: []string{"crash"}, Places: []string{"n?"}, Seed: 1,
	}
	for _, o := range s.Run(casesOf(t, s)) {
		if o.Verdict != run.Passed {
			t.Fatalf("%s: %s", o.Case, o.Reason)
		}
		if isLate := o.Model == "kafka"; isLate != (o.LeaderChanges > 0) {
			t.Errorf("%s: %d leaders changed after the goal", o.Case, o.LeaderChanges)
		}
		for _, x := range o.Operations {
			least, most := 100*time.Millisecond, 1500*time.Millisecond
			if o.Model == "kafka" {
				least, most = 5*time.Second, 11*time.Second
			}
			if x.Longest < least || x.Longest > most || x.Flaps > 0 {
				t.Errorf("%s: %+v, want %s to %s", o.Case, x, least, most)
			}
		}
	}
}
