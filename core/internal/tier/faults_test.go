package tier

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk/simstore"
	"github.com/lockstep/lockstep/internal/format/remotelog"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"
)

// expectAtRest expects that the store has the closed segments of the log and nothing else, and that
// no task has kept a slot.
func (r *rig) expectAtRest() {
	r.Helper()
	m, start, local := r.m, r.log().LogStartOffset(), r.log().LocalStartOffset()
	want := []string{r.markerKey()}
	for _, s := range r.partition().remote().segments {
		if s.State != remotelog.CopyFinished || s.End < start {
			r.Fatalf("the table has %+v, and the log starts at %d", s.Segment, start)
		}
		want = append(want, m.cfg.Layout.Keys(&s.Segment)...)
	}
	for _, key := range r.keys() {
		if !slices.Contains(want, key) {
			r.Fatalf("no segment has the object %s", key)
		}
	}
	busy := m.copiers.used + m.expirers.used + m.verifiers.used + len(m.janitor.abandoned)
	if end := r.log().LogEndOffset(); end-local > 10 || busy > 0 {
		r.Fatalf("the offsets %d to %d are local, and %d tasks are busy", local, end, busy)
	}
	r.expectRead(start, local)
}

func TestNoFaultOrElectionDuringATaskLosesARecordOrLeavesAnObject(t *testing.T) {
	kinds := []simstore.Kind{
		simstore.Hang, simstore.LoseResponse, simstore.Unavailable, simstore.Reject, simstore.FlipBit,
	}
	rapid.Check(t, func(t *rapid.T) {
		r := filled(t, 1)
		for range 3 {
			r.produce(10)
			if rapid.Bool().Draw(t, "deletes") {
				r.deleteRecords(r.log().LogStartOffset() + 10)
			}
			r.partition().refresh()
			for range rapid.IntRange(0, 100).Draw(t, "steps") {
				r.World.Step()
			}
			switch rapid.IntRange(0, 3).Draw(t, "fault") {
			case 0:
				r.Elect(topicID, 2)
			case 1:
				r.metadataErr = kerr.NetworkException
			case 2:
				r.writeErr = kerr.NotEnoughReplicas
			case 3:
				r.bucket.Inject(simstore.Fault{Kind: rapid.SampledFrom(kinds).Draw(t, "kind")})
			}
			r.Run(time.Duration(rapid.IntRange(0, 30).Draw(t, "lasts")) * interval / 10)
			r.bucket.HealAll()
			r.metadataErr, r.writeErr = nil, nil
			if !r.Replicas.Partition(tiered).IsLeader() {
				r.Elect(topicID, 1)
			}
		}
		r.Run(4 * r.m.grace())
		r.expectAtRest()
	})
}

func TestCopySurvivesABadResponseToAnyRequestForItsMetadata(t *testing.T) {
	for _, err := range []error{kerr.NetworkException, nil} { // nil: the response has no partition
		for bad := range 9 {
			r := filled(t, 1, func(r *rig) { r.cfg.NodeID = 3 })
			r.produce(10)
			requests := 0
			r.m.needs.Send = func(to int32, req kmsg.Request, done func(kmsg.Response, error)) {
				if requests++; requests == bad+1 {
					r.Loop.After(0, func() { done(req.ResponseKind(), err) })
					return
				}
				r.serve(to, req, done)
			}
			r.settle()
			r.expect(0, 20, 0, 10)
			r.expectAtRest()
		}
	}
}

func TestOversizedRecordInTheMetadataTopicIsReported(t *testing.T) {
	r := filled(t, 1)
	o := record.BatchOptions{ProducerID: record.NoProducerID, Codec: record.Zstd}
	b := record.NewBuilder(nil, o)
	update := r.m.update(&r.partition().remote().segments[0].Segment, remotelog.DeleteStarted)
	update.Segment.Custom = make([]byte, 2*maxRecord)
	b.Append(0, nil, update.Marshal())
	if d, err := decodeEntries(b.Build(), 0); err != nil || d.skipped == nil {
		t.Errorf("%d records, skipped: %v, %v", len(d.all), d.skipped, err)
	}
}

func TestForeignRecordInTheMetadataTopicIsReportedAndStopsNoCopy(t *testing.T) {
	r := filled(t, 1)
	foreign := r.batch(record.BatchOptions{ProducerID: record.NoProducerID}, batchSize)
	r.ProduceBatch(event.Partition{Topic: metadataTopic}, foreign)
	r.produce(10)
	r.settle()
	r.expect(0, 20, 0, 10)
	r.expectEvents(event.RemoteMetadataFailing, 1, "skipped the record at offset 2")
}
