package verdict

import (
	"slices"

	"github.com/lockstep/lockstep/sim/schedule"
)

// DefaultSeeds is how many runs each trouble gets unless the user asks for more.
const DefaultSeeds = 100

// Plan is which runs answer a question, and what those that were done have shown.
type Plan struct {
	reading  *Reading
	seeds    int
	variants []*variant // the configuration as it is, then with changes
	path     []int      // the first variant, then each that helped most on top of the one before
	searches []search   // for such variants, so far
}

// variant is a setup, and what its runs have shown.
type variant struct {
	setup    Setup
	change   change                  // from the variant before it on the path
	outcomes [numTroubles][]*Outcome // by seed; nil: not run
}

// Job is one run to do.
type Job struct {
	variant int
	trouble Trouble
	seed    int // from 0 on
}

// NewPlan begins to answer with that many seeds for each trouble.
func NewPlan(r *Reading, seeds int) *Plan {
	p := &Plan{reading: r, seeds: seeds}
	p.addVariant(r.Setup, change{}, seeds)
	other := r.Setup
	other.FastFailover = !other.FastFailover
	p.addVariant(other, change{}, p.trials()) // otherTiming
	return p
}

// addVariant gives the place of a new variant.
func (p *Plan) addVariant(s Setup, c change, seeds int) int {
	v := &variant{setup: s, change: c}
	for t := range v.outcomes {
		v.outcomes[t] = make([]*Outcome, seeds)
	}
	p.variants = append(p.variants, v)
	return len(p.variants) - 1
}

// Next is the next runs to do, in any order; none when the question is answered. All of them have
// to be added before it is called again.
func (p *Plan) Next() []Job {
	if len(p.path) == 0 {
		p.path = []int{0}
		s := &p.variants[0].setup
		jobs := p.jobs(0, s.Troubles(), p.seeds)
		if slices.Contains(s.timed(), rackCrash) {
			jobs = append(jobs, p.jobs(0, []Trouble{rackCrash}, p.trials())...)
		}
		return append(jobs, p.jobs(otherTiming, s.timed(), p.trials())...)
	}
	for {
		n := len(p.searches)
		if n > 0 {
			p.choose(&p.searches[n-1])
		}
		if jobs := p.search(); len(jobs) > 0 || len(p.searches) == n {
			return jobs
		}
	}
}

// jobs are the runs of a variant's first seeds that are still to do. Troubles take turns, so that
// all rows of a table grow alike.
func (p *Plan) jobs(variant int, troubles []Trouble, seeds int) (jobs []Job) {
	for seed := range seeds {
		for _, t := range troubles {
			if j := (Job{variant, t, seed}); p.outcome(j) == nil {
				jobs = append(jobs, j)
			}
		}
	}
	return jobs
}

// Schedule is the run of a job.
func (p *Plan) Schedule(j Job) *schedule.Schedule {
	return p.variants[j.variant].setup.Schedule(j.trouble, p.reading.Away, uint64(1+j.seed))
}

// Add takes in what a run has shown. One that was interrupted has shown nothing.
func (p *Plan) Add(j Job, o *Outcome) {
	if !o.Interrupted {
		p.variants[j.variant].outcomes[j.trouble][j.seed] = o
	}
}

// link is the run of a job as a link, with the digest that it must end with.
func (p *Plan) link(j Job) string {
	s := p.Schedule(j)
	s.Expected.Digest = p.outcome(j).Digest
	return s.Link()
}

func (p *Plan) outcome(j Job) *Outcome { return p.variants[j.variant].outcomes[j.trouble][j.seed] }

// good are the jobs of a variant's trouble that were done and say something, among the first seeds.
func (p *Plan) good(variant int, t Trouble, seeds int) (jobs []Job) {
	for seed, o := range p.variants[variant].outcomes[t][:seeds] {
		if o != nil && o.Failure == "" {
			jobs = append(jobs, Job{variant, t, seed})
		}
	}
	return jobs
}
