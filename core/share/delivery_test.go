package share

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/sharestate"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/twmb/franz-go/pkg/kerr"
	"pgregory.net/rapid"
)

// queued is a record in the model of a share partition whose limit is two deliveries.
type queued struct {
	owner         string
	age           int // of the lock, in pauses of 0.6 lock times
	count, stored int // all deliveries, and the deliveries that the coordinator has stored
	isDone        bool
}

func (q *queued) end(t int8) {
	*q = queued{count: q.count, stored: q.count, isDone: t != ackRelease || q.count == 2}
}

type queueModel []queued

func (m queueModel) start() int {
	return slices.IndexFunc(append(m, queued{}), func(q queued) bool { return !q.isDone })
}

// fetch returns the ranges in the form of reply.String.
func (m queueModel) fetch(member string, most, window int) string {
	isFree := func(q queued) bool { return !q.isDone && q.owner == "" }
	from := slices.IndexFunc(append(m, queued{}), isFree)
	var ranges []string
	first := -1
	for o := from; o < min(len(m), from+most, m.start()+window); o++ {
		if !isFree(m[o]) {
			first = -1
			continue
		}
		m[o].owner, m[o].count = member, m[o].count+1
		if first >= 0 && m[first].count == m[o].count {
			ranges = ranges[:len(ranges)-1]
		} else {
			first = o
		}
		ranges = append(ranges, fmt.Sprintf("%d-%d#%d", first, o, m[o].count))
	}
	return strings.Join(ranges, " ")
}

func (m queueModel) ack(member string, first, last int, t int8) string {
	if slices.ContainsFunc(m[first:last+1], func(q queued) bool { return q.owner != member }) {
		return "INVALID_RECORD_STATE"
	}
	for o := first; o <= last; o++ {
		if m[o].age = 0; t != ackRenew {
			m[o].end(t)
		}
	}
	return ""
}

func (m queueModel) releaseIf(isReleased func(*queued) bool) {
	for o := range m {
		if m[o].owner != "" && isReleased(&m[o]) {
			m[o].end(ackRelease)
		}
	}
}

func TestSharePartitionIsAQueueWithLocks(t *testing.T) {
	const size, window = 16, 8
	rapid.Check(t, func(t *rapid.T) {
		r := newRig(t, fmt.Sprint("share.partition.max.record.locks=", window))
		r.produce(key0, slices.Repeat([]int{1}, size)...)
		model := make(queueModel, size)
		fetch := func(member string, most int) {
			r.expect("fetch", r.fetch(member, atMost(most)), model.fetch(member, most, window))
		}
		fetch("a", 2)
		fetch("b", 2)
		for range 30 {
			member := rapid.SampledFrom([]string{"a", "b"}).Draw(t, "member")
			switch rapid.IntRange(0, 9).Draw(t, "action") {
			case 0, 1, 2:
				fetch(member, rapid.IntRange(1, 6).Draw(t, "most"))
			case 3, 4, 5, 6:
				first := min(model.start()+rapid.IntRange(0, 5).Draw(t, "first"), size-1)
				last := min(first+rapid.IntRange(0, 2).Draw(t, "more"), size-1)
				kind := int8(rapid.IntRange(ackGap, ackRenew).Draw(t, "type"))
				r.expect("ack", r.ack(member, int64(first), int64(last), kind),
					model.ack(member, first, last, kind))
			case 7:
				r.Run(lockTime * 6 / 10)
				model.releaseIf(func(q *queued) bool { q.age++; return q.age == 2 })
			case 8:
				r.m.Close(member)
				r.Run(moment)
				r.epochs[member] = epochOpens
				model.releaseIf(func(q *queued) bool { return q.owner == member })
				fetch(member, 1)
			case 9:
				r.Elect(topicID, 1)
				for o, q := range model {
					model[o] = queued{count: q.stored, stored: q.stored, isDone: q.isDone}
				}
				fetch(member, 1)
			}
			after := slices.Clone(model[model.start():])
			complete := len(slices.DeleteFunc(after, func(q queued) bool { return !q.isDone }))
			if s := r.state(key0); s.Start != int64(model.start()) || int(s.Complete) != complete {
				t.Fatalf("the coordinator has %+v, the model %+v", s, model)
			}
		}
	})
}

