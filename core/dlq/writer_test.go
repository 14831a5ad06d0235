package dlq

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/testbroker"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"
)

var (
	source           = event.Partition{Topic: "t"}
	sourceID, deadID = [16]byte{1}, [16]byte{2}
	errUnfinished    = errors.New("the letter has no result")
	errLostResponse  = errors.New("the batch is written, but the connection is lost")
)

// rig is a Writer on the leader of topic t. It plays the leader of the dead-letter topic.
type rig struct {
	*testbroker.Broker
	w        *Writer
	settings map[string]string // of the group, the topic and the broker
	maxBytes int
	isMine   bool

	errs      []error // the results of the next requests
	producers int64   // ids that were handed out
	idErr     error
	created   []string
	requests  []*kmsg.ProduceRequest
	sequences map[int64]int32 // the next one of each producer
	written   []string        // offset:key=value
	headers   string          // of the last record
}

func newRig(t testbroker.T) *rig {
	r := &rig{
		Broker: testbroker.New(t), maxBytes: 1 << 20, isMine: true, sequences: map[int64]int32{},
		settings: map[string]string{TopicName: "dead", Enable: "true", CopyRecord: "true"},
	}
	cfg := replica.DefaultConfig(1)
	cfg.TransactionVerification = func() bool { return false }
	r.Open(cfg)
	r.CreateTopic("t", sourceID, 4)
	r.CreateTopic("dead", deadID, 2)
	setting := func(_, key string) string { return r.settings[key] }
	r.w = NewWriter(r.Env, Needs{
		Image: func() *metadata.Image { return r.Image }, Replicas: r.Replicas, Send: r.onProduce,
		GroupConfig: setting, TopicConfig: setting,
		BrokerConfig:  func(key string) string { return r.settings[key] },
		MaxBytes:      func(string) int { return r.maxBytes },
		Create:        func(topic string) { r.created = append(r.created, topic) },
		NewProducerID: func(done func(int64, error)) { r.producers++; done(r.producers-1, r.idErr) },
	})
	return r
}

func (r *rig) onProduce(_ int32, request kmsg.Request, done func(kmsg.Response, error)) {
	req := request.(*kmsg.ProduceRequest)
	r.requests = append(r.requests, req)
	var err error
	if len(r.errs) > 0 {
		err, r.errs = r.errs[0], r.errs[1:]
	}
	if err == nil {
		err = r.append(req)
	} else if err == errLostResponse {
		_ = r.append(req) // the writer does not learn of a duplicate either
	}
	part := kmsg.ProduceResponseTopicPartition{}
	if known, ok := err.(*kerr.Error); ok {
		part.ErrorCode, err = known.Code, nil
	}
	topics := []kmsg.ProduceResponseTopic{{Partitions: []kmsg.ProduceResponseTopicPartition{part}}}
	r.Loop.After(time.Millisecond, func() { done(&kmsg.ProduceResponse{Topics: topics}, err) })
}

// append checks sequence numbers as a leader does.
func (r *rig) append(req *kmsg.ProduceRequest) error {
	b := record.Batch(req.Topics[0].Partitions[0].Records)
	next := r.sequences[b.ProducerID()]
	if req.Acks != -1 || len(b) > r.maxBytes || b.ProducerID() < 0 || b.BaseSequence() > next {
		r.Fatalf("acks %d, %d bytes, producer %d, sequence %d instead of %d", req.Acks, len(b),
			b.ProducerID(), b.BaseSequence(), next)
	}
	if b.BaseSequence() < next {
		return kerr.DuplicateSequenceNumber
	}
	r.sequences[b.ProducerID()] += b.Count()
	return b.Each(nil, func(x record.Record) error {
		r.written = append(r.written, fmt.Sprintf("%s:%s=%s", x.Headers[2].Value, x.Key, x.Value))
		r.headers = fmt.Sprintf("%s", x.Headers)
		return nil
	})
}

