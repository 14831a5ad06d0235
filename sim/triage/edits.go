package triage

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/sim/schedule"
)

// edit changes a schedule so that it may fail under more seed values. It keeps the order of the
// faults, so edits can be combined.
type edit func(s *schedule.Schedule)

// generalEdits need no knowledge of a run.
var generalEdits = []edit{
	prolong, busier, raiseBuggify, lengthenFaults, slowDown, repeatQuickly, startLater,
}

// longestMainPhase bounds what edits make of a schedule.
const longestMainPhase = 2 * time.Minute

// editsOf lists the edits of a candidate, the most promising first.
func (k *shrinker) editsOf(c *candidate) []edit {
	w := k.watch(c.schedule)
	edits := []edit{w.useRoles(false), w.tieAll()}
	edits = append(edits, generalEdits...)
	edits = append(edits, w.useRoles(true))
	for i := range c.schedule.Faults {
		edits = append(edits, w.ties(i)...)
		edits = append(edits, w.endAtEvent(i), w.holdMessage(i),
			func(s *schedule.Schedule) { s.Faults[i].Delay = 0 },
			func(s *schedule.Schedule) { lengthen(s, i) },
			func(s *schedule.Schedule) { s.Faults[i].For = round(s.Faults[i].For / 3) },
			func(s *schedule.Schedule) { repeatOne(s, i) },
		)
	}
	return edits
}

// prolong gives the failure more chances: the main phase grows, and the faults come in rounds.
func prolong(s *schedule.Schedule) {
	o := &s.Options
	o.For = (o.For + 50*time.Millisecond).Round(100 * time.Millisecond)
	first := o.For
	for i := range s.Faults {
		first = min(first, s.Faults[i].At)
	}
	recovery := min(o.Cluster.Session, 2*time.Second)
	period := (o.For - first + recovery).Round(100 * time.Millisecond)
	hasRounds := slices.ContainsFunc(s.Faults, func(f schedule.Fault) bool { return f.Every > 0 })
	if hasRounds || len(s.Faults) == 0 {
		o.For = max(min(3*o.For, longestMainPhase), o.For)
		return
	}
	for i := range s.Faults {
		if f := &s.Faults[i]; !f.Permanent {
			f.For, f.Every = min(f.For, max(o.For-f.At, 0)), period
		}
	}
	o.For = max(min(o.For+3*period, longestMainPhase), o.For)
}

// repeatQuickly repeats each fault at its own pace.
func repeatQuickly(s *schedule.Schedule) {
	for i := range s.Faults {
		repeatOne(s, i)
	}
}

func repeatOne(s *schedule.Schedule, i int) {
	if f := &s.Faults[i]; !f.Permanent {
		f.Every = round(f.For + f.For/2 + 300*time.Millisecond)
		s.Options.For = max(s.Options.For, min(f.At+4*f.Every, longestMainPhase))
	}
}

func lengthenFaults(s *schedule.Schedule) {
	for i := range s.Faults {
		lengthen(s, i)
	}
}

func lengthen(s *schedule.Schedule, i int) {
	if f := &s.Faults[i]; !f.Permanent && f.For < longestMainPhase {
		f.For = round(2*f.For + 200*time.Millisecond)
		s.Options.For = max(s.Options.For, min(round(f.At+f.For+time.Second), longestMainPhase))
	}
}

// startLater lets the clients build up more state before the first fault.
func startLater(s *schedule.Schedule) {
	const wait = 2 * time.Second
	if s.Options.For < longestMainPhase {
		s.Options.For += wait
		s.Earlier(-wait)
	}
}

// pauses are the options that give a time between two actions, each with the least that is tried.
var pauses = map[string]time.Duration{
	"interval": 10 * time.Millisecond, "commit": 20 * time.Millisecond,
	"churn": 300 * time.Millisecond, "asks": 20 * time.Millisecond, "rewind": 200 * time.Millisecond,
	"sweep": 5 * time.Millisecond, "delete.records": 50 * time.Millisecond,
	"acls": 20 * time.Millisecond, "credentials": 20 * time.Millisecond,
	"features": 50 * time.Millisecond, "configs": 20 * time.Millisecond,
	"group.admin": 20 * time.Millisecond, "retention.check": 100 * time.Millisecond,
	"cleaner.backoff": 100 * time.Millisecond, "sweep.reads": 5 * time.Millisecond,
	"hoard": 5 * time.Millisecond,
}

// busier has all clients act more often.
func busier(s *schedule.Schedule) {
	for i := range s.Options.Producers {
		s.Options.Producers[i].Keep = ""
	}
	for line := range s.Options.Lines() {
		for _, field := range s.Options.Line(line) {
			least, isPause := pauses[field.Key]
			if d, ok := field.At.(*time.Duration); ok && isPause && *d > least {
				*d = max(round(*d/4), least)
			}
		}
	}
}

// slowDown widens the windows in which a message or an fsync is under way.
func slowDown(s *schedule.Schedule) {
	c := &s.Options.Cluster
	c.MaxLinkDelay = max(c.MaxLinkDelay, min(8*c.MaxLinkDelay, 10*time.Millisecond))
	c.DiskSync = max(c.DiskSync, min(4*c.DiskSync, 30*time.Millisecond))
}

func raiseBuggify(s *schedule.Schedule) {
	s.Options.Buggify = slices.Clone(s.Options.Buggify)
	for i := range s.Options.Buggify {
		a := &s.Options.Buggify[i]
		a.OneIn = min(a.OneIn, max(a.OneIn/5, 2))
	}
}

// round keeps two digits of a duration.
func round(d time.Duration) time.Duration {
	unit := time.Duration(1)
	for d/unit >= 100 {
		unit *= 10
	}
	return d.Round(unit)
}

func lastStart(s *schedule.Schedule) (last time.Duration) {
	for i := range s.Faults {
		last = max(last, s.Faults[i].At)
	}
	return last
}