func TestAdjacentRangesWithTheSameDeliveryCountAreOne(t *testing.T) {
	r := newRig(t)
	r.produce(key0, 6)
	r.fetch("a", atMost(2))
	r.fetch("b", atMost(2))
	r.ack("a", 0, 1, ackRelease)
	r.ack("b", 2, 3, ackRelease)
	r.expect("fetch", r.fetch("c"), "0-3#2 4-5#1")
}

func TestAcknowledgementsMustBeOrderedAndWellFormed(t *testing.T) {
	accept := []int8{ackAccept}
	for name, c := range map[string]struct {
		acks    []Ack
		isValid bool
	}{
		"adjacent":              {[]Ack{{0, 2, accept}, {3, 3, accept}}, true},
		"a type for each":       {[]Ack{{1, 3, []int8{ackGap, ackRelease, ackReject}}}, true},
		"an overlap of one":     {[]Ack{{0, 2, accept}, {2, 3, accept}}, false},
		"descending":            {[]Ack{{3, 3, accept}, {0, 2, accept}}, false},
		"a negative offset":     {[]Ack{{-1, 2, accept}}, false},
		"last before first":     {[]Ack{{2, 1, accept}}, false},
		"no type":               {[]Ack{{0, 0, nil}}, false},
		"too few types":         {[]Ack{{0, 2, []int8{1, 1}}}, false},
		"too many types":        {[]Ack{{0, 0, []int8{1, 1}}}, false},
		"a negative type":       {[]Ack{{0, 0, []int8{-1}}}, false},
		"an unknown type":       {[]Ack{{0, 0, []int8{ackRenew + 1}}}, false},
		"an undeclared renewal": {[]Ack{{0, 0, []int8{ackRenew}}}, false},
	} {
		r := newRig(t)
		r.produce(key0, 4)
		r.fetch("a")
		got := r.ask("a", func(q *Request) { q.Parts[0].Acks = c.acks })
		r.expect(name, got, map[bool]string{false: "INVALID_REQUEST"}[c.isValid])
	}
}

func TestEachOffsetMayHaveItsOwnAcknowledgement(t *testing.T) {
	r := newRig(t)
	r.produce(key0, 7)
	r.fetch("a")
	r.expect("ack", r.ack("a", 1, 6, ackRenew, ackAccept, ackRelease, ackReject, ackGap,
		ackAccept), "")
	r.expect("fetch", r.fetch("b"), "3-3#2")
	if m := r.m.Meter(); m.Accepted != 2 || m.Released != 1 || m.Rejected != 1 || m.Renewed != 1 {
		t.Errorf("%+v", m)
	}
	r.settings["share.renew.acknowledge.enable"] = "false"
	r.expect("a renewal that the group forbids", r.ack("a", 0, 0, ackRenew), "INVALID_RECORD_STATE")
}

func TestFetchKeepsItsLimitsOfRecordsAndBytes(t *testing.T) {
	whole := func(q *Request) { q.WholeBatches = true }
	bytes := func(n int) func(*Request) { return func(q *Request) { q.MaxBytes = n } }
	batchBytes := len(newRig(t).batch(record.BatchOptions{}, 4))
	for _, c := range []struct {
		window  string
		changes []func(*Request)
		want    string
	}{
		{"100", []func(*Request){atMost(3)}, "0-2#1"},
		{"100", []func(*Request){atMost(3), whole}, "0-3#1"},
		{"100", []func(*Request){atMost(10)}, "0-7#1"},
		{"100", []func(*Request){atMost(12)}, "0-7#1 p1:0-3#1"},
		{"100", []func(*Request){bytes(1)}, "0-3#1"},
		{"100", []func(*Request){bytes(2 * batchBytes)}, "0-7#1"},
		{"100", []func(*Request){bytes(3*batchBytes - 1)}, "0-7#1"},
		{"100", []func(*Request){bytes(3 * batchBytes)}, "0-7#1 p1:0-3#1"},
		{"3", []func(*Request){names(key0)}, "0-2#1"},
		{"3", []func(*Request){names(key0), whole}, "0-3#1"},
	} {
		r := newRig(t, "share.partition.max.record.locks="+c.window)
		r.fetch("loader", names(key0, key1))
		r.produce(key0, 4, 4)
		r.produce(key1, 4)
		got := r.fetch("a", append([]func(*Request){names(key0, key1)}, c.changes...)...)
		if got.String() != c.want {
			t.Errorf("window %s: %q, want %q", c.window, got, c.want)
		}
	}
}

