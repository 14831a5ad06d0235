package backup

import (
	"testing"

	"github.com/lockstep/lockstep/core/record"
)

func TestOnlyCompactionChangesABatch(t *testing.T) {
	own := record.Header{LastOffsetDelta: 2, Count: 3, MaxTimestamp: 9, ProducerID: 4}
	for name, c := range map[string]struct {
		change func(*record.Header)
		want   bool
	}{
		"a delete horizon": {func(h *record.Header) { h.BaseTimestamp, h.CRC = 1, 1 }, true},
		"fewer records":    {func(h *record.Header) { h.Count, h.MaxTimestamp = 2, 8 }, true},
		"no records":       {func(h *record.Header) { *h = record.Header{LastOffsetDelta: 9} }, true},
		"more records":     {func(h *record.Header) { h.Count, h.LastOffsetDelta = 4, 3 }, false},
		"another time":     {func(h *record.Header) { h.MaxTimestamp++ }, false},
		"another producer": {func(h *record.Header) { h.ProducerID++ }, false},
		"another sequence": {func(h *record.Header) { h.BaseSequence++ }, false},
	} {
		theirs := own
		if c.change(&theirs); couldBeSame(own, theirs) != c.want {
			t.Errorf("with %s, couldBeSame is not %t", name, c.want)
		}
	}
}
