package replica

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lockstep/lockstep/core/event"
)

func (n *testNode) setDemoted(is, isStale bool) {
	n.loop.Post(func() { n.m.SetDemoted(is, isStale) })
	n.c.run(time.Second) // a parked fetch ends
}

func TestADemotedBrokerDoesNotFetch(t *testing.T) {
	c := newCluster(t, 2, nil)
	a, b := c.nodes[1], c.nodes[2]
	b.setDemoted(true, false)
	c.mustProduce(a, 1, "m1")
	c.run(time.Second)
	got := b.partition().Impairments()
	if b.leo() != 0 || !slices.Equal(got, []Impairment{Demoted}) {
		t.Errorf("the log ends at %d, with impairments %v", b.leo(), got)
	}
	b.setDemoted(false, false)
	if got := b.partition().Impairments(); b.leo() != 1 || got != nil {
		t.Errorf("afterwards the log ends at %d, with impairments %v", b.leo(), got)
	}
}

func TestALeaderWithStaleMetadataServesOnlyIfItIsAloneInTheISR(t *testing.T) {
	c := newCluster(t, 2, nil)
	a := c.nodes[1]
	a.setDemoted(true, false)
	c.mustProduce(a, 1, "m1")
	a.setDemoted(true, true)
	if err := a.partition().serving(noEpoch); err != kerr.NotLeaderForPartition {
		t.Errorf("got %v, want NOT_LEADER_OR_FOLLOWER", err)
	}
	c.change(0, 1)
	c.publish(1)
	c.mustProduce(a, 1, "m2")
}

// A fetcher serves many partitions, so it reads only the impairments of the broker.
func TestOnlyImpairmentsOfTheBrokerStopItsFetchers(t *testing.T) {
	for i := range DiskHanging {
		if !reactions[i].fetches {
			t.Errorf("no fetcher would stop for %s", i)
		}
	}
}

func TestABrokerReportsEachImpairmentOnce(t *testing.T) {
	n := newCluster(t, 2, nil).nodes[2]
	n.setDemoted(true, false)
	n.setDemoted(true, true)
	n.setDemoted(false, false)
	var got []string
	for _, e := range n.events {
		if e.Kind == event.BrokerImpaired {
			got = append(got, e.Note)
		}
	}
	if want := []string{"demoted", "stale-metadata"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