func TestPartitionsOfASessionTakeTurns(t *testing.T) {
	r := newRig(t)
	r.fetch("loader", names(key0, key1))
	r.produce(key0, 4)
	r.produce(key1, 4)
	for _, want := range []string{"0-0#1", "p1:0-0#1", "1-1#1"} {
		r.expect("fetch", r.fetch("a", names(key0, key1), atMost(1)), want)
	}
}

func TestWaitingFetchEndsAsSoonAsItCan(t *testing.T) {
	for name, c := range map[string]struct {
		records int // the window is 3, and member a has acquired what it could
		event   func(*rig)
		want    string
	}{
		"an append":        {2, func(r *rig) { r.produce(key0, 1) }, "2-2#1"},
		"a release":        {2, func(r *rig) { r.ack("a", 1, 1, ackRelease) }, "1-1#2"},
		"a freed window":   {5, func(r *rig) { r.ack("a", 0, 0, ackAccept) }, "3-3#1"},
		"a full window":    {5, func(r *rig) { r.ack("a", 1, 2, ackAccept) }, "waits"},
		"an expired lock":  {2, func(r *rig) { r.Run(lockTime) }, "0-1#2"},
		"a lost member":    {2, func(r *rig) { r.m.Close("a") }, "0-1#2"},
		"a closed session": {2, func(r *rig) { r.ask("a", inEpoch(epochCloses)) }, "0-1#2"},
		"another leader":   {2, func(r *rig) { r.Elect(topicID, 2) }, "NOT_LEADER_FOR_PARTITION"},
		"its deadline":     {0, func(r *rig) { r.Run(time.Minute) }, ""},
	} {
		r := newRig(t, "share.partition.max.record.locks=3")
		r.produce(key0, slices.Repeat([]int{1}, c.records)...)
		r.fetch("a")
		got := r.ask("b", waits(time.Minute))
		r.expect("before "+name, got, "waits")
		c.event(r)
		r.Run(moment)
		r.expect("after "+name, got, c.want)
		if p := r.m.partitions[key0]; got.isDone && p != nil && len(p.waiting) > 0 {
			t.Errorf("after %s the partition still lists the fetch", name)
		}
	}
}

func TestFetchWaitsForItsMinimumOfBytesUntilItsDeadline(t *testing.T) {
	r := newRig(t)
	two := func(q *Request) { q.MinBytes = 2 * len(r.batch(record.BatchOptions{}, 1)) }
	got := r.ask("a", two, waits(time.Second))
	for _, want := range []string{"waits", "0-1#1"} {
		r.produce(key0, 1)
		r.Run(moment)
		r.expect("fetch", got, want)
	}
	r.produce(key0, 1)
	got = r.ask("a", two, waits(time.Second))
	r.Run(time.Second)
	r.expect("at the deadline", got, "2-2#1")
}

func TestConcurrentReadsFromDiskGetDifferentRecords(t *testing.T) {
	r := newRig(t)
	r.m.cfg.Verify = true
	r.fetch("loader")
	r.produce(key0, 2, 2)
	r.Run(time.Minute) // the batches leave the log's memory
	a, b := r.send("a", atMost(2), waits(time.Minute)), r.send("b", waits(time.Minute))
	r.expect("during the read", a, "waits")
	r.Run(moment)
	r.expect("a", a, "0-1#1")
	r.expect("b", b, "2-3#1")
}

func TestCorruptBatchIsAStorageError(t *testing.T) {
	r := newRig(t)
	r.m.cfg.Verify = true
	r.produce(key0, 2)
	r.Run(time.Minute)
	r.Disk.CorruptBit("t-0/00000000000000000000.log", record.HeaderSize+5, 1)
	r.expect("fetch", r.fetch("a"), "KAFKA_STORAGE_ERROR")
}

