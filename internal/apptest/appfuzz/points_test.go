package appfuzz

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/kafka/transient"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// sending returns the activity of a client that sends the newest version of some APIs.
func sending(apis ...kmsg.Key) *activity {
	a := newActivity()
	a.brokers, a.isMember = 3, true
	for _, api := range apis {
		req := api.Request()
		req.SetVersion(req.MaxVersion())
		if fetch, ok := req.(*kmsg.OffsetFetchRequest); ok {
			fetch.Groups = []kmsg.OffsetFetchRequestGroup{{Group: "g"}}
		}
		a.samples[api] = []kmsg.Request{req}
		for range 9 {
			a.add(Source{api, "app"})
		}
	}
	return a
}

func queueOf(a *activity) *pointQueue {
	return newPointQueue(&planner{&Options{RunsApplication: true}, a, newProfile(a, a), map[string]bool{}}, time.Hour)
}

func TestEveryPointIsValidAndSurvivesItsFile(t *testing.T) {
	all := append(transient.APIs(), anyBrokerAPIs...)
	q, kinds, names := queueOf(sending(all...)), map[string]bool{}, map[string]bool{}
	for p := q.takeForRun(t.Context()); p != nil; p = q.takeForRun(t.Context()) {
		var f File
		for _, s := range p.steps {
			words, _ := splitLine(s.String())
			if err := f.parseLine(words[0], words[1:]); err != nil {
				t.Fatalf("%s: %v", p, err)
			}
			kinds[s.kind()] = true
		}
		if !slices.Equal(f.Steps, p.steps) || names[p.String()] {
			t.Fatalf("%s is read as %v, or is there twice", p, f.Steps)
		}
		names[p.String()] = true
		q.finish(p, true, &reaction{sending(kmsg.Metadata, kmsg.OffsetFetch, p.own().API), "app"})
	}
	for _, kind := range sweptKinds {
		if !kinds[kind] {
			t.Errorf("no point has %s", kind)
		}
	}
	for _, name := range []string{
		"start: OffsetFetch NOT_COORDINATOR", "rebalance: OffsetFetch NOT_COORDINATOR",
		"moved leader: Metadata hide-leader", "restart: OffsetFetch lose-request",
		"Heartbeat lose-response, then Heartbeat ILLEGAL_GENERATION",
	} {
		if !names[name] {
			t.Errorf("there is no point %q", name)
		}
	}
}

func TestEachRoleOfAClientGetsEachSteadyOutcomeOnce(t *testing.T) {
	a := sending(kmsg.Fetch)
	for _, client := range []string{"biller-1", "biller-2", "ledger"} {
		a.add(Source{kmsg.Fetch, client})
	}
	roles := map[string][]string{}
	for _, p := range queueOf(a).waiting {
		if strings.HasPrefix(p.phase, steady) && p.opens == nil {
			roles[p.own().label()] = append(roles[p.own().label()], p.own().role())
		}
	}
	if roles["Fetch lose-response"] == nil {
		t.Fatalf("the points are %v", roles)
	}
	for outcome, got := range roles { // order: each alone
		if slices.Sort(got); !slices.Equal(got, []string{"app", "biller-", "ledger"}) {
			t.Errorf("%s hits the roles %q", outcome, got)
		}
	}
}

func TestSweepBeginsWithThePhasesAndEndsWithThePairs(t *testing.T) {
	q := queueOf(sending(kmsg.Heartbeat, kmsg.JoinGroup))
	var order []string
	for p := q.takeForRun(t.Context()); p != nil; p = q.takeForRun(t.Context()) {
		order = append(order, p.String())
		q.finish(p, true, &reaction{sending(kmsg.JoinGroup, p.own().API), "app"})
	}
	want := []string{
		"steady: Heartbeat REBALANCE_IN_PROGRESS", "rebalance: JoinGroup NOT_COORDINATOR",
		"start: JoinGroup NOT_COORDINATOR", "steady: Heartbeat ILLEGAL_GENERATION",
		"Heartbeat lose-response, then JoinGroup lose-request",
	}
	got := slices.DeleteFunc(order, func(name string) bool { return !slices.Contains(want, name) })
	if !slices.Equal(got, want) {
		t.Errorf("the order is %q", got)
	}
}

