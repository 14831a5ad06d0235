package apprun

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/serve"
)

// ledgerOf has the records 1 to 4 in the lanes 0, 0, 0 and 1, all below the committed offsets. Each
// stream is a list of ids; "2x" is record 2 in an aborted transaction.
func ledgerOf(o Options, streams ...string) *ledger {
	if o.Inputs = []string{"in"}; o.Outputs == nil {
		o.Outputs = []Output{{"out"}}
	}
	l := &ledger{options: &o, groups: newGroups([]string{"g"})}
	for i, lane := range []int32{0, 0, 0, 1} {
		it, p := newItem(id(i+1), &o), event.Partition{Topic: "in", Index: lane}
		it.lane, it.places, it.instance, it.consumedAt = p.String(), []place{{p, int64(i)}}, 1, 1
		l.items = append(l.items, it)
	}
	var outputs []sighting
	for p, stream := range streams {
		for offset, word := range strings.Fields(stream) {
			word, isAborted := strings.CutSuffix(word, "x")
			n, _ := strconv.Atoi(word)
			s := sighting{stream: "out-" + strconv.Itoa(p), offset: int64(offset), ids: []id{id(n)}}
			if s.output = p % len(o.Outputs); isAborted {
				s.state = aborted
			}
			outputs = append(outputs, s)
		}
	}
	l.setOutputs(outputs)
	return l
}

func TestOutputIsJudgedByItsGuarantee(t *testing.T) {
	for _, c := range []struct {
		expect        Guarantee
		ordered       bool
		streams, want string
	}{
		{ExactlyOnce, true, "1 4 2 3", ""},
		{ExactlyOnce, false, "1 2x 2 3 4 99", ""},
		{ExactlyOnce, false, "1 2 3 | 4 2", "id-000002 is duplicated: it is in out-0@1 and in out-1@1"},
		{ExactlyOnce, false, "1 2x 3 4", "id-000002 is lost: group g committed an offset after in-0@1"},
		{AtLeastOnce, true, "1 2 1 2 3 4", ""},
		{AtLeastOnce, false, "4", "id-000001 is lost, and so are 2 other records"},
		{AtLeastOnce, false, "2 1 3 4", ""},
		{AtLeastOnce, true, "2 1 3 4", "id-000001 is reordered: it precedes id-000002 in in-0"},
		{AtLeastOnce, true, "3 2 1 | 4", "id-000001 is reordered"},
		{AtLeastOnce, true, "2 3 | 4 1", ""},
		{AtLeastOnce, true, "3 1 2 | 1 2 4", ""}, // a second instance repeats 1 and 2
		{AtMostOnce, true, "1 3", ""},
		{AtMostOnce, false, "1 1", "id-000001 is duplicated"},
	} {
		l := ledgerOf(Options{Expect: c.expect, Ordered: c.ordered}, strings.Split(c.streams, "|")...)
		got := ""
		if f := l.judge(); f != nil {
			got = f.reason
		}
		if !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s, %s: %q, want %q", c.expect, c.streams, got, c.want)
		}
	}
}

func TestEachOutputMustHaveEachRecord(t *testing.T) {
	o := Options{Expect: ExactlyOnce, Outputs: []Output{{"a"}, {"b", "c"}}}
	if f := ledgerOf(o, "1 2 3 4", "1 2", "", "3 4").judge(); f != nil {
		t.Errorf("%+v", f)
	}
	if f := ledgerOf(o, "1 2 3 4", "1 2", "", "4").judge(); f == nil || !strings.HasSuffix(f.reason, "b|c lacks it") {
		t.Errorf("%+v", f)
	}
	if f := ledgerOf(o, "1 2 3 4", "1 2 3", "", "3 4").judge(); f == nil || f.symptom != "duplicated" {
		t.Errorf("%+v", f)
	}
}

func TestRecordIsCommittedWhenEveryGroupOfItsTopicHasPassedIt(t *testing.T) {
	group := func(name, topic string, partition int32, offset int64) serve.Group {
		return serve.Group{ID: name, Committed: []serve.Offset{{Topic: topic, Partition: partition, Offset: offset}}}
	}
	it := ledgerOf(Options{}).items[2] // at in-0@2
	for _, c := range []struct {
		named []string
		main  serve.Group
		late  string
	}{
		{nil, group("main", "in", 0, 3), ""},
		{nil, group("main", "in", 0, 2), "main"},
		{nil, group("main", "in", 1, 9), "main"},
		{nil, group("main", "other", 0, 0), ""},
		{[]string{"audit"}, group("main", "in", 0, 2), ""},
		{[]string{"audit", "main"}, serve.Group{}, "main"},
	} {
		g := newGroups(c.named)
		g.note([]serve.Group{group("audit", "in", 0, 9), c.main}, 7)
		g.note(nil, 8) // the coordinator is down
		at, late := g.consumed(it, map[string][]string{"in": g.of("in")})
		if late != c.late || (at == 7) != (late == "") {
			t.Errorf("%+v: committed at %d, waits for %q", c, at, late)
		}
	}
}

func TestProducerOwesOnlyWhatItHasAcknowledged(t *testing.T) {
	l := ledgerOf(Options{Expect: AtLeastOnce}, "1 4")
	l.options.Inputs, l.items[1].consumedAt = []string{Standard}, 0
	if f := l.lost(); f == nil || !strings.HasPrefix(f.reason, "id-000003 is lost: instance-1 has") {
		t.Errorf("%+v", f)
	}
}

func TestLateWriteOfADeadProducerIsNoReordering(t *testing.T) {
	l := ledgerOf(Options{Expect: AtLeastOnce, Ordered: true}, "1 3 2 4")
	l.options.Inputs, l.items[1].consumedAt = []string{Standard}, 0
	if f := l.judge(); f != nil {
		t.Errorf("%+v", f)
	}
}

func TestCommitsWithoutOutputAreNoProgressIfLossesAreAllowed(t *testing.T) {
	if l := ledgerOf(Options{Expect: AtMostOnce}); l.progress() != 0 {
		t.Error("an application that writes nothing would pass")
	}
}

func TestStopwatchDiscountsABusyMachineOnceAndAtMostToAQuarter(t *testing.T) {
	for _, c := range []struct {
		name          string
		starved       float64
		elapsed, want time.Duration
	}{
		{"idle", 0, tick, tick},
		{"the run is late", 0, 4 * tick, 2 * tick},
		{"the application waits", 0.5, tick, tick / 2},
		{"both, for one reason", 0.5, 4 * tick, 2 * tick},
		{"three threads wait all the time", 3, 40 * tick, 10 * tick},
		{"the machine has slept", 0, time.Hour, 25 * tick},
	} {
		if got := (&stopwatch{starved: c.starved}).discount(c.elapsed); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}
