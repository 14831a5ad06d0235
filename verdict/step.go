package verdict

import (
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
)

// Advice is what would help. All of it was run.
type Advice struct {
	Steps []Step `json:"steps"` // each on top of those before it; none if nothing helps
	AsIs  Cost   `json:"asIs"`
	Tried []Step `json:"tried"` // all changes of the first step
}

// Step is another value of a setting, and what that changes.
type Step struct {
	Key     string   `json:"key"`
	Value   string   `json:"value"`
	Where   string   `json:"where"`    // the setting has to be
	ForAll  bool     `json:"allPower"` // it is for the loss of all power, else for all other troubles
	Runs    int      `json:"runs"`     // of each trouble
	Cost    Cost     `json:"cost"`
	Effects []Effect `json:"effects"`
	Latency string   `json:"latency,omitempty"` // what it does to a write, if that is much
}

// Effect is what a step changes in one trouble.
type Effect struct {
	Trouble Trouble `json:"trouble"`
	What    string  `json:"what"` // writes, reads, commits or lost
	Before  string  `json:"before"`
	After   string  `json:"after"`
}

// advice is nil before any change was tried.
func (p *Plan) advice() *Advice {
	if len(p.searches) == 0 {
		return nil
	}
	first := &p.searches[0]
	a := &Advice{AsIs: p.costs(0, first.troubles)}
	for _, at := range first.tried {
		a.Tried = append(a.Tried, p.step(first, at))
	}
	for i := range p.searches {
		if s := &p.searches[i]; s.best > 0 {
			a.Steps = append(a.Steps, p.step(s, s.best))
		}
	}
	return a
}

func (p *Plan) step(of *search, at int) Step {
	c := &p.variants[at].change
	key, where := p.reading.place(c)
	s := Step{
		Key: key, Value: c.value, Where: where, ForAll: of.troubles[0] == Power,
		Runs: p.trials(), Cost: p.costs(at, of.troubles),
	}
	for _, t := range of.troubles {
		s.Effects = append(s.Effects, effects(p.row(of.base, t), p.row(at, t))...)
	}
	old, now := p.latency(of.base), p.latency(at)
	if low, high := min(old, now), max(old, now); high-low > time.Millisecond/2 && high > low*5/4 {
		s.Latency = fmt.Sprintf("a write takes %s, not %s", moment(now), moment(old))
	}
	return s
}

// effects are the clear differences between two rows of a trouble.
func effects(before, after Row) (all []Effect) {
	add := func(what, old, now string) { all = append(all, Effect{before.Trouble, what, old, now}) }
	down := func(what string, old, now *Down) {
		if old != nil && now != nil && math.Abs(old.Median-now.Median) >= sooner {
			add(what, old.Text, now.Text)
		}
	}
	written := "writes"
	if before.Trouble >= Offsets {
		written = "commits"
	}
	down(written, before.Writes, after.Writes)
	down("reads", before.Reads, after.Reads)
	if old, now := before.Loss, after.Loss; old != nil && now != nil {
		if isLess(old.Time, now.Time) || isLess(now.Time, old.Time) || old.All != now.All {
			add("lost", old.Text, now.Text)
		}
	}
	return all
}

// place is what a user calls a setting, and where it is found. Topics that exist keep their
// replicas.
func (r *Reading) place(c *change) (key, where string) {
	if strings.HasSuffix(c.key, "replication.factor") {
		defer func() { where += "; existing topics need lockstepd rebalance" }()
	}
	if silence := r.Setup.Silence; c.key == "broker.session.timeout.ms" && silence > 0 {
		defer func() {
			where += fmt.Sprintf("; for lockstepd only together with %s=%s, or a silent machine "+
				"is replaced later than now", config.KeySilence, millis(silence))
		}()
	}
	own, isTopics := topicKeys[c.key]
	switch {
	case c.inClients && c.key == "acks" && r.client != "":
		return c.key, "in " + r.client
	case c.inClients && c.key == "acks":
		return c.key, "in the producers' configuration"
	case c.inClients:
		return c.key, "in the clients' configuration"
	case r.ofTopic && isTopics:
		return own, "of the topic"
	case len(r.servers) == 1 && r.Setup.brokers() == 1:
		return c.key, "in " + r.servers[0]
	case len(r.servers) == 1:
		return c.key, fmt.Sprintf("in the %s of each broker", r.servers[0])
	}
	return c.key, "in the server.properties of each broker"
}
