package buggify

import "github.com/lockstep/lockstep/core/invariant"

// Threshold is a lower value for a constant of the core that separates the path for few things from
// the path for many, or splits work into pieces. It holds for a whole run, and on all nodes.
type Threshold struct {
	Name  string
	Value int
}

// lowered is the thresholds of a run.
type lowered struct {
	thresholds []Threshold
	isRead     []bool // of each threshold
}

// Lower sets the thresholds of the run. Unlike the sites, they do not depend on Switch.
func (p *Plan) Lower(thresholds []Threshold) {
	p.lowered = &lowered{thresholds, make([]bool, len(thresholds))}
}

// ThresholdsRead returns the names of the lowered thresholds that the core has read.
func (p *Plan) ThresholdsRead() (names []string) {
	if p.lowered == nil {
		return nil
	}
	for i, t := range p.lowered.thresholds {
		if p.lowered.isRead[i] {
			names = append(names, t.Name)
		}
	}
	return names
}

// Threshold returns constant, or the lower value that the run has for the name. The name must be a
// literal, and needs a line in sim/internal/settings/thresholds.txt.
func (x *Sites) Threshold(name string, constant int) int {
	if x == nil {
		return constant
	}
	return x.plan.lowered.threshold(name, constant)
}

// Costly reports whether the assertions that walk whole structures run. They do in one of eight
// default seeds, and always with -tags invariants. They must not change the run.
func (x *Sites) Costly() bool {
	return x.Threshold("invariant/cheap-only", 1) == 0 || invariant.Costly
}

func (l *lowered) threshold(name string, constant int) int {
	if l == nil {
		return constant
	}
	for i, t := range l.thresholds {
		if t.Name == name {
			l.isRead[i] = true
			return min(t.Value, constant)
		}
	}
	return constant
}
