package replica

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/network"
)

func TestFetchersDivideTheShareOfLeaderResponses(t *testing.T) {
	m := newCluster(t, 2, nil).nodes[2].m
	f := m.fetchers[0]
	m.fetchers = append(m.fetchers, &fetcher{active: f.active}, &fetcher{}) // a second leader
	for share, want := range map[int64]int32{                               // order: each alone
		0: m.cfg.FetchMaxBytes, 1 << 30: m.cfg.FetchMaxBytes, 8 << 20: 2 << 20, 1: minFetchBytes,
	} {
		m.env.Memory.LeaderResponses = share
		if f.build(); f.req.MaxBytes != want {
			t.Errorf("share %d: the fetch requests %d bytes, want %d", share, f.req.MaxBytes, want)
		}
	}
}

type testAccount struct{ settled bool }

func (a *testAccount) Settle(int64, int64) { a.settled = true }

func TestLeadersResponseCountsUntilItsRecordsAreWritten(t *testing.T) {
	c := newCluster(t, 2, nil)
	f, account := c.nodes[2].m.fetchers[0], &testAccount{}
	response := network.NewFrame(nil, nil) // its first reference stands for the log's
	response.Charge(account, 1, 0)
	f.keep(response)
	first, second := f.beginWrite(), f.beginWrite()
	if f.onWritten(first); account.settled {
		t.Error("the response is settled during a write")
	}
	if f.onWritten(second); !account.settled {
		t.Error("the response is not settled after the last write")
	}
}

func TestFollowerWithASmallBudgetReplicatesALargeBatchAndWarns(t *testing.T) {
	c := newCluster(t, 2, nil)
	follower := c.nodes[2]
	follower.m.env.Memory.LeaderResponses, follower.m.env.Memory.LargestRequest = 1, 100_000
	for range 2 {
		c.mustProduce(c.nodes[1], -1, strings.Repeat("x", 200_000))
	}
	if warnings := follower.count(event.MemoryShort); follower.leo() != 2 || warnings != 1 {
		t.Errorf("the follower has %d records, and warned %d times", follower.leo(), warnings)
	}
}
