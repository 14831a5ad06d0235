package lesson

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/measure"
)

// atEnd is a fact about the whole run.
func (s *Seen) atEnd(f Fact) Value {
	number := 0
	if f.of != "" {
		number = int(f.of[len(f.of)-1] - '1')
	}
	if strings.HasPrefix(f.of, "consumer") {
		if f.kind.name == "quiet" {
			return lasting(s.quiet(f.of))
		}
		c := s.Consumer(number)
		if f.kind.name == "stale reads" {
			return Value{unit: share, number: c.StaleReads}
		}
		return clientValue(f.kind.name, c.Service, c.Stale)
	}
	if f.kind.name == "healthy latency" {
		return lasting(s.HealthyLatency(number))
	}
	if strings.HasPrefix(f.kind.name, "standby") {
		return s.ofStandby(f.kind.name, number)
	}
	if f.kind.of != "" {
		return s.ofWriter(f.kind.name, s.Producer(number, s.Result))
	}
	switch f.kind.name {
	case "faults":
		return counted(len(s.schedule.Faults))
	case "committed":
		return counted(s.Result.Stats.Transactions.Committed)
	case "unowned":
		return lasting(s.Unowned())
	case "reprocessed":
		groups := int64(len(s.schedule.Options.Groups))
		return counted(s.readByMembers() - groups*s.Result.Stats.Acked)
	}
	return counted(s.torn())
}

// readByMembers is how many records the members of all groups have processed.
func (s *Seen) readByMembers() int64 {
	read := s.Result.Stats.Read
	for i := range s.schedule.Options.Consumers {
		read -= s.Consumer(i).Read
	}
	return read
}

func (s *Seen) ofWriter(fact string, p measure.Producer) Value {
	switch fact {
	case "lost":
		return counted(p.Lost)
	case "duplicates":
		return counted(p.Duplicates)
	case "latency":
		return lasting(p.P50)
	}
	return clientValue(fact, p.Service, 0)
}

func (s *Seen) ofStandby(fact string, producer int) Value {
	switch all := s.Result.Takeovers; {
	case all == nil:
		return worded("none")
	case fact == "standby lost":
		return counted(all[producer].Lost)
	default:
		return lasting(all[producer].Outage)
	}
}

func clientValue(fact string, s measure.Service, stale time.Duration) Value {
	switch fact {
	case "availability":
		return Value{unit: share, number: s.Availability}
	case "unavailable":
		return lasting(s.Unavailable)
	}
	return lasting(stale)
}

// quiet is the longest time in which a reader got no record, until its faults are healed.
func (s *Seen) quiet(reader string) (longest time.Duration) {
	last, read, end := s.began, 0.0, s.began.Add(s.schedule.Options.For)
	atLast := moment{t: end, is: Value{number: math.Inf(1)}}
	for _, m := range append(slices.Clone(s.facts[name{"read", reader}]), atLast) {
		if m.is.number > read && m.t <= end {
			longest = max(longest, m.t.Sub(last))
			last, read = m.t, m.is.number
		}
	}
	return longest
}

// torn is how many records of transactions a late request has changed.
func (s *Seen) torn() (n int64) {
	for _, l := range s.Result.Stats.Losses {
		if l.Reason == check.LateRequest.Text() {
			n += l.Records
		}
	}
	return n
}

// Changes lists what a run has shown, fact by fact, for people who write a lesson. Of a long list
// it has the begin and the end.
func (s *Seen) Changes() (lines []string) {
	for at, moments := range s.facts { // order: sorted below
		line := at.fact
		if at.of != "" {
			line += " of " + at.of
		}
		for i, m := range moments {
			if i < 4 || i >= len(moments)-4 {
				line += fmt.Sprintf("  %.1fs %s", m.t.Sub(s.began).Seconds(), m.is)
			}
		}
		lines = append(lines, line)
	}
	slices.Sort(lines)
	for _, k := range kinds {
		for _, of := range k.whom(s.schedule) {
			if k.end {
				f := Fact{kind: &k, of: of, at: atEnd}
				lines = append(lines, fmt.Sprintf("%s = %s", f, s.Value(f)))
			}
		}
	}
	return lines
}
