package backup

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// wronglyCommitted is a restored cluster that has committed a batch of producer id 70, which the
// source has not. Producer id 71 has written nothing there.
func wronglyCommitted() *restored {
	p := &logmodel.Partition{Batches: []logmodel.Batch{{Next: 1, Transactional: true}}}
	p.Committed.Batches = []int32{0}
	x := &source{Partition: p, end: 1}
	all := &Backups{
		model:  &logmodel.Cluster{IDs: []int64{70, 71}, Producers: map[int64]int32{70: 0, 71: 1}},
		ledger: judge.New(func() scheduler.Instant { return 0 }, nil),
	}
	return &restored{
		Backup: &Backup{Backups: all, sources: []*source{x}},
		logs:   map[*source]*diskLog{x: {outcomes: map[int64]logmodel.Outcome{0: logmodel.Committed}}},
	}
}

func TestWaiversCoverOnlyTheTransactionsOfTheAffectedProducer(t *testing.T) {
	for producer, fires := range []bool{false, true} {
		lost, late := wronglyCommitted(), wronglyCommitted()
		lost.model.LostTxnRecords = map[int32]bool{int32(producer): true}
		late.model.LateProducers = map[int64]bool{late.model.IDs[producer]: true}
		late.ledger.Waives(judge.H1, judge.LateRequest, true)
		for _, wrong := range []string{lost.judgeTransactions(), late.judgeTransactions()} {
			if strings.Contains(wrong, "is committed in the restored cluster") != fires {
				t.Errorf("producer %d is affected: found %q", producer, wrong)
			}
		}
	}
}
