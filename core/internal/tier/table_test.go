package tier

import (
	"testing"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/internal/format/remotelog"
)

func recordOf(state remotelog.State) remotelog.Record {
	r := remotelog.Record{Type: remotelog.UpdateRecord, Segment: remotelog.Segment{
		Partition: remotelog.Partition{Topic: "t"}, ID: [16]byte{1}, State: state,
	}}
	if state == remotelog.CopyStarted {
		r.Type, r.Segment.End, r.Segment.Epochs = remotelog.SegmentRecord, 9, []remotelog.Epoch{{}}
	}
	return r
}

func TestRepeatedAndLateRecordsChangeNothing(t *testing.T) {
	const absent = -1
	for _, c := range []struct {
		name        string
		states      []remotelog.State
		want        remotelog.State
		deletedUpTo int64
	}{
		{"repeats", []remotelog.State{0, 0, 1, 1, 0}, remotelog.CopyFinished, 0},
		{"a deposed leader finishes late", []remotelog.State{0, 2, 1}, remotelog.DeleteStarted, 0},
		{"and later still", []remotelog.State{0, 2, 3, 1}, absent, 0},
		{"deletion must start", []remotelog.State{0, 1, 3}, remotelog.CopyFinished, 0},
		{"a whole life", []remotelog.State{0, 1, 2, 2, 3, 3}, absent, 10},
	} {
		var records []remotelog.Record
		for _, state := range c.states {
			records = append(records, recordOf(state))
		}
		d, err := decodeEntries(encodeEntries(records, 77, 1), 0)
		if err != nil || d.skipped != nil || d.next != int64(len(records)) {
			t.Fatalf("%s: %+v, %v", c.name, d, err)
		}
		table := newTable()
		for i := range d.all {
			table.apply(&d.all[i], 0)
		}
		got, l := remotelog.State(absent), table.log(partitionKey{})
		if len(l.segments) == 1 {
			got = l.segments[0].State
		}
		if got != c.want || l.deletedUpTo != c.deletedUpTo || l.existedAt != 77 {
			t.Errorf("%s: state %d, log %+v", c.name, got, l)
		}
	}
}

func TestForeignRecordIsSkipped(t *testing.T) {
	b := record.NewBuilder(nil, record.BatchOptions{ProducerID: record.NoProducerID})
	started := recordOf(remotelog.CopyStarted)
	b.Append(1, nil, []byte("from a console producer"))
	b.Append(1, nil, started.Marshal())
	d, err := decodeEntries(b.Build(), 0)
	if err != nil || d.skipped == nil || len(d.all) != 1 || d.all[0].offset != 1 || d.next != 2 {
		t.Errorf("%+v, %v", d, err)
	}
}
