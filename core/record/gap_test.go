package record

import "testing"

func TestAGapTakesOffsetsAndHasNoRecords(t *testing.T) {
	b, rest, err := Parse(BuildGap(10, 4, 7))
	if err != nil || len(rest) > 0 || !b.CheckCRC() {
		t.Fatalf("%x: %v", b, err)
	}
	h := b.Header()
	if h.BaseOffset != 10 || h.NextOffset() != 15 || h.Count != 0 || h.LeaderEpoch != 7 ||
		h.ProducerID != NoProducerID || h.MaxTimestamp != -1 {
		t.Errorf("%+v", h)
	}
}
