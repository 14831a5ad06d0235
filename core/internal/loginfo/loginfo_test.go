package loginfo

import (
	"reflect"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"
)

// logOf describes a log whose records have these leader epochs.
func logOf(highWatermark int64, epochs ...int32) *Log {
	l := &Log{EndOffset: int64(len(epochs)), HighWatermark: highWatermark}
	for offset, e := range epochs {
		if offset == 0 || epochs[offset-1] != e {
			l.Epochs = append(l.Epochs, Epoch{e, int64(offset)})
		}
	}
	return l
}

func TestMostComplete(t *testing.T) {
	const unknown = -1
	for name, c := range map[string]struct {
		logs             []*Log
		lastLeader, want int
		lastEpoch        int32
	}{
		"the longer log":               {[]*Log{logOf(0, 1), logOf(0, 1, 1)}, 0, 1, 1},
		"data before an empty log":     {[]*Log{logOf(0), logOf(0, 0)}, 0, 1, 0},
		"the later epoch":              {[]*Log{logOf(0, 1, 1, 1), logOf(0, 1, 2)}, unknown, 1, 2},
		"the last leader's branch":     {[]*Log{logOf(0, 1, 1), logOf(0, 1, 2)}, 0, 0, 3},
		"more of that branch":          {[]*Log{logOf(0, 1, 1), logOf(0, 1, 2), logOf(0, 1, 1, 1)}, 0, 2, 3},
		"the committed branch":         {[]*Log{logOf(2, 1, 1), logOf(1, 1, 2)}, unknown, 0, 3},
		"the last epoch's own records": {[]*Log{logOf(2, 1, 1), logOf(1, 1, 2)}, unknown, 1, 2},
		"a log restarted later":        {[]*Log{logOf(2, 1, 1), {EndOffset: 9}}, unknown, 1, 1},
		"records after that restart":   {[]*Log{logOf(2, 1, 3), {EndOffset: 9}}, 0, 0, 3},
		"a copy of those records":      {[]*Log{logOf(1, 3), {EndOffset: 9}, logOf(1, 3, 3)}, 0, 2, 3},
		"a last leader without them":   {[]*Log{logOf(2, 1, 1), {EndOffset: 9}}, 0, 1, 3},
		"a partition's first leader":   {[]*Log{logOf(2, 0, 0), {EndOffset: 9}}, 0, 1, 0},
		"the last leader's checkpoint": {[]*Log{logOf(3, 1, 1, 1), logOf(1, 1, 2)}, 0, 0, 3},
		"an epoch lost to compaction":  {[]*Log{logOf(0, 1, 2), logOf(3, 1, 1, 3)}, 0, 1, 3},
	} {
		var lastLeader *Log
		if c.lastLeader != unknown {
			lastLeader = c.logs[c.lastLeader]
		}
		if got := MostComplete(c.logs, lastLeader, c.lastEpoch); len(got) != 1 || got[0] != c.logs[c.want] {
			t.Errorf("%s: got %v, want %v", name, got, c.logs[c.want])
		}
	}
}

// The model elects leaders that have all committed records, replicates to some followers, and ends
// with an outage in which the followers lose any suffix. Checkpoints of the high watermark may be old.
func TestTheWinnerHasEveryCommittedRecordThatSurvives(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		logs := make([][]int32, 3)
		var committed []int32
		leader, epochs := 0, rapid.Int32Range(1, 6).Draw(t, "epochs")
		for epoch := range epochs {
			if id := rapid.IntRange(0, 2).Draw(t, "leader"); common(logs[id], committed) == len(committed) {
				leader = id
			}
			logs[leader] = append(logs[leader], slices.Repeat([]int32{epoch}, rapid.IntRange(0, 2).Draw(t, "writes"))...)
			if follower := rapid.IntRange(0, 2).Draw(t, "follower"); follower != leader {
				logs[follower], committed = slices.Clone(logs[leader]), slices.Clone(logs[leader])
			}
		}
		var all []*Log
		survives := 0
		for id := range logs {
			if id != leader {
				logs[id] = logs[id][:rapid.IntRange(0, len(logs[id])).Draw(t, "kept")]
			}
			held := common(logs[id], committed)
			checkpoint := rapid.Int64Range(0, int64(held)).Draw(t, "checkpoint")
			all, survives = append(all, logOf(checkpoint, logs[id]...)), max(survives, held)
		}
		winner := logs[slices.Index(all, MostComplete(all, all[leader], epochs-1)[0])]
		if common(winner, committed) < survives {
			t.Fatalf("%v wins among %v; committed: %v", winner, logs, committed)
		}
	})
}

func common(a, b []int32) (n int) {
	for n < len(a) && n < len(b) && a[n] == b[n] {
		n++
	}
	return n
}

func TestQueriesAndReportsSurviveTheWire(t *testing.T) {
	query := Query{TopicID: [16]byte{1, 2}, Partition: 3, LeaderEpoch: 4}
	sent, received := kmsg.NewPtrBrokerHeartbeatRequest(), kmsg.NewPtrBrokerHeartbeatRequest()
	if _, ok := Reports(sent); ok {
		t.Error("a heartbeat without the field has reports")
	}
	for _, want := range [][]Report{nil, {{query, *logOf(2, 0, 0, 3)}, {query, Log{}}}} {
		SetReports(sent, want)
		if err := received.ReadFrom(sent.AppendTo(nil)); err != nil {
			t.Fatal(err)
		}
		if got, ok := Reports(received); !ok || !reflect.DeepEqual(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
	resp := kmsg.NewPtrBrokerHeartbeatResponse()
	SetQueries(resp, []Query{query})
	if got := Queries(resp); !slices.Equal(got, []Query{query}) {
		t.Errorf("got %v", got)
	}
}

func FuzzReports(f *testing.F) {
	seed := kmsg.NewPtrBrokerHeartbeatRequest()
	SetReports(seed, []Report{{Log: *logOf(2, 0, 0, 3)}, {Log: *logOf(0, 0, 1)}})
	seed.UnknownTags.Each(func(_ uint32, value []byte) { f.Add(value) })
	f.Fuzz(func(t *testing.T, field []byte) {
		req := kmsg.NewPtrBrokerHeartbeatRequest()
		req.UnknownTags.Set(tag, field)
		reports, ok := Reports(req)
		if !ok {
			return
		}
		var logs []*Log
		for i := range reports {
			logs = append(logs, &reports[i].Log)
		}
		if best := MostComplete(logs, nil, 5); len(logs) > 0 && len(best) == 0 {
			t.Errorf("no winner among %v", logs)
		}
		SetReports(req, reports)
		if again, _ := Reports(req); !reflect.DeepEqual(again, reports) {
			t.Errorf("%v became %v", reports, again)
		}
	})
}