// produce appends one batch to the source. Each record has the key k.
func (r *rig) produce(values ...string) {
	b := record.NewBuilder(nil, record.BatchOptions{ProducerID: record.NoProducerID})
	for _, v := range values {
		b.Append(r.Loop.UnixMilli(), []byte("k"), []byte(v))
	}
	r.ProduceBatch(source, b.Build())
}

func (r *rig) write(first, last int64, changes ...func(*Letter)) (result *error) {
	l := Letter{Group: "g", Source: source, First: first, Last: last, Deliveries: 5}
	l.IsMine = func() bool { return r.isMine }
	for _, change := range changes {
		change(&l)
	}
	result = new(errUnfinished)
	r.w.Write(l, func(err error) {
		if *result != errUnfinished {
			r.Fatalf("a letter ends with %v, and again with %v", *result, err)
		}
		*result = err
	})
	return result
}

func (r *rig) await(result *error) error {
	r.Helper()
	r.Until("the letter ends", func() bool { return *result != errUnfinished })
	return *result
}

func (r *rig) expectWritten(want ...string) {
	r.Helper()
	if !slices.Equal(r.written, want) {
		r.Fatalf("dead letters %q, want %q", r.written, want)
	}
}

// lost describes the reports of records without a dead letter.
func (r *rig) lost() (all []string) {
	for _, e := range r.Events {
		if e.Kind == event.DeadLettersLost {
			all = append(all, fmt.Sprintf("%d+%d %s", e.Offset, e.Len, e.Note))
		}
	}
	return all
}

func TestEachRecordGetsOneDeadLetterDespitePassingErrors(t *testing.T) {
	passing := []error{
		nil, errLostResponse, kerr.NotLeaderForPartition, kerr.BrokerNotAvailable, kerr.RequestTimedOut,
	}
	rapid.Check(t, func(t *rapid.T) {
		r := newRig(t)
		r.maxBytes = rapid.IntRange(600, 3000).Draw(t, "max.message.bytes")
		r.errs = rapid.SliceOfN(rapid.SampledFrom(passing), 0, 6).Draw(t, "errors")
		var model []string // the dead letter of each offset
		for _, sizes := range rapid.SliceOfN(rapid.SliceOfN(rapid.IntRange(0, 150), 1, 5), 1, 6).
			Draw(t, "batches") {
			var values []string
			for _, size := range sizes {
				values = append(values, strings.Repeat("v", size))
				model = append(model, fmt.Sprint(len(model), ":k=", values[len(values)-1]))
			}
			r.produce(values...)
		}
		start := rapid.IntRange(0, len(model)).Draw(t, "log start")
		r.Replicas.DeleteRecords(source, int64(start), time.Second, func(replica.DeleteRecordsResult) {})
		for o := range start {
			model[o] = fmt.Sprint(o, ":=")
		}
		var want []string
		var results []*error
		for range rapid.IntRange(1, 5).Draw(t, "letters") {
			first := rapid.IntRange(0, len(model)-1).Draw(t, "first")
			last := rapid.IntRange(first, len(model)-1).Draw(t, "last")
			want = append(want, model[first:last+1]...)
			results = append(results, r.write(int64(first), int64(last)))
		}
		for _, result := range results {
			r.Must(r.await(result))
		}
		r.expectWritten(want...)
		if m := r.w.Meters()[0]; m.Records != int64(len(want)) || m.Produces != int64(len(r.requests)) {
			t.Fatalf("%+v after %d records in %d requests", m, len(want), len(r.requests))
		}
	})
}

func TestDeadLetterSaysWhereItsRecordIsFromAndWhy(t *testing.T) {
	r := newRig(t)
	for isRejected, why := range map[bool]string{true: rejected, false: exhausted} {
		r.Must(r.await(r.write(7, 7, func(l *Letter) {
			l.Source, l.Rejected = event.Partition{Topic: "elsewhere", Index: 3}, isRejected
		})))
		want := "[{__dlq.errors.topic elsewhere} {__dlq.errors.partition 3} {__dlq.errors.offset 7} " +
			"{__dlq.errors.group g} {__dlq.errors.delivery.count 5} {__dlq.errors.message " + why + "}]"
		to := r.requests[len(r.requests)-1].Topics[0]
		if r.headers != want || to.Topic != "dead" || to.TopicID != deadID ||
			to.Partitions[0].Partition != 1 {
			t.Errorf("%s to partition %d of %s", r.headers, to.Partitions[0].Partition, to.Topic)
		}
	}
}

