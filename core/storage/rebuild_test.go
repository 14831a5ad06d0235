package storage

import (
	"fmt"
	"slices"
	"testing"

	"github.com/lockstep/lockstep/core/record"
)

// transactionState describes the producers and the aborted transactions of a log.
func transactionState(l *Log) (s string) {
	for _, p := range l.Producers() {
		s += fmt.Sprintf("producer %d: sequence %d, open from %d; ",
			p.ProducerID, p.LastSequence(), p.TxnFirstOffset)
	}
	return s + fmt.Sprint("aborted ", l.AbortedTxns(0, 100))
}

// A follower truncates, appends during the rebuild of its producers, and truncates again.
func TestTruncationDuringARebuildLeavesTheStateOfTheRemainingBatches(t *testing.T) {
	const firstCut = 2
	history := []record.Batch{
		producerBatch(0, 0, 1, 10, 1, 7, 0, 0),
		txnBatch(8, 0, 0, 1, 10),
		txnBatch(9, 0, 0, 1, 10),
		record.BuildMarker(8, 0, record.Marker{}, 1),
		producerBatch(0, 0, 1, 10, 1, 7, 0, 1),
	}
	follow := func(n *node, l *Log, upTo int64) {
		for at := l.NextOffset(); at < upTo; at++ {
			b := slices.Clone(history[at])
			b.SetBaseOffset(at)
			b.SetLeaderEpoch(0)
			if _, err := l.AppendAsFollower(b, nil, func(error) {}); err != nil {
				n.t.Fatalf("append at %d: %v", at, err)
			}
		}
	}
	logUpTo := func(end int64) (*node, *Log) {
		n := newNode(t, 1)
		l := n.open(n.options(smallConfig()))
		follow(n, l, end)
		n.must("flush", l.Flush)
		return n, l
	}
	for secondCut := int64(1); secondCut < int64(len(history)); secondCut++ {
		n, l := logUpTo(firstCut + 1)
		l.TruncateTo(firstCut, func(error) {})
		if follow(n, l, int64(len(history))); !l.IsRebuilding() {
			t.Fatal("the rebuild has ended before the second truncation")
		}
		n.must("truncate", func(done func(error)) { l.TruncateTo(secondCut, done) })
		_, untruncated := logUpTo(secondCut)
		if got, want := transactionState(l), transactionState(untruncated); got != want {
			t.Errorf("cut at %d:\n%s, want\n%s", secondCut, got, want)
			continue
		}
		n.append(l, producerBatch(0, 0, 1, 10, 1, 7, 0, 1), 1)
		if end := l.LogEndOffset(); end != secondCut+1 {
			t.Errorf("cut at %d: the log ends at %d after a removed batch's retry", secondCut, end)
		}
		if want, got := transactionState(l), transactionState(n.reopen(l)); got != want {
			t.Errorf("cut at %d, after a restart:\n%s, want\n%s", secondCut, got, want)
		}
	}
}
