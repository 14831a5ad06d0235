package verdict

import (
	"cmp"
	"slices"
)

// readRacks numbers the racks. A machine without a rack in the files is in the one with the fewest.
func (a *answer) readRacks() {
	s := &a.out.Setup
	var names []string
	for i, n := range a.nodes {
		if n.rack == "" {
			continue
		}
		if !slices.Contains(names, n.rack) {
			names = append(names, n.rack)
		}
		s.Machines[i].Rack = 1 + slices.Index(names, n.rack)
	}
	a.rackNames = names
	s.RacksAreKnown = len(names) > 0 || len(a.nodes) == 0 || a.hasRacks
	count := cmp.Or(a.question.Racks, len(names))
	switch {
	case count == 0 && a.hasRacks:
		count, a.assumesRacks = min(usual, s.brokers()), true
	case count == 0:
		return
	case a.question.Racks > 0:
		if !s.RacksAreKnown {
			a.note("no file has broker.rack, so Kafka places replicas as if there were no racks")
		}
		for i := range s.Machines {
			s.Machines[i].Rack = 0
		}
		a.rackNames = nil
	case count == 1 && len(a.nodes) == 1 && s.brokers() > 1:
		count, a.assumesRacks = min(usual, s.brokers()), true
		a.note("one file names one rack; the runs have %d of them (--racks N)", count)
	}
	s.spread(count)
	a.noteMajority(count)
}

// noteMajority tells of a rack without which the quorum has no majority.
func (a *answer) noteMajority(racks int) {
	s := &a.out.Setup
	all := s.controllers()
	for rack := 1; rack <= racks; rack++ {
		n := s.count(func(m Machine) bool { return m.Controller && m.Rack == rack })
		if 2*n >= all && racks > 1 {
			a.note("%d of %d controllers are in one rack: without it no broker can become a leader", n, all)
		}
	}
}

// spread puts each machine without a rack into the one that has the fewest of its kind.
func (s *Setup) spread(racks int) {
	for i := range s.Machines {
		m := &s.Machines[i]
		if m.Rack > 0 {
			continue
		}
		least := 0
		for rack := 1; rack <= racks; rack++ {
			n := s.count(func(o Machine) bool { return o.Rack == rack && o.Broker == m.Broker })
			if m.Rack == 0 || n < least {
				m.Rack, least = rack, n
			}
		}
	}
}
