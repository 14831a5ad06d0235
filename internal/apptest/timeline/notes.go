package timeline

import (
	"cmp"
	"slices"

	"github.com/lockstep/lockstep/scheduler"
)

// The kinds of line that no recording has.
const (
	Log      Kind = "log"      // an instance of the application has printed it
	Instance Kind = "instance" // an instance starts, gets a signal or exits
	Record   Kind = "record"   // a step of the record that a failure names
	// EarlyCommit is a commit or an acknowledgement of that record that precedes its output.
	EarlyCommit Kind = "early-commit"
)

// Note is an event outside of the cluster.
type Note struct {
	T         scheduler.Instant
	Actor     string
	Kind      Kind
	Text      string
	IsNotable bool // it may explain a failure
}

// With returns a timeline that also has some notes.
func (t Timeline) With(notes []Note) Timeline {
	merged := slices.Clone(t)
	for _, n := range notes {
		line := Line{T: n.T, Count: 1, Client: n.Actor, Kind: n.Kind, Text: n.Text}
		if n.IsNotable {
			line.weight = notable
		} else if n.Kind != Log {
			line.weight = background
		}
		merged = append(merged, line)
	}
	slices.SortStableFunc(merged, func(a, b Line) int { return cmp.Compare(a.T, b.T) })
	return merged
}

// Heaviest returns the n lines that most likely explain a failure.
func (t Timeline) Heaviest(n int) Timeline { return t.heaviest(n, routine) }

// IsAbout reports whether the line is about a record in one of the ranges.
func (l Line) IsAbout(ranges []Range) bool {
	return slices.ContainsFunc(l.Offsets, func(own Range) bool {
		return slices.ContainsFunc(ranges, func(r Range) bool {
			return r.partition() == own.partition() && r.First <= own.Last && own.First <= r.Last
		})
	})
}

// Clock is the line's time as text.
func (l Line) Clock() string { return clock(l.T) }

// Actor is the line's client or instance as text.
func (l Line) Actor() string { return l.actor() }

// Sentence is the line's text with its count.
func (l Line) Sentence() string { return l.sentence() }