func TestDeadLetterLacksARecordThatMayNotOrCannotBeCopied(t *testing.T) {
	for name, arrange := range map[string]func(*rig){
		"the group copies none": func(r *rig) { r.settings[CopyRecord] = "false" },
		"it is too large":       func(r *rig) { r.maxBytes = 1000 },
		"another broker leads":  func(r *rig) { r.Elect(sourceID, 2) },
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.produce(strings.Repeat("v", 1000))
			arrange(r)
			r.Must(r.await(r.write(0, 0)))
			r.expectWritten("0:=")
		})
	}
}

func TestOffsetsWithoutARecordGetNoDeadLetter(t *testing.T) {
	r := newRig(t)
	r.produce("a")
	r.ProduceBatch(source, record.BuildMarker(7, 0, record.Marker{}, r.Loop.UnixMilli()))
	r.produce("b")
	r.Must(r.await(r.write(1, 1)))
	r.Must(r.await(r.write(3, 5)))
	if len(r.requests) > 0 {
		t.Error("an empty batch was sent")
	}
	r.Must(r.await(r.write(0, 2)))
	r.expectWritten("0:k=a", "2:k=b")
}

func TestUndecodableBatchGetsADeadLetterForEachOffset(t *testing.T) {
	b := record.NewBuilder(nil, record.BatchOptions{ProducerID: record.NoProducerID})
	for range 4 {
		b.Append(1, nil, []byte("value"))
	}
	log := b.Build()
	log[22] |= 1 // the attributes now say gzip
	c := composer{maxBytes: 1 << 20}
	x := &pending{Letter: Letter{First: 1, Last: 2}}
	got, reached := c.compose([]part{{letter: x, from: 1, copies: true, log: log, readTo: 4}})
	if got == nil || got.Count() != 2 || reached[0] != 3 {
		t.Errorf("batch %x, up to %v", got, reached)
	}
}

func TestWaitingLettersShareARequest(t *testing.T) {
	r := newRig(t)
	r.produce("a", "b", "c", "d")
	r.errs = []error{kerr.NotLeaderForPartition, kerr.RequestTimedOut}
	r.write(0, 0)
	r.write(1, 1)
	r.write(2, 2, func(l *Letter) { l.Group = "h" })
	r.Must(r.await(r.write(3, 3)))
	want := []Meter{{"g", 3, 3, 2}, {"h", 1, 3, 2}}
	if got := r.w.Meters(); !slices.Equal(got, want) || len(r.requests) != 3 {
		t.Errorf("%+v after %d requests, want %+v", got, len(r.requests), want)
	}
}

func TestSettingsThatForbidTheTopicFailTheLetterAndAreReported(t *testing.T) {
	for _, c := range []struct{ key, value, names string }{
		{TopicName, "", "is no longer set"},
		{TopicName, "__dead", "must not begin with __"},
		{NamePrefix, "dlq.", NamePrefix},
		{Enable, "false", Enable},
		{TopicName, "missing", AutoCreate},
	} {
		r := newRig(t)
		r.settings[c.key] = c.value
		err := r.await(r.write(3, 4))
		if err == nil || !strings.Contains(err.Error(), c.names) || len(r.requests)+len(r.created) > 0 ||
			!slices.Equal(r.lost(), []string{"3+2 group g: " + err.Error()}) {
			t.Errorf("%s=%s: %v, reported as %q", c.key, c.value, err, r.lost())
		}
	}
}

