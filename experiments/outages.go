package experiments

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/kafka/electionrule"
	"github.com/lockstep/lockstep/internal/outages"
	"github.com/lockstep/lockstep/sim/schedule"
)

// The failures of the experiment outages.
const (
	zoneCrashes     = "zone crashes"
	zoneFallsSilent = "zone loses power"
	firewallForgets = "connections forgotten"
	oneWayLink      = "one-way link"
	deafBroker      = "no large frames in"
	muteBroker      = "no large frames out"
)

// The prefixes of its cases.
const kafkaCase, ownCase = "kafka: ", "lockstepd: "

// outageColumns are the sentry's operations in each column.
var outageColumns = []struct {
	name       string
	operations []string
}{
	{"write", []string{"write", "large-write"}},
	{"fetch", []string{"fetch"}},
	{"commit", []string{"commit"}},
	{"offsets", []string{"offset-fetch"}},
	{"join", []string{"classic-join", "consumer-join", "share-join", "streams-join"}},
	{"txn", []string{"transaction"}},
	{"share", []string{"share-ack"}},
	{"admin", []string{"admin"}},
}

// outageTable runs a few cases of lockstep explore --outages, each with both models.
func outageTable() *Experiment {
	e := &Experiment{
		Name: "outages", Varies: "the failure", Mutant: "J77", Seeds: 3, Quick: 1, ownRules: true,
		Question: "One zone, node or link fails, in whole or in part. For how many seconds does " +
			"each operation stop?",
		Shape: outageClaims(), neverEnds: outageLasts,
		scenarios: []scenario{
			{kafkaCase, "With Apache Kafka's rules"}, {ownCase, "With lockstepd's rules"},
		},
		notes: "Each figure is the longest wait at any of six brokers in three zones, for a client " +
			"that reacts at once. The columns are a write with acks=all, a fetch, OffsetCommit, " +
			"OffsetFetch, a join in any group protocol, a transaction, a share acknowledgement and " +
			"an admin change. A crash lasts 18 s, a power loss or forgotten connections 40 s, and " +
			"the other faults 92 s. With \"never\" the operation did not resume before the fault " +
			"ended. lockstep explore --outages runs all places and ways to fail.",
	}
	for _, c := range outageColumns {
		e.Columns = append(e.Columns, longestOutage(c.name, c.operations))
	}
	for _, model := range []string{config.RuleKafka, electionrule.Lockstepd} {
		for _, x := range []struct{ name, way, place string }{
			{zoneCrashes, "crash", "r1"},
			{zoneFallsSilent, "power-loss", "r1"},
			{firewallForgets, "forget", "all"},
			{oneWayLink, "cut-out", "n1>n2"},
			{deafBroker, "mtu-records-in", "n2"},
			{muteBroker, "mtu-records-out", "n2"},
		} {
			failure := schedule.FailureCase{Topology: "separate", Way: x.way, Place: x.place}
			e.add(model+": "+x.name, func(p *Plan) {
				s := outages.Case{Model: model, FailureCase: failure}.Schedule(p.Seed)
				p.Options, p.Faults = s.Options, s.Faults
			})
		}
	}
	return e
}

// longestOutage is the longest outage of some of the sentry's operations, in seconds.
func longestOutage(name string, operations []string) Column {
	return Column{name, func(r *Run) float64 {
		var longest time.Duration
		for _, x := range r.Outages.Operations {
			if slices.Contains(operations, string(x.Operation)) {
				longest = max(longest, x.Longest)
			}
		}
		return longest.Seconds()
	}, Median}
}

// outageLasts reports whether an operation of a column missed its goal, and waited until the end.
func outageLasts(r *Run, column int) bool {
	for _, x := range r.Outages.Operations {
		isOfColumn := slices.Contains(outageColumns[column].operations, string(x.Operation))
		if isOfColumn && x.Lasts && x.Longest > r.Outages.Goal {
			return true
		}
	}
	return false
}

// recoverWithin reports whether some cases have runs, and no outage longer than a limit in seconds.
func recoverWithin(t *Table, limit float64, names ...string) bool {
	for _, name := range names {
		for _, c := range t.experiment.Columns {
			if seconds := t.At(name, c.Name); seconds == 0 || seconds > limit {
				return false
			}
		}
	}
	return true
}

func outageClaims() []Claim {
	return []Claim{
		{"With Kafka's rules a lost zone stops writes for about the session timeout of 9 s.",
			func(t *Table) bool {
				return min(t.At(kafkaCase+zoneCrashes, "write"),
					t.At(kafkaCase+zoneFallsSilent, "write")) > 6
			}},
		{"With lockstepd's every operation works again within 1.5 s if the zone crashes.",
			func(t *Table) bool { return recoverWithin(t, 1.5, ownCase+zoneCrashes) }},
		{"It takes at most 5 s if the zone falls silent, or if a firewall forgets the connections.",
			func(t *Table) bool {
				return recoverWithin(t, 5, ownCase+zoneFallsSilent, ownCase+firewallForgets)
			}},
		{"With Kafka's rules a leader that cannot send large frames keeps its partitions, and " +
			"writes stop for as long as the fault lasts.",
			func(t *Table) bool { return t.At(kafkaCase+muteBroker, "write") > 80 }},
		{"With lockstepd's a degraded node or link costs at most replica.lag.time.max.ms, which " +
			"is 30 s, and one decision.",
			func(t *Table) bool {
				return recoverWithin(t, 32, ownCase+oneWayLink, ownCase+deafBroker, ownCase+muteBroker)
			}},
	}
}
