package rebuild

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/sim/schedule"
)

func TestRecordsCountThatOnlyTheJournalsHave(t *testing.T) {
	s := newStage(t, func(s *schedule.Schedule) {
		s.Options.Topics[0].FlushMessages = 1
		s.Options.Properties = append(s.Options.Properties, config.KeyJournalBytes+"=1000000")
	})
	s.write(5 * time.Second)
	paths := of(s.copy(), 1, 2, 3)
	want := rebuilt(t, paths, Future{}).Partitions[0]
	for _, b := range want.Before { // a power loss takes the second half
		segment := filepath.Join(b.Path, segmentName(0))
		info, err := os.Stat(segment)
		must(t, err)
		must(t, os.Truncate(segment, info.Size()/2))
	}
	got := rebuilt(t, paths, Future{}).Partitions[0]
	if want.After.End < 40 || got.After.End != want.After.End || got.Before[0].End != want.Before[0].End {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestJournalMendsCorruptionAndLeavesOtherRecords(t *testing.T) {
	batch := func(offset int64, epoch int32, value string) []byte {
		b := record.NewBuilder(nil, record.BatchOptions{BaseOffset: offset, LeaderEpoch: epoch})
		b.Append(1, nil, []byte(value))
		return b.Build()
	}
	first, corrupt := batch(0, 0, "a"), batch(1, 0, "b")
	corrupt[len(corrupt)-2] ^= 1
	tail := slices.Concat(batch(1, 0, "b"), batch(2, 0, "c"), batch(3, 0, "d"))
	j := journal{"s": {{int64(len(first)), tail}}}
	for name, c := range map[string]struct {
		found      []byte
		isReplayed bool
	}{
		"corrupt record":     {corrupt, true},
		"corrupt offset":     {batch(5, 0, "b"), true},
		"corrupt epoch":      {batch(1, 1, "b"), true},
		"checkpointed epoch": {batch(1, 2, "b"), false},
		"two in an epoch":    {slices.Concat(batch(1, 1, "b"), batch(2, 1, "c")), false},
		"other record":       {batch(1, 0, "x"), false},
	} {
		want := slices.Concat(first, c.found)
		got, isSkipped := j.replayed("s", slices.Clone(want), []storage.EpochEntry{{Epoch: 2, Start: 1}})
		if c.isReplayed {
			want = slices.Concat(first, tail)
		}
		if !bytes.Equal(got, want) || isSkipped == c.isReplayed {
			t.Errorf("%s: got %x, want %x; skipped: %t", name, got, want, isSkipped)
		}
	}
	// The batch after the journal's last confirms an epoch that the checkpoint lacks.
	j = journal{"s": {{int64(len(first)), batch(1, 0, "b")}}}
	newer := slices.Concat(first, batch(1, 1, "b"), batch(2, 1, "c"))
	if _, isSkipped := j.replayed("s", newer, nil); !isSkipped {
		t.Error("the journal has replaced a batch of a later epoch")
	}
}