func TestErrorOfTheLeaderDecidesHowALetterIsRetried(t *testing.T) {
	for err, producers := range map[*kerr.Error]int64{
		kerr.NotEnoughReplicas:        1,
		kerr.OutOfOrderSequenceNumber: 2, kerr.UnknownProducerID: 2, kerr.InvalidProducerEpoch: 2,
		kerr.MessageTooLarge: 2, kerr.RecordListTooLarge: 2, kerr.InvalidTimestamp: 2,
	} {
		r := newRig(t)
		r.produce("a")
		r.errs = []error{err}
		r.Must(r.await(r.write(0, 0)))
		if r.expectWritten("0:k=a"); r.producers != producers {
			t.Errorf("%s: %d producer ids, want %d", err.Message, r.producers, producers)
		}
	}
}

// The failed batch may be in the log, so its sequence numbers must not be used again.
func TestFatalErrorFailsOnlyTheLettersOfItsBatch(t *testing.T) {
	r := newRig(t)
	r.produce("a", "b")
	r.errs = []error{errLostResponse, kerr.TopicAuthorizationFailed}
	first := r.write(0, 0)
	r.Until("the batch is sent", func() bool { return len(r.requests) > 0 })
	second := r.write(1, 1)
	if r.await(second) != nil || *first != kerr.TopicAuthorizationFailed || len(r.lost()) != 1 {
		t.Errorf("%v and %v, reported as %q", *first, *second, r.lost())
	}
	r.expectWritten("0:k=a", "1:k=b")
}

// obstacles keep a letter from its topic. Each returns its remedy.
var obstacles = map[string]func(*rig) func(){
	"a failing leader": func(r *rig) func() {
		r.errs = slices.Repeat([]error{kerr.NotEnoughReplicas}, 100)
		return func() { r.errs = nil }
	},
	"no leader": func(r *rig) func() {
		r.Elect(deadID, metadata.NoLeader)
		return func() { r.Elect(deadID, 0) }
	},
	"no producer id": func(r *rig) func() {
		r.idErr = kerr.CoordinatorLoadInProgress
		return func() { r.idErr = nil }
	},
	"no topic": func(r *rig) func() {
		r.settings[TopicName], r.settings[AutoCreate] = "new", "true"
		return func() { r.CreateTopic(r.created[0], [16]byte{3}, 1) }
	},
	"a topic that is deleted during the retries": func(r *rig) func() {
		r.settings[AutoCreate], r.errs = "true", []error{kerr.UnknownTopicID}
		r.Loop.After(firstBackoff/2, func() {
			r.Must(r.Image.Apply(&metadata.RemoveTopicRecord{TopicID: deadID}))
		})
		return func() { r.CreateTopic("dead", [16]byte{3}, 1) }
	},
}

func TestLetterOutlastsAnyObstacle(t *testing.T) {
	for name, obstruct := range obstacles {
		for _, outcome := range []string{"remedied", "lasting", "deposed", "unset"} {
			t.Run(name+"/"+outcome, func(t *testing.T) {
				r := newRig(t)
				r.produce("a")
				remedy := obstruct(r)
				result := r.write(0, 0)
				if r.Run(5 * time.Minute); *result != errUnfinished || len(r.requests) > 70 {
					t.Fatalf("%v after %d requests", *result, len(r.requests))
				}
				if n := r.reminders(); n != 5 {
					t.Errorf("%d log lines in five minutes", n)
				}
				if outcome == "unset" {
					r.settings[TopicName] = ""
				}
				if r.isMine = outcome != "deposed"; outcome == "remedied" {
					remedy()
				}
				r.Run(2*lastBackoff + time.Second)
				isAsExpected := map[string]bool{
					"remedied": *result == nil && len(r.written) == 1,
					"lasting":  *result == errUnfinished && len(r.lost()) == 0,
					"unset":    *result != nil && *result != errUnfinished && len(r.lost()) == 1,
					"deposed":  *result == ErrNotMine && len(r.lost()) == 0,
				}
				if !isAsExpected[outcome] {
					t.Errorf("%v; written %q, lost %q", *result, r.written, r.lost())
				}
			})
		}
	}
}

