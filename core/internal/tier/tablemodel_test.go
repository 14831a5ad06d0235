package tier

import (
	"cmp"
	"slices"
	"testing"

	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/internal/format/remotelog"
	"pgregory.net/rapid"
)

func TestTableListsItsSegmentsByOffsetAndEachChangeHasANewVersion(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		table := newTable()
		log := table.log(partitionKey{})
		var model []remotelog.Segment
		for step := range 30 {
			r := recordOf(remotelog.CopyStarted)
			if at := rapid.IntRange(-2, len(model)-1).Draw(t, "segment"); at < 0 {
				r.Segment.ID[1], r.Segment.Start = byte(step), rapid.Int64Range(0, 3).Draw(t, "start")
				model = append(model, r.Segment)
			} else {
				model[at].State++
				r = remotelog.Record{Type: remotelog.UpdateRecord, Segment: model[at]}
			}
			model = slices.DeleteFunc(model, func(s remotelog.Segment) bool {
				return s.State == remotelog.DeleteFinished
			})
			slices.SortStableFunc(model, func(a, b remotelog.Segment) int {
				return cmp.Compare(a.Start, b.Start)
			})
			version := log.version
			table.apply(&entry{record: r}, 0)
			isSame := func(s *segment, m remotelog.Segment) bool {
				return s.ID == m.ID && s.State == m.State
			}
			if !slices.EqualFunc(log.segments, model, isSame) || len(table.segments) != len(model) ||
				log.version == version {
				t.Fatalf("after %+v the table differs from %+v", r, model)
			}
		}
	})
}

func TestLogThatLostItsEpochsSharesTheSegmentsThatCanPrecedeIt(t *testing.T) {
	s := &segment{Segment: remotelog.Segment{End: 9, Epochs: []remotelog.Epoch{{Epoch: 3}}}}
	for _, c := range []struct {
		epochs       []storage.EpochEntry
		logEnd, want int64
	}{
		{nil, 10, 10}, {nil, 9, 0},
		{[]storage.EpochEntry{{Epoch: 3, Start: 10}}, 20, 10},
		{[]storage.EpochEntry{{Epoch: 2, Start: 10}}, 20, 0},
	} {
		if got := sharedEnd(s, c.epochs, c.logEnd); got != c.want {
			t.Errorf("%+v: %d", c, got)
		}
	}
}
