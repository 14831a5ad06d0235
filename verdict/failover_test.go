package verdict

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/run"
)

func TestAKilledBrokerIsReportedWithBothTimings(t *testing.T) {
	const plain = "default.replication.factor=3\nmin.insync.replicas=2\n"
	for file, isFast := range map[string]bool{plain: false, plain + "broker.fast.failover.enable=true\n": true} {
		r, err := Read(&Question{Files: []File{{Name: "server.properties", Text: file}}})
		if err != nil {
			t.Fatal(err)
		}
		p := NewPlan(r, 2)
		for _, j := range p.Next() {
			if j.trouble == Process {
				p.Add(j, Play(p.Schedule(j), run.RunOptions{}))
			}
		}
		report := p.Report()
		other := report.OtherTiming
		slow, fast := report.Rows[Process].Writes, other.Row.Writes
		if isFast {
			slow, fast = fast, slow
		}
		if other.FastFailover == isFast || slow.Median < 6 || fast.Most > 1 ||
			!strings.Contains(other.Text, other.Row.Writes.Text) {
			t.Errorf("%q: writes stop for %s and for %s; %s", file, slow.Text, fast.Text, other.Text)
		}
	}
}

func TestASilentMachineIsReportedWithBothTimings(t *testing.T) {
	const plain = "default.replication.factor=3\nmin.insync.replicas=2\n"
	for file, isEarly := range map[string]bool{ // order: each alone
		plain: true, plain + "broker.session.timeout.ms=9000\n": false,
	} {
		r, err := Read(&Question{Files: []File{{Name: "server.properties", Text: file}}})
		if err != nil {
			t.Fatal(err)
		}
		p := NewPlan(r, 1)
		for _, j := range p.Next() {
			if j.trouble <= Host {
				p.Add(j, Play(p.Schedule(j), run.RunOptions{}))
			}
		}
		other := p.Report().OtherTiming
		if other.ReplacedInTable < 6 || other.Replaced == 0 || isEarly != (other.Replaced < 5) ||
			!strings.Contains(other.Text, "When a machine loses power, there is a new leader after") {
			t.Errorf("%q: %s", file, other.Text)
		}
	}
}

func TestALostRackIsReportedWithBothTimings(t *testing.T) {
	const file = "default.replication.factor=3\nmin.insync.replicas=2\n"
	for _, c := range []struct {
		rack, rtt string
		isEarly   bool
	}{{"broker.rack=a\n", "", true}, {"", "", false}, {"", "2ms", false}} {
		r, err := Read(&Question{
			Files:   []File{{Name: "server.properties", Text: file + c.rack}},
			Brokers: 6, Racks: 3, RackRTT: c.rtt,
		})
		if err != nil {
			t.Fatal(err)
		}
		p := NewPlan(r, 1)
		for _, j := range p.Next() {
			if j.trouble == Process || j.trouble.strikesRack() {
				p.Add(j, Play(p.Schedule(j), run.RunOptions{}))
			}
		}
		other := p.Report().OtherTiming
		if len(*other.Elections) != 3 {
			t.Fatalf("%+v: %s", c, other.Text)
		}
		crash, loss := (*other.Elections)[1], (*other.Elections)[2]
		if loss.Trouble != Rack || loss.Kafka.Median < 6 || loss.Lockstepd.Median == 0 ||
			c.isEarly != (loss.Lockstepd.Median < 5) ||
			crash.Trouble != rackCrash || crash.Kafka.Median < 6 ||
			c.isEarly && crash.Lockstepd.Median > 1.5 {
			t.Errorf("%+v: %s", c, other.Text)
		}
	}
}

func TestAPauseBetweenTwoWritesIsNoOutageUntilTheReturn(t *testing.T) {
	const back = scheduler.Instant(time.Minute)
	c, pause := &clients{back: back}, 300*time.Millisecond
	if o := c.outage(gap{back.Add(-pause / 2), back.Add(pause / 2)}, pause); o.UntilBack {
		t.Errorf("%+v", o)
	}
	if o := c.outage(gap{0, back.Add(pause)}, time.Minute+pause); !o.UntilBack {
		t.Errorf("%+v", o)
	}
}

func TestAShorterSessionIsAdvisedTogetherWithTheSilenceTimeout(t *testing.T) {
	for file, isNeeded := range map[string]bool{ // order: each alone
		"node.id=1\n": true, "broker.session.timeout.ms=9000\n": false,
	} {
		q := Question{Files: []File{{Name: "server.properties", Text: file}}}
		r := pretend(t, q, 3, func(s *Setup, _ Job) *Outcome {
			return seconds(int(s.Session/time.Second), 0)
		})
		step := r.Advice.Steps[0]
		if step.Key != "broker.session.timeout.ms" ||
			isNeeded != strings.Contains(step.Where, "together with broker.silence.timeout.ms=2000") {
			t.Errorf("%q: %+v", file, step)
		}
	}
}
