package triage

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

// recordLoss has a live client's record be lost in an unclean election, among others that are not,
// and returns the recording.
func recordLoss(t *testing.T) *schedule.Schedule {
	t.Helper()
	s, err := schedule.ParseSchedule(`seed 3
for 1s
unbounded true
cluster brokers=3 voters=3 session=1s heartbeat=200ms lag=2s
live brokers=a:1,a:2,a:3
property unclean.recovery.rule=kafka
topic name=t partitions=1 rf=2 min.isr=1 unclean=true replicas=1,2
topic name=others partitions=1 rf=3 min.isr=2
`)
	if err != nil {
		t.Fatal(err)
	}
	l, err := run.NewLive(s, run.LiveOptions{RunOptions: run.RunOptions{Unchecked: true}})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	pass := func(d time.Duration) { t.Helper(); must(l.Advance(l.Now() + d)) }
	for conn, broker := range []int{1, 2, 3} {
		must(l.Take(schedule.Input{Kind: schedule.Connect, Conn: conn, Broker: broker}))
	}
	produce := func(conn int, topic string, n int) {
		t.Helper()
		for range n {
			req := client.ProduceOne(event.Partition{Topic: topic}, 1, time.Second, l.UnixMilli(), []string{"v"})
			must(l.Take(schedule.Input{Kind: schedule.Request, Conn: conn, Frame: wire.AppendRequest(nil, req, 1, "c")}))
			pass(10 * time.Millisecond)
		}
	}
	produce(0, "t", 5)
	produce(int(l.Cluster().Leader(event.Partition{Topic: "others"}).ID)-1, "others", 5)
	kill := func(node string) {
		t.Helper()
		_, err := l.Strike(schedule.Fault{Kind: schedule.Kill, Target: node, For: time.Hour})
		must(err)
		pass(3 * time.Second)
	}
	kill("n2")
	produce(0, "t", 5) // only n1 has them
	kill("n1")
	must(l.End(l.Lasting()[0]))
	pass(10 * time.Second)
	if missing := l.Ledger().Missing(); len(missing) != 5 || missing[0].Offset != 5 {
		t.Fatalf("missing: %v", missing)
	}
	return l.Recording()
}

func TestRecordingIsExplainedAndShrunk(t *testing.T) {
	s := recordLoss(t)
	x := Explain(s, nil) // the topic allows the loss: only the clients' story can be told
	var story strings.Builder
	x.Print(&story)
	for _, want := range []string{"n1     killed", "n2     became-leader t-0", "15 records acknowledged to the clients, 5 of them lost"} {
		if !strings.Contains(story.String(), want) {
			t.Errorf("%q is not in the story:\n%s", want, &story)
		}
	}
	s.Options.Strict = "unclean-election" // what the configuration allows is to count as a bug here
	x = Explain(s, nil)
	var told strings.Builder
	x.Print(&told)
	if !strings.Contains(told.String(), "clients") || !strings.Contains(told.String(), "P1 broken") {
		t.Errorf("the explanation does not name the client:\n%s", &told)
	}
	small := Shrink(s, ShrinkOptions{Budget: 20 * time.Second})
	requests := 0
	for _, in := range small.Schedule.Inputs {
		if in.Kind == schedule.Request {
			requests++
		}
	}
	if requests != 1 || len(small.Schedule.Faults) > 2 {
		t.Errorf("one request is enough to lose a record; left are %d\n%s", requests, small.Text("test"))
	}
}