func TestListedBugsAreCompleteAndNeedTheirEvidence(t *testing.T) {
	for _, b := range listedBugs() {
		for _, pattern := range []string{b.Software, b.Faults, b.Failure, b.Timeline} {
			regexp.MustCompile(pattern)
		}
		if slices.Contains([]string{b.Name, b.Summary, b.Link, b.Workaround, b.Faults + b.Timeline}, "") ||
			strings.ContainsAny(b.Name, " #\"") {
			t.Errorf("%+v is incomplete", b)
		}
	}
	r := &run{Outcome: Outcome{Failure: "the application is stuck"}, activity: newActivity()}
	if r.activity.software = []string{"librdkafka 2.16.0"}; libraryBugOf(r) != nil {
		t.Error("a bug matches a run without faults")
	}
}

func TestStatusNamesTheLongestWait(t *testing.T) {
	var b statusBoard
	b.add("seed 1")
	b.set(b.add("seed 2"), Status{WaitsFor: "a record", Waited: 20 * time.Second, Patience: time.Minute})
	const want = "seed 2 has waited 20s of 1m0s for a record (2 runs are under way)"
	if got := b.describe(); !slices.Equal(got, []string{want}) {
		t.Errorf("%q", got)
	}
}

func TestAnAcceptedWarningAcceptsNoFailureOfItsRun(t *testing.T) {
	known := cause{text: "the commit has failed"}
	r := &run{Outcome: Outcome{Failure: "id-000001 is lost", Output: "panic: the commit has failed"}}
	if !known.explains(r) {
		t.Error("the text in the output does not count")
	}
	if r.Warnings = []Warning{{Text: "an instance exits with " + r.Output}}; known.explains(r) {
		t.Error("the warning's text hides the loss")
	}
}

func TestPointsOfARunWithoutItsLastCheckAreTriedAgain(t *testing.T) {
	q := queueOf(sending(kmsg.Heartbeat, kmsg.JoinGroup))
	p, after := q.takeInRun(), &reaction{sending(kmsg.JoinGroup), "app"}
	q.finish(p, true, after)
	all := q.coverage.Points.All
	if q.again([]*point{p}); q.coverage.Points.Reached != 0 || q.takeInRun() != p {
		t.Fatalf("%+v", q.coverage)
	}
	if q.finish(p, true, after); q.coverage.Points.Reached != 1 || q.coverage.Points.All != all {
		t.Errorf("%+v, want %d points", q.coverage, all)
	}
}

func TestSweepShowsALongWaitThatHasNoLimit(t *testing.T) {
	b := statusBoard{headline: func() string { return "sweep" }}
	r := b.add("point")
	b.set(r, Status{WaitsFor: "the command of --check"})
	r.waitsFrom = r.waitsFrom.Add(-time.Minute)
	if got := b.describe(); len(got) != 2 || !strings.Contains(got[1], "--check") {
		t.Errorf("%q", got)
	}
}

func TestKnownTextAcceptsOnlyItsOwnOfWarningsThatAreAlike(t *testing.T) {
	f := Known("FENCED")
	s := &search{known: f.knownCauses(), result: Result{Known: map[string]int{}}}
	for _, text := range []string{"Error{FENCED}", "Error{FATAL}"} {
		r := &run{Outcome: Outcome{Warnings: []Warning{{Kind: "exit", Text: text, Symptom: text}}}}
		s.markKnown(r.Warnings)
		s.result.addWarnings(r)
	}
	if w := s.result.Warnings; len(w) != 1 || w[0].Text != "Error{FATAL}" || s.result.Known["FENCED"] != 1 {
		t.Errorf("%+v", s.result)
	}
}

func TestFetchErrorThatOnlyEvictsASessionIsBlamed(t *testing.T) {
	step := failure(transient.Error{Name: "NOT_LEADER_OR_FOLLOWER"})
	step.API = kmsg.Fetch
	p, r := &point{phase: steady, steps: []Step{step}}, &run{}
	visit := &tour{queue: queueOf(sending(kmsg.Fetch)), injector: newInjector(Plan{})}
	visit.visit(p)
	visit.injector.addInjected(visit.injector.pending[0])
	if visit.blame(r); r.point != p || len(visit.injector.effective()) != 1 {
		t.Errorf("the run blames %v", r.point)
	}
}
