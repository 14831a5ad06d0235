package main

import "fmt"

// goal is a bound on lockstepd's median of a figure, or on its ratio to a peer's.
type goal struct {
	figure  figure
	peer    string // empty for an absolute bound
	bound   float64
	atLeast bool
	premise *goal
}

func atLeastOf(peer string, f figure, times float64) goal {
	return goal{figure: f, peer: peer, bound: times, atLeast: true}
}

func atMostOfKafka(f figure, times float64) goal {
	return goal{figure: f, peer: kafka, bound: times}
}

// keepsUp is the goal of a rate that is no lower than Apache Kafka's.
func keepsUp(rate figure) goal { return atLeastOf(kafka, rate, 1) }

func below(f figure, bound float64) goal   { return goal{figure: f, bound: bound} }
func atLeast(f figure, bound float64) goal { return goal{figure: f, bound: bound, atLeast: true} }

// given returns a goal that counts as measured only in a run that meets the premise.
func (g goal) given(premise goal) goal {
	g.premise = &premise
	return g
}

func (g goal) String() string {
	switch {
	case g.peer == "" && g.atLeast:
		return fmt.Sprintf("%s at least %g %s", g.figure.name, g.bound, g.figure.unit)
	case g.peer == "":
		return fmt.Sprintf("%s below %g %s", g.figure.name, g.bound, g.figure.unit)
	case g.atLeast:
		return fmt.Sprintf("%s at least %g × %s", g.figure.name, g.bound, title(g.peer))
	}
	return fmt.Sprintf("%s at most %g × %s", g.figure.name, g.bound, title(g.peer))
}

// What can become of a goal.
const (
	met         = "met"
	missed      = "MISSED"
	notMeasured = "not measured"
)

// check returns what was measured, and what became of the goal.
func (g goal) check(r *report, row string) (measured, outcome string) {
	own := g.figure.sample(r.of(row, lockstepd))
	if len(own) == 0 {
		return "", notMeasured
	}
	if g.premise != nil {
		if measured, outcome := g.premise.check(r, row); outcome != met {
			return g.premise.figure.name + ": " + measured, notMeasured
		}
	}
	value := own.median()
	measured = g.figure.format(value)
	if g.peer != "" {
		other := g.figure.sample(r.of(row, g.peer))
		if len(other) == 0 {
			return "", notMeasured
		}
		if median.sample(r.of(row, g.peer)).median() > carriedMs {
			return title(g.peer) + " did not carry the load", notMeasured
		}
		value /= other.median()
		measured = times(value)
	}
	if g.atLeast == (value >= g.bound) {
		return measured, met
	}
	return measured, missed
}

// limit is what check would measure if lockstepd were at its limit; empty if the row has none.
func (g goal) limit(r *report, row string) string {
	s := g.figure.limit().sample(r.of(row, lockstepd))
	if len(s) == 0 || s.median() == 0 {
		return ""
	}
	if other := g.figure.sample(r.of(row, g.peer)); len(other) > 0 {
		return times(s.median() / other.median())
	}
	return g.figure.format(s.median())
}

func times(ratio float64) string {
	if ratio >= 0.1 && ratio < 10 {
		return fmt.Sprintf("%.2f ×", ratio)
	}
	return number(ratio) + " ×"
}
