package share

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/dlq"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/testbroker"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/sharestate"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	lockTime = 10 * time.Second
	// moment is enough for the disk and the coordinator, and too short for any timeout.
	moment = 20 * time.Millisecond
)

var (
	topicID    = [16]byte{1}
	key0       = sharestate.Key{Group: "g", Topic: topicID}
	key1       = sharestate.Key{Group: "g", Topic: topicID, Partition: 1}
	partition0 = event.Partition{Topic: "t"}
)

type groupSettings map[string]string

func (s groupSettings) Text(key string) string { return s[key] }

func (s groupSettings) Long(key string) int64 {
	n, _ := strconv.ParseInt(s[key], 10, 64)
	return n
}

// rig is a Manager on the leader of a topic with two partitions. It plays the share coordinator,
// the leader of the dead-letter topic, and the members of group g.
type rig struct {
	*testbroker.Broker
	m        *Manager
	settings groupSettings
	epochs   map[string]int32 // of each member's next request

	states            map[sharestate.Key]*sharestate.State
	writes            int
	readErr, writeErr error
	delay             time.Duration // of the coordinator

	letters     []string // offset, deliveries and reason
	letterDelay time.Duration
}

func newRig(t testbroker.T, settings ...string) *rig {
	r := &rig{
		Broker: testbroker.New(t), epochs: map[string]int32{},
		states: map[sharestate.Key]*sharestate.State{},
		settings: groupSettings{
			"share.record.lock.duration.ms": "10000", "share.delivery.count.limit": "2",
			"share.partition.max.record.locks": "100", "share.auto.offset.reset": "earliest",
			"share.renew.acknowledge.enable": "true",
		},
	}
	for _, s := range settings {
		key, value, _ := strings.Cut(s, "=")
		r.settings[key] = value
	}
	cfg := replica.DefaultConfig(1)
	cfg.Coordination = true
	cfg.TransactionVerification = func() bool { return false }
	r.Open(cfg)
	image := func() *metadata.Image { return r.Image }
	r.m = New(r.Env, Config{
		MaxSessions: 3, Settings: func(string) Values { return r.settings },
		HasDeadLetters: func() bool { return true },
		ParseSpan:      func(s string) (time.Duration, bool) { return time.Minute, s == "PT1M" },
	}, image, r.Replicas, r, dlq.NewWriter(r.Env, dlq.Needs{
		Image: image, Replicas: r.Replicas, Send: r.takeLetters,
		GroupConfig:   func(_, key string) string { return r.settings[key] },
		TopicConfig:   func(_, _ string) string { return "true" },
		BrokerConfig:  func(string) string { return "" },
		MaxBytes:      func(string) int { return 1 << 20 },
		NewProducerID: func(done func(int64, error)) { done(1, nil) },
	}))
	r.CreateTopic("t", topicID, 2)
	return r
}

func (r *rig) state(k sharestate.Key) *sharestate.State {
	r.states[k] = cmp.Or(r.states[k], &sharestate.State{Start: -1})
	return r.states[k]
}

// Read implements Persister.
func (r *rig) Read(k sharestate.Key, _ int32, done func(*sharestate.State, error)) {
	r.Loop.After(r.delay, func() { done(new(*r.state(k)), r.readErr) })
}

// Write implements Persister.
func (r *rig) Write(k sharestate.Key, w *sharestate.Write, done func(error)) {
	r.writes++
	r.Loop.After(r.delay, func() {
		if s := r.state(k); r.writeErr == nil {
			s.Start, s.Complete = w.Start, w.Complete
			s.Batches = sharestate.Merge(s.Batches, w.Batches, w.Start)
		}
		done(r.writeErr)
	})
}

func (r *rig) takeLetters(_ int32, req kmsg.Request, done func(kmsg.Response, error)) {
	batch := record.Batch(req.(*kmsg.ProduceRequest).Topics[0].Partitions[0].Records)
	r.Must(batch.Each(nil, func(x record.Record) error {
		h, reason := x.Headers, "exhausted"
		if strings.Contains(string(h[5].Value), "rejected") {
			reason = "rejected"
		}
		r.letters = append(r.letters, fmt.Sprintf("%s#%s %s", h[2].Value, h[4].Value, reason))
		return nil
	}))
	topics := []kmsg.ProduceResponseTopic{{Partitions: make([]kmsg.ProduceResponseTopicPartition, 1)}}
	r.Loop.After(r.letterDelay, func() { done(&kmsg.ProduceResponse{Topics: topics}, nil) })
}

