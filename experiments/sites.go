package experiments

import (
	"math"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/schedule"
)

// The layouts of sites.
const (
	oneSite    = "one site"
	twoSites   = "two sites, voters 2+1"
	evenSites  = "two sites, voters 2+2"
	tieBreaker = "two sites and a tie-breaker"
	threeSites = "three sites"
	// The name says what the outage leaves out: the time that an operator takes to decide.
	withStandby = "standby, promoted at once"
)

// The names of the cases of a scenario begin with these.
const (
	aFails  = "A fails; "
	bFails  = "B fails; "
	aCutOff = "A cut off; "
	isBusy  = "busy; "
)

// The columns of sites. Producers 0 and 2 are in site A, and producer 1 is in site B.
const (
	siteLatency          = "write latency, p50 (ms)"
	outageInA, outageInB = "write outage in A (s)", "write outage in B (s)"
	lostAll, lostOne     = "lost, acks=all", "lost, acks=1"
)

const (
	nearRTT    = 10 * time.Millisecond // between the sites A and B
	farRTT     = 40 * time.Millisecond // between C and either of them
	siteOutage = 40 * time.Second
	siteWrites = 250 * time.Millisecond // between two of a producer; with less they would queue
)

// siteLayout is where the nodes of a cluster are. Each broker has a replica, and n1 leads.
type siteLayout struct {
	name            string
	brokers, voters int
	nodes           [3][]string // of the sites A, B and C
}

var siteLayouts = []siteLayout{
	{oneSite, 3, 3, [3][]string{{"n1", "n2", "n3", "n101", "n102", "n103"}}},
	{twoSites, 4, 3, [3][]string{{"n1", "n3", "n101", "n103"}, {"n2", "n4", "n102"}}},
	{evenSites, 4, 4, [3][]string{{"n1", "n3", "n101", "n103"}, {"n2", "n4", "n102", "n104"}}},
	{tieBreaker, 4, 3, [3][]string{{"n1", "n3", "n101"}, {"n2", "n4", "n102"}, {"n103"}}},
	{threeSites, 3, 3, [3][]string{{"n1", "n101"}, {"n2", "n102"}, {"n3", "n103"}}},
}

// sites spreads a cluster over one to three sites or gives it a standby, and takes a site away.
func sites() *Experiment {
	e := &Experiment{
		Name: "sites", Varies: "layout", Mutant: "K17", Seeds: 20, Quick: 2,
		Question: "A site loses power or is cut off for 40 s. What do one, two and three sites " +
			"or a standby cost, and what do they survive?",
		Columns: []Column{
			{siteLatency, func(r *Run) float64 { return 1000 * r.healthy[0].Seconds() }, Median},
			unavailable(outageInA, 0), unavailable(outageInB, 1),
			{lostAll, func(r *Run) float64 {
				return float64(r.Producers[0].Lost + r.Producers[1].Lost)
			}, Mean},
			lost(lostOne, 2),
		},
		Shape: append(sitesShape(), standbyShape()...),
		notes: "Site A has the leader. The round trip takes 10 ms between A and B, and 40 ms to " +
			"C. Two sites have two replicas each, and the tie-breaker C has only a controller. " +
			"The other layouts have three replicas; min.insync.replicas is 2. A and B each have " +
			"a producer with acks=all, and A also one with acks=1. Clients keep running when " +
			"their site loses power, and are cut off with it. Latency is that of acks=all in A " +
			"before the failure. The standby in B follows the cluster of one site, with a cut a " +
			"second. Its outage includes the promotion, the start of its nodes and the first " +
			"write. It excludes the operator's decision and the redirection of the clients: add " +
			"your own time for those. A record counts as lost if the promoted cluster lacks it.",
		scenarios: []scenario{
			{aFails, "1. Site A loses power"},
			{bFails, "2. Site B loses power"},
			{aCutOff, "3. Site A is cut off"},
			{isBusy, "4. The partition is busy, with a write every 5 ms, until site B loses power"},
		},
	}
	for _, l := range siteLayouts {
		e.add(aFails+l.name, func(p *Plan) { l.powerOff(p, 0) })
	}
	e.add(aFails+withStandby, promoteStandby)
	for _, l := range siteLayouts[1:] { // one site has no node in B
		e.add(bFails+l.name, func(p *Plan) { l.powerOff(p, 1) })
	}
	for _, l := range siteLayouts {
		e.add(aCutOff+l.name, l.cutOffA)
	}
	for _, fetches := range []string{oneFetch, severalFetches} {
		l := siteLayouts[len(siteLayouts)-1]
		e.add(isBusy+l.name+fetches, func(p *Plan) {
			l.powerOff(p, 1)
			p.keepBusy(&p.Options.Producers[2], p.Faults[0].At, fetches)
		})
	}
	return e
}

// apply builds the cluster and its clients, and returns when the site fails.
func (l siteLayout) apply(p *Plan) (at time.Duration) {
	c := &p.Options.Cluster
	c.Brokers, c.Voters, c.Racks = l.brokers, l.voters, len(l.nodes)
	for site := range l.nodes {
		if hosts := l.hosts(site); hosts != "" {
			rack := schedule.RackName(1 + site)
			c.Placements = append(c.Placements, sim.Placement{Rack: rack, Hosts: hosts})
		}
	}
	c.Distances = []sim.Distance{{From: "r1", To: "r2", RTT: nearRTT}, {RTT: farRTT}}
	p.Options.Topics[0] = topic("t0", l.brokers, 2)
	p.Options.For = siteOutage + 10*time.Second
	p.write(acksAll).Interval = siteWrites
	p.write(acksAll).Interval = siteWrites
	p.write(acksOne).Interval = siteWrites
	return 5*time.Second + time.Duration(p.Rand.IntN(2000))*time.Millisecond
}

