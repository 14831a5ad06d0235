package verdict

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/measure"
	"github.com/lockstep/lockstep/sim/run"
)

// otherTiming is the variant that differs from the configuration only in fast fail-over.
const otherTiming = 1

// Timing is what a killed broker, a silent machine and a silent rack cost with the other value of
// broker.fast.failover.enable.
type Timing struct {
	FastFailover bool   `json:"fastFailover"` // of these runs; the table has the opposite
	Text         string `json:"text"`         // for people
	Row          Row    `json:"process"`
	Machine      Row    `json:"machine"`
	// The median seconds until a machine without power is replaced as the leader, in these runs
	// and in those of the table. 0: in most runs it is not replaced before it is back.
	Replaced        float64 `json:"replaced"`
	ReplacedInTable float64 `json:"replacedInTable"`

	Elections *[]Election `json:"elections,omitempty"` // a pointer keeps Timing comparable
	Summary   string      `json:"-"`                   // Text without the elections
}

// Election is when the partition has a new leader after a trouble, with each timing.
type Election struct {
	Trouble   Trouble `json:"trouble"`
	Kafka     Delay   `json:"kafka"`
	Lockstepd Delay   `json:"lockstepd"`
}

// Delay is the time until an election.
type Delay struct {
	Text   string  `json:"text"`   // for people
	Median float64 `json:"median"` // in seconds; 0: most runs have none before the failed nodes return
}

// readFailover chooses the timing. A file without the key may be Apache Kafka's, so lockstepd's
// default does not apply.
func (a *answer) readFailover() error {
	const key = config.KeyFastFailover
	if nodes := a.of(controllers); len(nodes) > 0 && nodes[0].given[key] != "" {
		a.out.Setup.FastFailover = strings.EqualFold(nodes[0].value(key), "true")
		a.use(key, nodes[0].value(key), nodes[0].given[key])
	} else if a.isLockstepd() {
		a.out.Setup.FastFailover = true
		a.use(key, "true", "--model")
	}
	a.readSilence()
	return nil
}

// readSilence follows lockstepd: a session timeout in the file wins over this key's default.
func (a *answer) readSilence() {
	const key = config.KeySilence
	s, n := &a.out.Setup, &node{config: config.Default()}
	if nodes := a.of(controllers); len(nodes) > 0 {
		n = nodes[0]
	}
	if n.given[key] == "" && n.given["broker.session.timeout.ms"] != "" {
		return
	}
	ms, _ := strconv.ParseInt(n.value(key), 10, 64) // config.Parse has checked it
	s.Silence = min(config.Duration(ms, time.Millisecond), longest)
	if s.FastFailover || n.given[key] != "" {
		a.use(key, n.value(key), cmp.Or(n.given[key], "default"))
	}
}

// hasSilence reports whether the controller fences a silent broker before its session expires.
func (s *Setup) hasSilence() bool { return s.FastFailover && s.Silence > 0 }

// watchElections notes when the clients' partition gets a new leader, unless the old one is back.
func (c *clients) watchElections(o *run.RunOptions) {
	var now scheduler.Instant
	turn, observe := o.Turn, o.Event
	o.Turn = func(w *virtual.World, node int32) {
		if now = w.Now(); turn != nil {
			turn(w, node)
		}
	}
	o.Event = func(node int32, e *event.Event) {
		if e.Kind == event.BecameLeader && e.Partition.Topic == c.schedule.Options.Topics[0].Name &&
			c.replaced == 0 && c.struck < now && now < c.back {
			c.replaced = now.Sub(c.struck)
		}
		if observe != nil {
			observe(node, e)
		}
	}
}

// replaced is the median of Outcome.Replaced in seconds; 0 if most runs have no new leader.
func (p *Plan) replaced(variant int, t Trouble) float64 {
	var all measure.Sample
	runs := p.good(variant, t, len(p.variants[variant].outcomes[t]))
	for _, j := range runs {
		if d := p.outcome(j).Replaced; d > 0 {
			all = append(all, float64(d.Milliseconds())/1000)
		}
	}
	if 2*len(all) <= len(runs) {
		return 0
	}
	median, _, _ := all.Median()
	return median
}

// timing is nil until a run with the other timing is done.
func (p *Plan) timing() *Timing {
	t := &Timing{FastFailover: p.variants[otherTiming].setup.FastFailover, Row: p.row(otherTiming, Process)}
	if t.Row.Runs == 0 {
		return nil
	}
	table, other := "lockstepd's fast fail-over", "Apache Kafka's timing"
	if t.FastFailover {
		table, other = other, table
	}
	t.Machine = p.row(otherTiming, Host)
	t.Replaced, t.ReplacedInTable = p.replaced(otherTiming, Host), p.replaced(0, Host)
	t.Summary = fmt.Sprintf("The table of failures has %s. With %s (%s=%t) a killed broker "+
		"stops writes %s.", table, other, config.KeyFastFailover, t.FastFailover,
		howLong(t.Row.Writes.Text))
	if t.Machine.Runs > 0 {
		t.Summary += fmt.Sprintf(" A machine that loses power stops them %s: clients also wait for "+
			"their request.timeout.ms, even if there is a new leader.", howLong(t.Machine.Writes.Text))
	}
	t.Text, t.Elections = t.Summary, new(p.elections())
	for _, e := range *t.Elections {
		t.Text += fmt.Sprintf(" When %s, there is a new leader %s with Kafka's timing, and %s with "+
			"lockstepd's.", e.Trouble.Title(), e.Kafka.Text, e.Lockstepd.Text)
	}
	return t
}

// timed returns the troubles that run with both timings.
func (s *Setup) timed() []Trouble {
	if s.racks() == 0 {
		return []Trouble{Process, Host}
	}
	return []Trouble{Process, Host, rackCrash, Rack}
}

// elections leaves out the troubles after which neither timing elects a leader.
func (p *Plan) elections() (all []Election) {
	kafka, lockstepd := 0, otherTiming
	if p.variants[0].setup.FastFailover {
		kafka, lockstepd = lockstepd, kafka
	}
	for _, t := range p.variants[0].setup.timed() {
		e := Election{t, p.delay(kafka, t), p.delay(lockstepd, t)}
		if e.Kafka.Median > 0 || e.Lockstepd.Median > 0 {
			all = append(all, e)
		}
	}
	return all
}

func (p *Plan) delay(variant int, t Trouble) Delay {
	switch seconds := p.replaced(variant, t); {
	case len(p.good(variant, t, p.trials())) == 0:
		return Delay{Text: "at an unknown time"}
	case seconds == 0:
		return Delay{Text: "only after the return"}
	case seconds < 0.1:
		return Delay{"within 0.1 s", seconds}
	default:
		return Delay{"after " + span(seconds), seconds}
	}
}