func (r *rig) batch(o record.BatchOptions, records int) record.Batch {
	b := record.NewBuilder(nil, o)
	for range records {
		b.Append(r.Loop.UnixMilli(), nil, []byte("value"))
	}
	return b.Build()
}

// produce appends batches of these sizes to a partition.
func (r *rig) produce(k sharestate.Key, sizes ...int) {
	for _, n := range sizes {
		p := event.Partition{Topic: "t", Index: k.Partition}
		r.ProduceBatch(p, r.batch(record.BatchOptions{ProducerID: record.NoProducerID}, n))
	}
}

// reply is the response to a request.
type reply struct {
	isDone  bool
	err     error
	answers []Answer
}

// String lists the acquired ranges as first-last#deliveries, and the errors.
func (r *reply) String() string {
	if !r.isDone {
		return "waits"
	}
	var all []string
	for _, a := range r.answers {
		for _, b := range a.Acquired {
			prefix := map[int32]string{1: "p1:"}[a.Key.Partition]
			all = append(all, fmt.Sprintf("%s%d-%d#%d", prefix, b.First, b.Last, b.Count))
		}
		if err := cmp.Or(a.AckErr, a.Err); err != nil {
			all = append(all, nameOf(err))
		}
	}
	if r.err != nil {
		all = append(all, nameOf(r.err))
	}
	return strings.Join(all, " ")
}

func nameOf(err error) string {
	name, _, _ := strings.Cut(err.Error(), ":")
	return name
}

func (r *rig) expect(what string, got *reply, want string) {
	r.Helper()
	if got.String() != want {
		r.Fatalf("%s: %q, want %q", what, got, want)
	}
}

// send begins a fetch of partition 0 that does not wait, unless the changes say otherwise.
func (r *rig) send(member string, changes ...func(*Request)) *reply {
	req := &Request{
		Group: "g", Member: member, Conn: member, Epoch: r.epochs[member], MaxBytes: 1 << 20,
		MaxRecords: 100, Parts: []Part{{Key: key0}}, MayRead: func(string) bool { return true },
	}
	for _, change := range changes {
		change(req)
	}
	r.epochs[member] = req.Epoch + 1
	got := &reply{}
	r.m.Serve(req, func(answers []Answer, err error) {
		if got.isDone {
			r.Fatalf("a request of %s has two responses", member)
		}
		*got = reply{true, err, answers}
	})
	return got
}

func (r *rig) ask(member string, changes ...func(*Request)) *reply {
	defer r.Run(moment)
	return r.send(member, changes...)
}

// fetch waits just long enough for a partition to load.
func (r *rig) fetch(member string, changes ...func(*Request)) *reply {
	return r.ask(member, append([]func(*Request){waits(moment / 2)}, changes...)...)
}

func (r *rig) ack(member string, first, last int64, types ...int8) *reply {
	return r.ask(member, acks(first, last, types...), func(q *Request) { q.OnlyAcks = true })
}

func waits(d time.Duration) func(*Request) { return func(q *Request) { q.MaxWait = d } }
func atMost(records int) func(*Request)    { return func(q *Request) { q.MaxRecords = records } }
func inEpoch(epoch int32) func(*Request)   { return func(q *Request) { q.Epoch = epoch } }

func acks(first, last int64, types ...int8) func(*Request) {
	return func(q *Request) {
		q.Parts[0].Acks, q.Renews = []Ack{{first, last, types}}, types[0] == ackRenew
	}
}

func names(keys ...sharestate.Key) func(*Request) {
	return func(q *Request) {
		q.Parts = nil
		for _, k := range keys {
			q.Parts = append(q.Parts, Part{Key: k})
		}
	}
}

func (r *rig) deleteRecords(upTo int64) {
	r.Replicas.DeleteRecords(partition0, upTo, time.Second, func(d replica.DeleteRecordsResult) {
		r.Must(d.Err)
	})
}
