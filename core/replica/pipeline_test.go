package replica

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/internal/fetchwindow"
)

// deliverPart gives a follower with two records a part of a response. isStale means that the leader
// made it before it had read the follower's last rewind.
func deliverPart(t *testing.T, part kmsg.FetchResponseTopicPartition, isStale bool) *following {
	c := newCluster(t, 2, nil)
	c.mustProduce(c.nodes[1], -1, "a")
	c.mustProduce(c.nodes[1], -1, "b")
	c.run(newsDelay)
	w := &c.nodes[2].partition().follow
	basis := w.sentIn
	if isStale {
		basis = w.rewoundIn - 1
	}
	w.fetcher.keep(nil)
	w.onPipelined(&part, fetchwindow.Span{From: 2, To: 3}, basis, nil)
	return w
}

func TestFollowerIgnoresAPartFromBeforeItsRewind(t *testing.T) {
	records := kmsg.NewFetchResponseTopicPartition()
	fencing, divergence := records, records
	b := batch("c")
	b.SetBaseOffset(2)
	b.SetLeaderEpoch(1)
	records.RecordBatches = b
	fencing.ErrorCode = kerr.FencedLeaderEpoch.Code
	divergence.DivergingEpoch.Epoch, divergence.DivergingEpoch.EndOffset = 1, 1
	for i, part := range []kmsg.FetchResponseTopicPartition{records, fencing, divergence} {
		for _, isStale := range []bool{false, true} {
			w := deliverPart(t, part, isStale)
			if isIgnored := w.state == fetching && w.p.log.NextOffset() == 2; isIgnored != isStale {
				t.Errorf("part %d, stale %t: state %d, next offset %d",
					i, isStale, w.state, w.p.log.NextOffset())
			}
		}
	}
}

func TestFollowerReportsItsWindowForEachLeader(t *testing.T) {
	c := newCluster(t, 2, nil)
	m := c.nodes[2].m
	if got := m.FetchWindows(); len(got) != 1 || got[1] != 1 {
		t.Errorf("without a window: %v", got)
	}
	m.fetchers[0].pipeline = &pipeline{window: 16}
	if got := m.FetchWindows(); got[1] != 16 {
		t.Errorf("with a window: %v", got)
	}
}