func TestIsolationLevelDecidesWhetherAbortedRecordsAreDelivered(t *testing.T) {
	for level, want := range map[string][]string{
		"read_uncommitted": {"0-5#1", "6-7#1"},
		"read_committed":   {"", "2-7#1"},
	} {
		r := newRig(t, "share.isolation.level="+level)
		write := func(producer int64, sequence int32) {
			o := record.BatchOptions{ProducerID: producer, BaseSequence: sequence, Transactional: true}
			r.ProduceBatch(partition0, r.batch(o, 2))
		}
		end := func(producer int64, commit bool) {
			marker := record.Marker{Commit: commit}
			r.ProduceBatch(partition0, record.BuildMarker(producer, 0, marker, r.Loop.UnixMilli()))
		}
		write(7, 0)
		write(8, 0)
		r.produce(key0, 2)
		r.expect(level, r.fetch("a"), want[0])
		end(7, false)
		end(8, true)
		r.expect(level, r.fetch("a"), want[1])
		if start := r.state(key0).Start; (start == 2) != (level == "read_committed") {
			t.Errorf("%s: the coordinator has start offset %d", level, start)
		}
	}
}

func TestOnlyBatchesOfTheAbortedProducerBeforeItsMarkerAreAborted(t *testing.T) {
	aborted := []storage.AbortedTxn{{ProducerID: 7, FirstOffset: 10, LastOffset: 20}}
	r := newRig(t)
	for o, want := range map[record.BatchOptions]bool{
		{ProducerID: 7, BaseOffset: 10, Transactional: true}:                true,
		{ProducerID: 7, BaseOffset: 19, Transactional: true}:                true,
		{ProducerID: 7, BaseOffset: 9, Transactional: true}:                 false,
		{ProducerID: 7, BaseOffset: 21, Transactional: true}:                false,
		{ProducerID: 8, BaseOffset: 15, Transactional: true}:                false,
		{ProducerID: 7, BaseOffset: 15}:                                     false,
		{ProducerID: 7, BaseOffset: 20, Transactional: true, Control: true}: false,
	} {
		if isAborted(r.batch(o, 1), aborted) != want {
			t.Errorf("%+v: want %t", o, want)
		}
	}
}

func TestStartOffsetFollowsTheLogStart(t *testing.T) {
	r := newRig(t)
	r.produce(key0, 2, 2, 2)
	r.fetch("a", atMost(3))
	r.deleteRecords(4)
	r.expect("a fetch that does not wait", r.ask("b"), "4-5#1")
	r.expect("an acknowledgement of deleted records", r.ack("a", 0, 2, ackAccept), "")
	if start := r.state(key0).Start; start != 4 {
		t.Errorf("the coordinator has start offset %d", start)
	}
}

func TestNewGroupBeginsWhereItsSettingSaysAndStoresThat(t *testing.T) {
	for _, c := range []struct {
		reset string
		age   time.Duration // of the last two records; the others are an hour older
		want  int64
	}{
		{"earliest", 0, 1}, {"latest", 0, 4}, {"by_duration:PT1M", 0, 2},
		{"by_duration:PT1M", 2 * time.Minute, 4}, {"by_duration:malformed", 0, 4},
	} {
		r := newRig(t, "share.auto.offset.reset="+c.reset)
		r.produce(key0, 1, 1)
		r.deleteRecords(1)
		r.World.JumpWallClocks(time.Hour)
		r.produce(key0, 2)
		r.World.JumpWallClocks(c.age)
		if r.fetch("a"); r.state(key0).Start != c.want {
			t.Errorf("%+v: start offset %d", c, r.state(key0).Start)
		}
	}
}

// unreachableStore is a remote tier whose searches fail.
type unreachableStore struct{ replica.RemoteLog }

func (unreachableStore) FindTimestamp(
	_ int64, _ time.Duration, done func(replica.ListOffsetResult),
) {
	done(replica.ListOffsetResult{Err: kerr.RequestTimedOut})
}

