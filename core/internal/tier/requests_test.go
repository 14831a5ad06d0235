package tier

import (
	"bytes"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/simstore"
)

// idleRig has no tiered partition, so only the test uses the store.
func idleRig(t *testing.T) *rig {
	return newRig(t, func(r *rig) { r.logConfig.Tiered, r.cfg.TaskInterval = false, time.Hour })
}

func (r *rig) put(size int) (err error) {
	ended := false
	r.m.store.put("k", disk.Body{Bytes: make([]byte, size)}, func(e error) { err, ended = e, true })
	r.Until("the request ends", func() bool { return ended })
	return err
}

func TestOnlyATransientErrorIsRetriedAndNoneDuringAnOutage(t *testing.T) {
	for _, c := range []struct {
		kind      simstore.Kind
		want      error
		tries     []int64 // after each request
		isFailing []bool
	}{
		{simstore.Unavailable, disk.ErrStoreUnavailable, []int64{3, 6, 9, 10}, []bool{false, false,
			true, true}},
		{simstore.Reject, disk.ErrStoreRejected, []int64{1, 2}, []bool{true, true}},
		{simstore.Hang, errTimedOut, []int64{1, 2}, []bool{true, true}},
	} {
		r := idleRig(t)
		fault := r.bucket.Inject(simstore.Fault{Kind: c.kind})
		for i := range c.tries {
			err := r.put(1)
			if !errors.Is(err, c.want) || fault.Effects() != c.tries[i] ||
				r.m.store.isFailing() != c.isFailing[i] {
				t.Errorf("%v, request %d: %v after %d tries", c.kind, i, err, fault.Effects())
			}
		}
		fault.Heal()
		r.Must(r.put(1))
		r.expectEvents(event.RemoteStoreFailing, 1, "writing k")
		r.expectEvents(event.RemoteStoreRecovered, 1, "")
	}
}

func TestRequestThatMakesProgressDoesNotTimeOut(t *testing.T) {
	r := idleRig(t)
	r.bucket.Inject(simstore.Fault{Kind: simstore.Trickle, BytesPerSecond: 1000})
	r.Must(r.put(10_000))
	r.bucket.Inject(simstore.Fault{Kind: simstore.Hang})
	if err := r.put(10_000); !errors.Is(err, errTimedOut) {
		t.Errorf("a request that stalls in the end: %v", err)
	}
}

func TestWholeObjectIsReadWhateverItsSize(t *testing.T) {
	r := idleRig(t)
	for _, size := range []int{0, 1, firstIndexRead, firstIndexRead + 1, 3 * firstIndexRead} {
		want := bytes.Repeat([]byte("abcdefg"), size)[:size]
		r.bucket.SetObject("k", want)
		got := []byte("no result")
		r.m.store.getAll("k", func(b []byte, err error) { got = b; r.Must(err) })
		if r.settle(); !bytes.Equal(got, want) {
			t.Errorf("%d of %d bytes", len(got), size)
		}
	}
}

func TestOutageOfAnOperationThatIsNotRepeatedEnds(t *testing.T) {
	for _, op := range []simstore.Ops{simstore.OpPut, simstore.OpDelete} {
		r := filled(t, 1)
		denied := r.bucket.Inject(simstore.Fault{Kind: simstore.Reject, Ops: op})
		r.m.store.delete("k", func(error) {})
		r.m.store.put("k", disk.Body{}, func(error) {}) // one of the two fails
		denied.Heal()
		r.Run(interval)
		r.expectEvents(event.RemoteStoreRecovered, 0, "")
		r.settle()
		r.expectEvents(event.RemoteStoreRecovered, 1, "")
	}
}

func TestSlotsStartJobsInOrderUpToTheirSize(t *testing.T) {
	var s slots
	var started []int
	s.resize(0) // there is always one
	for i := range 5 {
		s.acquire(func() { started = append(started, i) })
	}
	for _, step := range []struct {
		do   func()
		want int
	}{
		{func() {}, 1}, {s.release, 2}, {func() { s.resize(2) }, 3},
		{func() { s.resize(1) }, 3}, {s.release, 3}, {s.release, 4},
	} {
		if step.do(); !slices.Equal(started, []int{0, 1, 2, 3, 4}[:step.want]) {
			t.Fatalf("started %v, want %d", started, step.want)
		}
	}
}

func TestTableFollowsAMetadataTopicThatLosesOrDeletesRecords(t *testing.T) {
	for _, nodeID := range []int32{1, 3} { // it reads locally, or through requests
		r := filled(t, 2, func(r *rig) { r.cfg.NodeID = nodeID })
		log := r.Replicas.Partition(event.Partition{Topic: metadataTopic}).Log()
		r.Elect(metadataID, 2)
		log.TruncateTo(2, r.Must)
		r.settle()
		r.Elect(metadataID, 1)
		if r.settle(); r.segments != 1 {
			t.Errorf("node %d: %d segments after a truncation", nodeID, r.segments)
		}
		r.produce(10)
		r.settle()
		r.Replicas.Partition(event.Partition{Topic: metadataTopic}).AdvanceLogStart(2)
		r.Run(10 * time.Second) // for the checkpoint
		r.restart()
		if r.settle(); r.segments != 1 || r.partition().remote().segments[0].Start != 20 {
			t.Errorf("node %d: %d segments after retention", nodeID, r.segments)
		}
	}
}

func TestLargeUploadHasAFurtherTimeoutForEach32MiB(t *testing.T) {
	r := idleRig(t)
	r.bucket.Inject(simstore.Fault{Kind: simstore.LoseResponse})
	var err error
	r.m.store.begin(opWrite, "k", 2*bytesPerTimeout, func(to disk.Store,
		done func(error)) disk.Cancel {
		return to.Put("k", disk.Body{Bytes: []byte{1}}, done)
	}, func(e error) { err = e })
	if r.Run(3*timeout - interval); err != nil {
		t.Errorf("too early: %v", err)
	}
	if r.Run(2 * interval); !errors.Is(err, errTimedOut) {
		t.Errorf("after three timeouts: %v", err)
	}
}

func TestRequestThatIsCanceledBetweenTwoTriesIsNotSentAgain(t *testing.T) {
	r := idleRig(t)
	fault := r.bucket.Inject(simstore.Fault{Kind: simstore.Unavailable})
	var err error
	cancel := r.m.store.put("k", disk.Body{Bytes: []byte{1}}, func(e error) { err = e })
	r.Run(firstBackoff / 2)
	cancel()
	if r.settle(); !errors.Is(err, disk.ErrCanceled) || fault.Effects() != 1 {
		t.Errorf("%v after %d tries", err, fault.Effects())
	}
}

func TestCountersOfDeletedTopicsAreSummedWithoutTheirGauges(t *testing.T) {
	counters := TopicMeter{"", 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 0, 0, 0, 0, 0, 0}
	all := counters
	all.SizeBytes, all.CopyLagBytes = 12, 13
	var sum TopicMeter
	if sum.addCounters(&all); sum != counters {
		t.Errorf("%+v", sum)
	}
}
