package verdict

import (
	"slices"
	"time"
)

// trials is how many seeds each change gets in each trouble.
const trials = 20

// trials is how many seeds changes are compared by.
func (p *Plan) trials() int { return min(trials, p.seeds) }

// search looks for the change that helps most on top of the best variant so far.
type search struct {
	troubles []Trouble // that count
	base     int       // the best variant so far
	tried    []int     // the variants with a change
	best     int       // of them; 0: none has helped, or that is not known yet
}

// search begins the next search, and gives its runs. The first two look for what helps when
// something dies. The last one asks only about the loss of all power, which is rarer, and needs
// other settings.
func (p *Plan) search() (jobs []Job) {
	s := search{base: p.path[len(p.path)-1]}
	base := p.variants[s.base].setup
	isPower := func(t Trouble) bool { return t == Power }
	switch n := len(p.searches); {
	case n == 0 || n == 1 && p.searches[0].best > 0:
		s.troubles = slices.DeleteFunc(base.Troubles(), isPower)
	case !isPower(p.searches[n-1].troubles[0]):
		s.troubles = []Trouble{Power}
	default:
		return nil
	}
	jobs = p.jobs(s.base, s.troubles, p.trials())
	for _, c := range base.changes() {
		changed := base
		c.apply(&changed)
		at := p.addVariant(changed, c, p.trials())
		s.tried = append(s.tried, at)
		jobs = append(jobs, p.jobs(at, s.troubles, p.trials())...)
	}
	p.searches = append(p.searches, s)
	return jobs
}

// choose goes on from the change that has helped most, if one has.
func (p *Plan) choose(s *search) {
	most := gain{sooner: sooner}
	for _, at := range s.tried {
		if g := p.gain(s, at); g.beats(most) {
			s.best, most = at, g
		}
	}
	if s.best > 0 {
		p.path = append(p.path, s.best)
	}
}

// gain is what a change brings.
type gain struct {
	saves  int     // troubles that lose at most half as much, less those that lose twice as much
	sooner float64 // seconds that nothing waits any more
}

// sooner is how many seconds a change must save to count for that. Less is chance.
const sooner = 1

// beats: what is lost is lost, so it counts before time does.
func (g gain) beats(other gain) bool {
	return g.saves > other.saves || g.saves == other.saves && g.sooner > other.sooner
}

// gain compares a variant with the one that it changes.
func (p *Plan) gain(s *search, at int) (g gain) {
	for _, t := range s.troubles {
		before, after := p.cost(s.base, t), p.cost(at, t)
		switch {
		case isLess(after.Lost, before.Lost):
			g.saves++
		case isLess(before.Lost, after.Lost):
			g.saves--
		}
		g.sooner += before.Down - after.Down
	}
	return g
}

// isLess reports whether less is lost. How much a run loses is chance, so it must be half of it at
// most.
func isLess(lost, other float64) bool { return lost < other && lost <= other/2 }

// Cost is what a configuration costs: the mean of its runs.
type Cost struct {
	Lost float64 `json:"lostSeconds"` // of writes that were acknowledged
	Down float64 `json:"downSeconds"` // without writes, or without reads: the mean of both
}

// costs is what a variant has cost in the trials, summed over some troubles.
func (p *Plan) costs(variant int, troubles []Trouble) (sum Cost) {
	for _, t := range troubles {
		c := p.cost(variant, t)
		sum.Lost, sum.Down = sum.Lost+c.Lost, sum.Down+c.Down
	}
	return sum
}

// cost is what a variant has cost in a trouble's trials.
func (p *Plan) cost(variant int, t Trouble) Cost {
	lost, down, runs := time.Duration(0), time.Duration(0), p.good(variant, t, p.trials())
	for _, j := range runs {
		o := p.outcome(j)
		lost += o.LostTime
		if down += o.Writes.For; t < Offsets {
			down -= (o.Writes.For - o.Reads.For) / 2
		}
	}
	if len(runs) == 0 {
		return Cost{unknown, unknown}
	}
	return Cost{lost.Seconds() / float64(len(runs)), down.Seconds() / float64(len(runs))}
}

// unknown is the cost, in seconds, of what no run could tell.
const unknown = 1e6

// latency is how long a write takes with a variant before the failure: the median of its runs.
func (p *Plan) latency(variant int) time.Duration {
	var all []time.Duration
	for t := range Offsets { // the others are about commits, not writes
		for _, j := range p.good(variant, t, p.trials()) {
			all = append(all, p.outcome(j).HealthyLatency)
		}
	}
	slices.Sort(all)
	if len(all) == 0 {
		return 0
	}
	return all[len(all)/2]
}
