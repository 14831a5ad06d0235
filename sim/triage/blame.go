package triage

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/trace"
)

// BlameOptions is how finely to ask.
type BlameOptions struct {
	Points      int // moments
	Runs        int // at each
	Interrupted func() bool
	Progress    func(done, of int)
}

// Odds is how often a run breaks its promise when all that comes after a moment is drawn anew.
type Odds struct {
	After    time.Duration     `json:"after"` // of the main phase
	T        scheduler.Instant `json:"t"`
	Runs     int               `json:"runs"`
	Violated int               `json:"violated"`
}

// Blame plays a schedule that breaks a promise again and again, the same up to a moment and drawn anew from there, for a row of
// moments up to the violation: delays, crashes' damage, clients, elections, and times, lengths and targets of the faults that are still to begin.
// Where the odds jump, the harm was done. It is empty if the run does not break a promise after clients began.
func Blame(s *schedule.Schedule, o BlameOptions) (row []Odds) {
	b := newBlamer(s)
	if b.promise == "" {
		return nil
	}
	for i := range o.Points {
		at := (b.failed * time.Duration(i) / time.Duration(max(o.Points-1, 1))).Truncate(time.Millisecond)
		odds := Odds{After: at, T: b.began.Add(at)}
		for n := range o.Runs {
			if o.Interrupted != nil && o.Interrupted() {
				return row
			}
			odds.Runs++
			if b.violates(at, uint64(i*o.Runs+n+1)) {
				odds.Violated++
			}
			if o.Progress != nil {
				o.Progress(i*o.Runs+n+1, o.Points*o.Runs)
			}
		}
		row = append(row, odds)
	}
	return row
}

type blamer struct {
	schedule *schedule.Schedule
	world    *virtual.World
	promise  string
	checker  string
	began    scheduler.Instant
	failed   time.Duration // after began
}

func newBlamer(s *schedule.Schedule) *blamer {
	b := &blamer{schedule: s.Clone(), world: virtual.New(s.Seed)}
	r := run.Run(s, run.RunOptions{World: b.world, Watch: startWatch{began: &b.began}})
	if len(r.Violations) == 0 || b.began == 0 {
		return b
	}
	v := &r.Violations[0]
	b.promise, b.checker, b.failed = v.Promise, v.Checker, v.T.Sub(b.began)
	switch {
	case b.promise == "P15": // a run reports it only after it has settled
	case b.failed <= s.Options.For:
		b.schedule.Options.Settle = 0 // who has not failed by then has not failed so
	case b.promise == "P9":
		b.schedule.Options.Settle = min(s.Options.Settle, slowest(&s.Options.Cluster))
		b.failed = s.Options.For
	}
	return b
}

func (b *blamer) violates(at time.Duration, n uint64) bool {
	r := Redrawn(b.schedule, b.world, at, n)
	return len(r.Violations) > 0 && r.Violations[0].Promise == b.promise && r.Violations[0].Checker == b.checker
}

// Redrawn plays a schedule as it is up to a moment and, for the n-th time, drawn anew from there.
func Redrawn(s *schedule.Schedule, w *virtual.World, at time.Duration, n uint64) *run.Result {
	salt := virtual.Rand(s.Seed, fmt.Sprintf("blame/%d", n)).Uint64() | 1
	c := s.Clone()
	c.RedrawAfter(at, salt)
	return run.Run(c, run.RunOptions{World: w, Reseed: &run.Reseeding{At: at, Salt: salt}})
}

// PrintOdds draws a row of odds as bars. The mark is where they rise most.
func PrintOdds(w io.Writer, row []Odds) {
	worst := jump(row)
	for i, o := range row {
		mark := ""
		if i == worst {
			mark = "  <- the largest increase"
		}
		fmt.Fprintf(w, "%14s  %-20s %3d%%%s\n", trace.Clock(o.T), strings.Repeat("#", 20*o.Violated/max(o.Runs, 1)), 100*o.Violated/max(o.Runs, 1), mark)
	}
}

// jump is where the odds rise most from one moment to the next; -1 if they never do.
func jump(row []Odds) int {
	worst, most := -1, 0
	for i := 1; i < len(row); i++ {
		if rise := row[i].Violated - row[i-1].Violated; rise > most {
			worst, most = i, rise
		}
	}
	return worst
}