// hosts lists the nodes and clients of a site.
func (l siteLayout) hosts(site int) string {
	clients := [3][]string{{"p0", "p2", "c0"}, {"p1"}}
	return strings.Join(slices.Concat(l.nodes[site], clients[site]), ",")
}

func (l siteLayout) powerOff(p *Plan, site int) {
	at := l.apply(p)
	for _, node := range l.nodes[site] {
		p.strikeAt(sim.PowerLoss, at, siteOutage, node)
	}
}

// promoteStandby has a standby in B follow the cluster of one site until A loses power.
func promoteStandby(p *Plan) {
	siteLayouts[0].powerOff(p, 0)
	p.strikeAt(sim.Standby, 0, p.Faults[0].At, "n1").Rack = schedule.RackName(2)
}

func (l siteLayout) cutOffA(p *Plan) { p.split(l.apply(p), siteOutage, l.hosts(0)) }

func sitesShape() []Claim {
	// A failover takes the session timeout, a quorum election and the clients' timeouts.
	resumes := func(t *Table, name, column string) bool { return t.At(name, column) < 30 }
	stops := func(t *Table, name, column string) bool {
		return t.At(name, column) >= siteOutage.Seconds()-1
	}
	return []Claim{
		{"A write with acks=all takes a round trip to the farthest replica. The distance of a " +
			"tie-breaker adds nothing.", func(t *Table) bool {
			takes := func(layout string, rtt time.Duration) bool {
				extra := t.At(aFails+layout, siteLatency) - 1000*rtt.Seconds()
				return extra > 0 && extra < 5
			}
			return takes(oneSite, 0) && takes(twoSites, nearRTT) && takes(tieBreaker, nearRTT) &&
				takes(threeSites, farRTT)
		}},
		{"On a busy partition it takes half a round trip more, unless the followers have several " +
			"fetches in flight, as in lockstepd.", func(t *Table) bool {
			return costsRoundTrips(t, isBusy+threeSites, siteLatency, farRTT)
		}},
		{"One site is down until its power returns, and loses records even with acks=all.",
			func(t *Table) bool {
				return stops(t, aFails+oneSite, outageInB) && t.At(aFails+oneSite, lostAll) > 0
			}},
		{"Two sites survive the loss of the one with fewer voters, but not of the one with the " +
			"majority: no controller can elect a leader.", func(t *Table) bool {
			return resumes(t, bFails+twoSites, outageInA) && stops(t, aFails+twoSites, outageInB)
		}},
		{"With equal numbers of voters, two sites survive the loss of neither.",
			func(t *Table) bool {
				return stops(t, aFails+evenSites, outageInB) && stops(t, bFails+evenSites, outageInA)
			}},
		{"With a tie-breaker or three sites, writes resume after the loss of A or of B.",
			func(t *Table) bool {
				return !slices.ContainsFunc([]string{tieBreaker, threeSites}, func(l string) bool {
					return !resumes(t, aFails+l, outageInB) || !resumes(t, bFails+l, outageInA) ||
						!resumes(t, aCutOff+l, outageInB)
				})
			}},
		{"When A is cut off, only a side with a majority of the voters continues with acks=all. " +
			"If that is B's, the writes with acks=1 in A are lost.", func(t *Table) bool {
			two, even, tie := aCutOff+twoSites, aCutOff+evenSites, aCutOff+tieBreaker
			return resumes(t, two, outageInA) && stops(t, two, outageInB) &&
				stops(t, even, outageInA) && stops(t, even, outageInB) &&
				stops(t, tie, outageInA) && t.At(two, lostOne) == 0 &&
				min(t.At(tie, lostOne), t.At(aCutOff+threeSites, lostOne)) > 100
		}},
		{"With replicas in two or three sites, acks=all loses nothing.", func(t *Table) bool {
			return !slices.ContainsFunc(t.Rows, func(row *Row) bool {
				isInOne := strings.HasSuffix(row.Case, oneSite) || row.Case == aFails+withStandby
				return !isInOne && row.cell(lostAll).Value > 0
			})
		}},
	}
}

func standbyShape() []Claim {
	const row = aFails + withStandby
	return []Claim{
		{"No write waits for a standby: the latency is that of one site.", func(t *Table) bool {
			return math.Abs(t.At(row, siteLatency)-t.At(aFails+oneSite, siteLatency)) < 1
		}},
		{"A promoted standby lacks the last writes, even with acks=all: on average those of " +
			"less than two seconds.", func(t *Table) bool {
			most := float64(2 * time.Second / siteWrites) // of one producer
			all, one := t.At(row, lostAll), t.At(row, lostOne)
			return all > 0 && all < 2*most && one < most
		}},
		{"A standby needs no third site. Writes resume a few seconds after the operator's " +
			"decision to promote it.", func(t *Table) bool {
			inA, inB := t.At(row, outageInA), t.At(row, outageInB)
			return min(inA, inB) > 0 && max(inA, inB) < 5
		}},
	}
}
