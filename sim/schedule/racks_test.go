package schedule

import (
	"slices"
	"strings"
	"testing"
	"time"
)

const threeRacks = `for 1s
cluster brokers=4 voters=3 combined=false racks=3
topic name=t partitions=1 rf=3 min.isr=2
producer
producer
`

const tieBreaker = `rack name=r1 hosts=n1,n3
rack name=r2 hosts=n2,n4,p1
distance from=r2 to=r1 rtt=10ms
distance rtt=60ms
`

func parsed(t *testing.T, text string) *Schedule {
	t.Helper()
	s, err := ParseSchedule(text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestPacketTakesHalfTheRoundTripOfItsRacks(t *testing.T) {
	c := &parsed(t, threeRacks+tieBreaker).Options.Cluster
	for hosts, ms := range map[[2]string]time.Duration{
		{"n1", "n3"}: 0, {"n1", "n2"}: 5, {"n4", "n101"}: 5, {"n103", "n1"}: 30, {"n103", "n4"}: 30,
		{"p0", "n1"}: 0, {"p0", "n2"}: 5, {"p1", "n2"}: 0, {"admin", "n102"}: 5, {"n103", "n103"}: 0,
	} {
		there, back := c.DelayBetween(hosts[0], hosts[1]), c.DelayBetween(hosts[1], hosts[0])
		if there != ms*time.Millisecond || back != there {
			t.Errorf("%v: %s there and %s back, want %d ms", hosts, there, back, ms)
		}
	}
	if got := c.LongestDelay(); got != 30500*time.Microsecond {
		t.Errorf("the longest delay is %s", got)
	}
}

func TestPairOverridesTheGeneralDistanceEvenWithZero(t *testing.T) {
	s := parsed(t, threeRacks+"distance rtt=60ms\ndistance from=r1 to=r2 rtt=0s")
	c := &parsed(t, s.String()).Options.Cluster
	if near, far := c.DelayBetween("n1", "n2"), c.DelayBetween("n1", "n3"); near != 0 ||
		far != 30*time.Millisecond {
		t.Errorf("r2 is %s away, and r3 %s", near, far)
	}
}

func TestPlacementChangesTheRackOfANode(t *testing.T) {
	c := &parsed(t, threeRacks+tieBreaker).Options.Cluster
	var racks []string
	for _, id := range NodeIDs(c) {
		racks = append(racks, RackOf(c, id))
	}
	if got := strings.Join(racks, " "); got != "r1 r2 r1 r2 r1 r2 r3" {
		t.Error(got)
	}
}

func TestRacksAndDistancesSurviveTextAndLink(t *testing.T) {
	s := parsed(t, threeRacks+tieBreaker)
	linked, err := ParseLink(s.Link())
	if err != nil || !strings.Contains(linked.String(), tieBreaker) {
		t.Errorf("%v\n%s", err, linked)
	}
	without := strings.Replace(s.String(), tieBreaker, "", 1)
	if plain := parsed(t, threeRacks).String(); plain != without {
		t.Errorf("without the lines:\n%s", plain)
	}
}

func TestRebuiltClusterHasDistancesBetweenTheRacksOfItsNodes(t *testing.T) {
	const nodes = `for 1s
cluster brokers=2 voters=2
node id=1 roles=broker rack=east
node id=2 roles=broker rack=west
node id=7 roles=controller voter=true
node id=8 roles=controller voter=true
rack name=west hosts=n8
distance from=east to=west rtt=8ms
`
	c := &parsed(t, nodes).Options.Cluster
	got := []time.Duration{c.DelayBetween("n1", "n2"), c.DelayBetween("n1", "n7"),
		c.DelayBetween("n1", "n8")}
	if !slices.Equal(got, []time.Duration{4 * time.Millisecond, 0, 4 * time.Millisecond}) {
		t.Error(got)
	}
	_, err := ParseSchedule(nodes + "rack name=west hosts=n1")
	if err == nil || !strings.Contains(err.Error(), "n1 is already in rack east") {
		t.Error(err)
	}
}

func TestWrongRacksAndDistancesAreRejected(t *testing.T) {
	const pair = "distance from=r1 to=r2 "
	for lines, want := range map[string]string{
		"distance from=r1 to=r4 rtt=1ms": `no rack "r4"; there are r1, r2, r3`,
		pair + "rtt=-1ms":                "rtt=-1ms: rtt is negative",
		pair + "rtt=2s":                  "rtt is above the limit of 1s",
		pair + "rtt=20":                  "missing unit",
		pair:                             "rtt is required",
		pair + "rtt=1ms\ndistance from=r2 to=r1 rtt=2ms": "gives the same racks rtt=1ms",
		"distance rtt=1ms\ndistance rtt=2ms":             "gives the same racks rtt=1ms",
		"distance from=r1 rtt=1ms":                       "set both from and to",
		"distance from=r1 to=r1 rtt=1ms":                 "the racks must differ",
		"cluster racks=0\ndistance rtt=1ms":              "the cluster has no racks",
		"cluster racks=0\nrack name=r1 hosts=n1":         "the cluster has no racks",
		"rack name=east hosts=n1":                        `no rack "east"`,
		"rack name=r1":                                   "name and hosts are required",
		"rack name=r1 hosts=c0":                          `rack r1: no host "c0"; there are n1,`,
		"rack name=r1 hosts=p0\nrack name=r2 hosts=p0":   "rack r2: p0 is already in rack r1",
	} {
		_, err := ParseSchedule(threeRacks + lines)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", lines, err, want)
		}
	}
}

func TestRemovedHostsLeaveTheirRacksOnlyInTheClone(t *testing.T) {
	s := parsed(t, threeRacks+tieBreaker+"rack name=r3 hosts=n102")
	before, c := s.String(), s.Clone()
	c.Options.Producers, c.Options.Cluster.Combined = nil, true
	c.Options.Cluster.Distances[0].RTT = 0
	c.FewerBrokers(3)
	want := []Placement{{"r1", "n1,n3"}, {"r2", "n2"}}
	if got := c.Options.Cluster.Placements; c.Check() != nil || !slices.Equal(got, want) {
		t.Errorf("%v: %v", got, c.Check())
	}
	if s.String() != before {
		t.Errorf("the original has changed:\n%s", s)
	}
}
