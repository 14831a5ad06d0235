package experiments

import (
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/sim"
)

// Each wrong schedule takes the place of the standby's, and must refute a claim about it.
func TestShapeOfSitesNoticesAWrongStandby(t *testing.T) {
	holds := func(change func(p *Plan, standby *sim.Fault)) bool {
		e := sites()
		e.Shape, e.Cases = standbyShape(), e.Cases[:1]
		e.add(aFails+withStandby, func(p *Plan) {
			promoteStandby(p)
			change(p, &p.Faults[len(p.Faults)-1])
		})
		return e.Play(Options{From: 1, Seeds: e.Quick, Workers: runtime.NumCPU()}).Holds()
	}
	if !holds(func(*Plan, *sim.Fault) {}) {
		t.Fatal("the right standby refutes a claim")
	}
	for name, change := range map[string]func(*Plan, *sim.Fault){ // order: each alone
		"is not measured":  func(_ *Plan, f *sim.Fault) { f.Rack = "" },
		"never gets a cut": func(_ *Plan, f *sim.Fault) { f.For = time.Millisecond },
		"is far away": func(p *Plan, _ *sim.Fault) {
			p.Options.Cluster.Distances[0].RTT = 150 * time.Millisecond
		},
		"follows a stretched cluster": func(p *Plan, _ *sim.Fault) {
			p.Options.Cluster.Placements = nil
		},
	} {
		if holds(change) {
			t.Errorf("all claims hold for a standby that %s", name)
		}
	}
}

func TestStandbyOfSitesIsInBAndLosesItsSourceWithA(t *testing.T) {
	p := newPlan(sites(), &Case{Make: promoteStandby}, 1, "")
	standby, others := p.Faults[0], p.Faults[1:]
	isElsewhen := func(f sim.Fault) bool { return f.At != standby.At+standby.For }
	if standby.Kind != sim.Standby || slices.ContainsFunc(others, isElsewhen) {
		t.Errorf("the faults are %+v", p.Faults)
	}
	b := p.Options.Cluster.Placements[1]
	if standby.Rack != b.Rack || 2*p.Options.Cluster.DelayBetween("n1", b.Hosts) != nearRTT {
		t.Errorf("the standby is in %s, and B is %+v", standby.Rack, b)
	}
}
