package storage

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/record"
)

// violationOfAudit returns the assertion that a compaction breaks, or "". The compaction keeps each
// batch that has a "k" at its place in fates, and removes the others. Producer 2 has aborted.
func violationOfAudit(batches []record.Batch, fates string) (text string) {
	defer func() {
		if v := recover(); v != nil {
			text = v.(invariant.Violation).Text
		}
	}()
	a := &audit{
		aborted: []AbortedTxn{{ProducerID: 2, LastOffset: 9}}, removable: 9,
		latest: map[string]int64{}, removed: map[string]int64{},
		markerAt: map[int64]int64{}, hasData: map[int64]bool{},
	}
	for i, b := range batches {
		var out []byte
		if b.SetBaseOffset(int64(i)); fates[i] == 'k' {
			out = b
		}
		a.compare(b, out, skimmedKey)
	}
	a.conclude()
	return ""
}

func TestAuditRejectsAnUnsafeCompaction(t *testing.T) {
	batch := func(producer int64, value []byte) record.Batch {
		b := record.NewBuilder(nil, record.BatchOptions{ProducerID: producer, Transactional: true})
		b.Append(1, []byte("key"), value)
		return b.Build()
	}
	value, commit := []byte("value"), record.BuildMarker(1, 0, record.Marker{Commit: true}, 1)
	var sieve record.Sieve
	if _, _, err := sieve.Sift(commit, func(record.Record) bool { return true }); err != nil {
		t.Fatal(err)
	}
	dueCommit := record.Batch(sieve.AppendKept(nil, commit, 0))
	for _, c := range []struct {
		want, fates string
		batches     []record.Batch
	}{
		{"", "-k-k", []record.Batch{batch(1, value), batch(1, value), batch(2, value), commit}},
		{"last record of a key", "k-", []record.Batch{batch(1, value), batch(1, value)}},
		{"last record of a key", "--", []record.Batch{batch(1, value), batch(1, nil)}},
		{"last record of a key", "--", []record.Batch{batch(1, value), batch(2, value)}},
		{"keeps an aborted record", "k", []record.Batch{batch(2, value)}},
		{"marker too early", "-", []record.Batch{commit}},
		{"", "-", []record.Batch{dueCommit}},
		{"marker before its records", "k-", []record.Batch{batch(1, value), dueCommit}},
	} {
		got := violationOfAudit(c.batches, c.fates)
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("fates %q: got violation %q, want %q", c.fates, got, c.want)
		}
	}
}
