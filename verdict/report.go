package verdict

import (
	"cmp"
	"slices"

	"github.com/lockstep/lockstep/sim/measure"
	"github.com/lockstep/lockstep/sim/run"
)

// Report is the answer, as far as the runs that were done give it.
type Report struct {
	*Reading
	AwaySeconds float64   `json:"awaySeconds"` // how long what died stayed away
	Rows        []Row     `json:"troubles"`
	Latency     *Latency  `json:"writeLatency,omitempty"` // only with distances between racks
	OtherTiming *Timing   `json:"otherTiming,omitempty"`
	Advice      *Advice   `json:"advice,omitempty"`
	Failures    []Failure `json:"failures,omitempty"`
}

// Row is what a trouble costs. Where a coordinator dies, its commits are what is written, and there
// are no reads.
type Row struct {
	Trouble Trouble `json:"trouble"`
	Title   string  `json:"title"`
	Runs    int     `json:"runs"`
	Writes  *Down   `json:"writes,omitempty"`
	Reads   *Down   `json:"reads,omitempty"`
	Loss    *Loss   `json:"lost,omitempty"`
}

// Down is how long clients were without an answer, in seconds.
type Down struct {
	Text      string       `json:"text"` // all of it, for people
	Median    float64      `json:"median"`
	Low       float64      `json:"medianFrom"` // where the median lies, at 95 %
	High      float64      `json:"medianTo"`
	Most      float64      `json:"most"`
	UntilBack measure.Rate `json:"untilBack"` // runs in which it ended only when what died was back
	Link      string       `json:"link"`      // to the run with the median
}

// Loss is what was acknowledged and is gone.
type Loss struct {
	Text string `json:"text"` // all of it, for people
	measure.Rate
	Low  float64 `json:"from"` // the probability, at 95 %
	High float64 `json:"to"`
	Most int64   `json:"most"`        // records
	Time float64 `json:"mostSeconds"` // in which they were written
	All  bool    `json:"all"`         // a run has lost everything
	Link string  `json:"link,omitempty"`
}

// Failure is a run that does not count, because it broke a promise of the core's or proves nothing.
type Failure struct {
	Trouble Trouble     `json:"trouble"`
	Verdict run.Verdict `json:"verdict"`
	Reason  string      `json:"reason"`
	Link    string      `json:"link"`
}

// Verdict is the worst one of all runs: a bug of the simulator before a broken promise, and that
// before runs that prove nothing.
func (r *Report) Verdict() run.Verdict {
	for _, v := range []run.Verdict{run.Broken, run.Violated, run.Inconclusive} {
		if slices.ContainsFunc(r.Failures, func(f Failure) bool { return f.Verdict == v }) {
			return v
		}
	}
	return run.Passed
}

// Report is what is known so far.
func (p *Plan) Report() *Report {
	r := &Report{Reading: p.reading, AwaySeconds: p.reading.Away.Seconds(), Advice: p.advice()}
	r.OtherTiming, r.Latency = p.timing(), p.healthyLatency()
	for _, t := range p.variants[0].setup.Troubles() {
		r.Rows = append(r.Rows, p.row(0, t))
	}
	for i, v := range p.variants {
		for t, outcomes := range v.outcomes {
			for seed, o := range outcomes {
				if j := (Job{i, Trouble(t), seed}); o != nil && o.Failure != "" {
					r.Failures = append(r.Failures, Failure{j.trouble, o.Verdict, o.Failure, p.link(j)})
				}
			}
		}
	}
	return r
}

// row sums up the runs of a trouble.
func (p *Plan) row(variant int, t Trouble) Row {
	runs := p.good(variant, t, len(p.variants[variant].outcomes[t]))
	row := Row{Trouble: t, Title: t.Title(), Runs: len(runs)}
	if len(runs) == 0 {
		return row
	}
	row.Writes = p.down(runs, func(o *Outcome) Outage { return o.Writes })
	if t < Offsets {
		row.Reads = p.down(runs, func(o *Outcome) Outage { return o.Reads })
	}
	row.Loss = p.loss(runs)
	return row
}

// down sums up the outages of some runs.
func (p *Plan) down(runs []Job, of func(o *Outcome) Outage) *Down {
	sorted := slices.SortedStableFunc(slices.Values(runs), func(a, b Job) int {
		return cmp.Compare(of(p.outcome(a)).For, of(p.outcome(b)).For)
	})
	d := &Down{}
	var all measure.Sample
	for _, j := range sorted {
		o := of(p.outcome(j))
		all = append(all, float64(o.For.Milliseconds())/1000)
		d.UntilBack.Count(o.UntilBack)
	}
	d.Median, d.Low, d.High = all.Median()
	d.Most = all.Max()
	d.Link = p.link(sorted[(len(sorted)+1)/2-1])
	d.Text = d.phrase(p.reading.Away.Seconds())
	return d
}

// loss sums up what some runs have lost. Its link is to the one that lost most.
func (p *Plan) loss(runs []Job) *Loss {
	l := &Loss{}
	worst := runs[0]
	for _, j := range runs {
		o := p.outcome(j)
		l.Count(o.Lost > 0)
		l.All = l.All || o.All
		if o.Lost > p.outcome(worst).Lost {
			worst = j
		}
	}
	l.Low, l.High = l.Bounds()
	if o := p.outcome(worst); o.Lost > 0 {
		l.Most, l.Time, l.Link = o.Lost, o.LostTime.Seconds(), p.link(worst)
	}
	l.Text = l.phrase()
	return l
}