func TestFailedLoadIsReportedAndRepeated(t *testing.T) {
	for name, fail := range map[string]func(*rig){
		"the coordinator": func(r *rig) { r.readErr = kerr.RequestTimedOut },
		"the search": func(r *rig) {
			r.Replicas.Partition(partition0).SetRemoteLog(unreachableStore{})
		},
	} {
		r := newRig(t, "share.auto.offset.reset=by_duration:PT1M")
		r.produce(key0, 2)
		fail(r)
		got := r.ask("a", waits(time.Minute))
		r.readErr = nil
		r.Replicas.Partition(partition0).SetRemoteLog(nil)
		r.Run(loadAgainAfter)
		r.expect(name, got, "REQUEST_TIMED_OUT")
		r.expect(name+" has recovered", r.fetch("a"), "0-1#1")
	}
}

func TestRecordsThatWereDeliveredOftenGoInEverSmallerParts(t *testing.T) {
	r := newRig(t, "share.delivery.count.limit=6")
	r.produce(key0, 16)
	for _, want := range []string{"0-15#1", "0-15#2", "0-15#3", "0-7#4", "0-1#5", "0-0#6"} {
		got := r.fetch("a")
		r.expect("fetch", got, want)
		r.ack("a", 0, got.answers[0].Acquired[0].Last, ackRelease)
	}
	s := r.state(key0)
	if s.Start != 1 || s.Batches[0] != (sharestate.Batch{First: 1, Last: 1, Count: 5}) {
		t.Errorf("the coordinator has %+v", s)
	}
}

func TestRecordsThatWereReadForALostMemberGoToTheNext(t *testing.T) {
	r := newRig(t)
	r.m.cfg.Verify = true
	r.fetch("loader")
	r.produce(key0, 2)
	r.Run(time.Minute) // the batch leaves the log's memory
	a, b := r.send("a", waits(time.Minute)), r.send("b", waits(time.Minute))
	r.m.Close("a")
	r.Run(moment)
	r.expect("a", a, "")
	r.expect("b", b, "0-1#1")
}

func TestFetchReadsOnAfterBatchesThatWereAllAborted(t *testing.T) {
	r := newRig(t, "share.isolation.level=read_committed")
	r.fetch("loader")
	r.ProduceBatch(partition0, r.batch(record.BatchOptions{ProducerID: 7, Transactional: true}, 2))
	r.produce(key0, 2)
	r.ProduceBatch(partition0, record.BuildMarker(7, 0, record.Marker{}, r.Loop.UnixMilli()))
	r.delay = time.Second
	r.expect("fetch", r.ask("a", atMost(2), waits(time.Minute)), "2-3#1")
}

// A fetch that may take only a part of the next batch reads that batch alone.
func TestAbortedBatchIsWithheldUnderEveryLimitOfAFetch(t *testing.T) {
	whole := func(q *Request) { q.WholeBatches = true }
	oneByte := func(q *Request) { q.MaxBytes = 1 }
	for _, c := range []struct {
		window             string
		changes            []func(*Request)
		committed, aborted string
	}{
		{"100", []func(*Request){atMost(1)}, "0-0#1", "4-4#1"},
		{"100", []func(*Request){atMost(3)}, "0-2#1", "4-6#1"},
		{"100", []func(*Request){atMost(4)}, "0-3#1", "4-7#1"},
		{"100", []func(*Request){atMost(3), whole}, "0-3#1", "4-7#1"},
		{"100", []func(*Request){oneByte}, "0-3#1", "4-7#1"},
		{"3", nil, "0-2#1", "4-6#1"},
		{"3", []func(*Request){whole}, "0-3#1", "4-7#1"},
	} {
		for commit, want := range map[bool]string{true: c.committed, false: c.aborted} {
			r := newRig(t, "share.isolation.level=read_committed",
				"share.partition.max.record.locks="+c.window)
			r.fetch("loader")
			o := record.BatchOptions{ProducerID: 7, Transactional: true}
			r.ProduceBatch(partition0, r.batch(o, 4))
			r.produce(key0, 4)
			marker := record.Marker{Commit: commit}
			r.ProduceBatch(partition0, record.BuildMarker(7, 0, marker, r.Loop.UnixMilli()))
			if got := r.fetch("a", c.changes...); got.String() != want {
				t.Errorf("window %s, commit %t: %q, want %q", c.window, commit, got, want)
			}
		}
	}
}