func TestLetterAfterAnAbandonedBatchHasAnotherProducer(t *testing.T) {
	r := newRig(t)
	r.produce("a", "b")
	r.errs = []error{errLostResponse}
	first := r.write(0, 0)
	r.Until("the batch is sent", func() bool { return len(r.requests) > 0 })
	r.isMine = false
	second := r.write(1, 1, func(l *Letter) { l.IsMine = func() bool { return true } })
	if r.await(second) != nil || *first != ErrNotMine {
		t.Errorf("%v and %v", *first, *second)
	}
	r.expectWritten("0:k=a", "1:k=b")
}

func TestProgressRenewsTheTimeOfALongLetter(t *testing.T) {
	r := newRig(t)
	r.produce("a", "b", "c")
	r.maxBytes = 500                                                       // one dead letter
	slow := append(slices.Repeat([]error{kerr.NotEnoughReplicas}, 8), nil) // 21 s
	r.errs = slices.Repeat(slow, 3)
	r.Must(r.await(r.write(0, 2)))
	if r.expectWritten("0:k=a", "1:k=b", "2:k=c"); r.producers != 1 {
		t.Errorf("%d producer ids for three batches", r.producers)
	}
}

func (r *rig) reminders() (n int) {
	for _, e := range r.Events {
		if e.Kind == event.DeadLettersWaiting {
			n++
		}
	}
	return n
}

func TestOnlyLastingRejectionsFailALetter(t *testing.T) {
	outage := slices.Repeat([]error{kerr.NotEnoughReplicas}, 20)
	for rejections, want := range map[int]error{6: nil, 20: kerr.MessageTooLarge} {
		r := newRig(t)
		r.produce("a")
		r.errs = slices.Concat(outage, slices.Repeat([]error{kerr.MessageTooLarge}, rejections))
		result := r.write(0, 0)
		if r.Run(5 * time.Minute); *result != want {
			t.Errorf("after %d rejections: %v, want %v", rejections, *result, want)
		}
	}
}

func TestLetterWaitsForARecordThatMayStillArrive(t *testing.T) {
	for _, c := range []struct {
		err           error
		replicas      int
		copies, waits bool
	}{
		{replica.ErrNotLoaded, 1, true, true},
		{replica.ErrNotLoaded, 1, false, false},
		{storage.ErrCorrupt, 3, true, true},
		{storage.ErrCorrupt, 1, true, false},
		{nil, 3, true, false},
	} {
		if new(queue).waitsFor(&part{copies: c.copies, waited: time.Hour}, c.err, c.replicas) != c.waits {
			t.Errorf("%+v", c)
		}
	}
}

// awaitingRepair returns a rig whose letter has waited five minutes for its corrupt record.
func awaitingRepair(t *testing.T) (*rig, *error) {
	r := newRig(t)
	r.produce(strings.Repeat("v", 1000))
	r.Run(time.Minute) // the batch leaves the log's memory
	r.Disk.CorruptBit("t-0/00000000000000000000.log", 500, 1)
	result := r.write(0, 0)
	if r.Run(5 * time.Minute); *result != errUnfinished || r.reminders() == 0 {
		t.Fatalf("%v after %d log lines", *result, r.reminders())
	}
	return r, result
}

func TestLetterWaitsForARepairUntilItsGroupCopiesNoRecords(t *testing.T) {
	r, result := awaitingRepair(t)
	r.settings[CopyRecord] = "false"
	r.Must(r.await(result))
	r.expectWritten("0:=")
}

func TestDeposedLeaderWritesNoLetterForARecordThatItAwaited(t *testing.T) {
	r, result := awaitingRepair(t)
	r.isMine = false
	r.Elect(sourceID, 2)
	if err := r.await(result); err != ErrNotMine || len(r.written) > 0 {
		t.Errorf("%v, written %q", err, r.written)
	}
}
