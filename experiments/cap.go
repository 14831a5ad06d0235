package experiments

import (
	"slices"
	"time"
)

// The columns of cap. Side A has the original leader, producer 0 and consumer 0. Side B has both
// followers, producer 1 and consumer 1.
const (
	capOutage          = "seconds without writes"
	capLost            = "acknowledged records lost"
	writesA, writesB   = "writes available, side A (%)", "writes available, side B (%)"
	readsA, readsB     = "reads available, side A (%)", "reads available, side B (%)"
	staleOnA, staleOnB = "stale reads, side A (%)", "stale reads, side B (%)"
)

// The names of the cases of a scenario begin with these. The third scenario has no prefix.
const (
	leaderAlone    = "leader isolated; "
	followersAlone = "followers isolated; "
)

// capPoints partitions the network for a minute in three ways. No process fails and no disk loses
// data, so all that clients lose is caused by the partition.
func capPoints() *Experiment {
	e := &Experiment{
		Name: "cap", Varies: "configuration", Mutant: "M16", Points: true, Seeds: 30, Quick: 2,
		Question: "The network is partitioned for 60 s. What does each configuration sacrifice?",
		Columns:  capColumns(), Shape: capShape(),
		notes: "Side A has the original leader, side B both followers; each has a producer and a " +
			"consumer. Availability: share of requests that succeeded within 1 s. Lost: " +
			"acknowledged (with acks=0: sent), but not in the final log. Stale: an empty fetch " +
			"response, although a newer record was acknowledged over 1 s before. min ISR is " +
			"min.insync.replicas; unclean and clean are unclean.leader.election.enable=true and " +
			"false.",
		plot: &plot{
			xName: "writes not acknowledged within 1 s, both sides (%)", x: writesUnavailable,
			yName: capLost, y: func(row *Row) Cell { return *row.cell(capLost) },
			bars: []string{writesA, writesB, staleOnA, staleOnB},
		},
	}
	for _, c := range configurations {
		e.add(c.name, c.partitioned(sideWithQuorum, sideWithoutQuorum))
	}
	for _, c := range configurationsNamed(ap, cp, oneSafe, allUnclean) {
		e.add(leaderAlone+c.name, c.partitioned(sideWithoutQuorum))
	}
	for _, c := range configurationsNamed(ap, cp, oneSafe, allAlone) {
		e.add(followersAlone+c.name, c.partitioned(sideWithQuorum))
	}
	e.scenarios = []scenario{
		{leaderAlone, "1. The leader is isolated (controllers on side B): acks decides"},
		{followersAlone, "2. The followers are isolated (controllers on side A): min ISR decides"},
		{"", "3. Scenario 2 for 30 s, then scenario 1: unclean election decides as well"},
	}
	return e
}

// Side A, with and without the controllers.
const (
	sideWithQuorum    = "n1,p0,c0,n101,n102,n103"
	sideWithoutQuorum = "n1,p0,c0"
)

// partitioned splits the network for a minute. Each of the sides lasts for an equal part of it.
func (c configuration) partitioned(sides ...string) func(p *Plan) {
	return func(p *Plan) {
		p.Options.For = 75 * time.Second
		c.apply(p)
		p.write(c.acks)
		p.write(c.acks)
		p.Options.Consumers = slices.Repeat(p.Options.Consumers, 2)
		at := 3*time.Second + time.Duration(p.Rand.IntN(4000))*time.Millisecond
		each := time.Minute / time.Duration(len(sides))
		for _, side := range sides {
			p.split(at, each+time.Millisecond, side) // overlapping: nothing crosses in between
			at += each
		}
	}
}

func capColumns() []Column {
	reads := func(name string, i int) Column {
		return Column{name, func(r *Run) float64 { return 100 * r.Consumers[i].Availability }, Mean}
	}
	staleReads := func(name string, i int) Column {
		return Column{name, func(r *Run) float64 { return 100 * r.Consumers[i].StaleReads }, Mean}
	}
	return []Column{
		{capOutage, func(r *Run) float64 {
			return max(r.Producers[0].Unavailable, r.Producers[1].Unavailable).Seconds()
		}, Mean},
		{capLost, func(r *Run) float64 {
			return float64(r.Producers[0].Lost + r.Producers[1].Lost)
		}, Mean},
		available(writesA, 0), available(writesB, 1), reads(readsA, 0), reads(readsB, 1),
		staleReads(staleOnA, 0), staleReads(staleOnB, 1),
	}
}

// writesUnavailable is the mean of both sides, whose producers write at the same rate.
func writesUnavailable(row *Row) Cell {
	a, b := row.cell(writesA), row.cell(writesB)
	rest := func(a, b float64) float64 { return 100 - (a+b)/2 }
	return Cell{Value: rest(a.Value, b.Value), Low: rest(a.High, b.High), High: rest(a.Low, b.Low)}
}

func capShape() []Claim {
	return []Claim{
		{"No configuration is available for writes on both sides and loses nothing.",
			func(t *Table) bool {
				return !slices.ContainsFunc(t.Rows, func(row *Row) bool {
					return writesUnavailable(row).Value < 40 && row.cell(capLost).Value == 0
				})
			}},
		{"CP loses no acknowledged record in any scenario, with or without fsync.",
			func(t *Table) bool {
				return t.At(leaderAlone+cp, capLost)+t.At(followersAlone+cp, capLost)+
					t.At(cp, capLost)+t.At(cpd, capLost) == 0
			}},
		{"In scenario 1, acks=1 keeps side A available and loses its writes; acks=all does neither.",
			func(t *Table) bool {
				trades := func(one, all string) bool {
					one, all = leaderAlone+one, leaderAlone+all
					return t.At(one, writesA) > 95 && t.At(one, capLost) > 500 &&
						t.At(all, writesA) < 5 && t.At(all, capLost) == 0
				}
				return trades(ap, allUnclean) && trades(oneSafe, cp)
			}},
		{"In scenario 2, acks=all continues on side A with min ISR 1, and stops with min ISR 2.",
			func(t *Table) bool {
				return t.At(followersAlone+allAlone, writesA) > 70 &&
					t.At(followersAlone+cp, writesA) < 5
			}},
		{"In scenario 2, with min ISR 2, acks=1 is acknowledged, but consumers do not see the records.",
			func(t *Table) bool {
				return t.At(followersAlone+oneSafe, writesA) > 95 &&
					t.At(followersAlone+oneSafe, staleOnA) > 90
			}},
		{"In scenario 3, an unclean election restores side B, and loses even writes with acks=all.",
			func(t *Table) bool {
				return t.At(allUnclean, writesB) > 15 && t.At(allUnclean, capLost) > 500 &&
					t.At(allAlone, writesB) < 5 && t.At(allAlone, capLost) == 0
			}},
		{"Reads are not linearizable, even with CP: in scenario 1, the old leader serves stale reads.",
			func(t *Table) bool {
				name := leaderAlone + cp
				return min(t.At(name, readsA), t.At(name, staleOnA)) > 50
			}},
	}
}
