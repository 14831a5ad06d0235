package sim

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

const (
	windowRun = `scenario directed
seed 1
settle 1m30s
cluster brokers=4 voters=1 combined=true racks=2 session=9s heartbeat=2s lag=1s fetch.wait=500ms link.delay=100µs disk.sync=1ms request.timeout=30s
topic name=t0 partitions=1 rf=3 min.isr=2 segment.bytes=1048576 replicas=1,2,3
rack name=r1 hosts=n1,p0
rack name=r2 hosts=n2,n3,n4
`
	withWindow = "property replica.fetch.pipelining.enable=true\n"
	apart      = "distance from=r1 to=r2 rtt=60ms\n"
	busyFor5s  = "for 5s\nproducer acks=1 interval=2ms records=1 size=20 version=9\n"
)

// replication is the fetches of a run from broker 1.
type replication struct {
	requests, mostInFlight, inFlightAtEnd int // of broker 2
	sent, appended                        int // bytes of records to broker 4
	shrinks                               int
}

func replicate(t *testing.T, text string) (r replication) {
	t.Helper()
	s, err := schedule.ParseSchedule(windowRun + text)
	if err != nil {
		t.Fatal(err)
	}
	onSent := func(from, to int32, message string, frame []byte) {
		switch {
		case message == "Fetch" && from == 2 && to == 1:
			r.requests++
			r.inFlightAtEnd++
			r.mostInFlight = max(r.mostInFlight, r.inFlightAtEnd)
		case message == "Fetch/response" && from == 1 && to == 2:
			r.inFlightAtEnd--
		case message == "Fetch/response" && from == 1 && to == 4:
			r.sent += recordBytesOf(t, frame)
		}
	}
	onEvent := func(node int32, e *event.Event) {
		if e.Kind == event.Appended && node == 4 && e.Partition.Topic == "t0" {
			r.appended += len(e.Batch)
		}
		if e.Kind == event.IsrProposed && len(e.Note) < len("1,2,3") {
			r.shrinks++
		}
	}
	if result := run.Run(s, run.RunOptions{Sent: onSent, Event: onEvent}); result.Verdict() != run.Passed {
		t.Fatal(result.Reason())
	}
	return r
}

func recordBytesOf(t *testing.T, frame []byte) (n int) {
	response, err := wire.DecodeResponse(frame)
	if err != nil {
		t.Fatal(err)
	}
	for _, topic := range response.(*wire.Response).Body.(*kmsg.FetchResponse).Topics {
		for _, p := range topic.Partitions {
			n += len(p.RecordBatches)
		}
	}
	return n
}

func TestOnlyADistantFollowerHasSeveralFetchesInFlight(t *testing.T) {
	for text, want := range map[string]int{
		withWindow + apart: 16,
		withWindow:         1,
		apart:              1,
		withWindow + apart + "property socket.request.pipelining.enable=false\n": 1,
	} {
		if r := replicate(t, text+busyFor5s); r.mostInFlight != want || r.shrinks > 0 {
			t.Errorf("%s%+v, want %d in flight and the whole ISR", text, r, want)
		}
	}
}

func TestIdleWindowCostsNoFurtherRequests(t *testing.T) {
	const idle = apart + "for 10m\nproducer acks=1 interval=1s records=1 size=20 version=9 keep=0-1\n"
	with, without := replicate(t, withWindow+idle), replicate(t, idle)
	if with.mostInFlight != 16 || with.requests > without.requests*115/100+16 {
		t.Errorf("%+v with a window, and %+v without", with, without)
	}
}

func TestNearFollowerGivesItsWindowBack(t *testing.T) {
	r := replicate(t, withWindow+`for 70s
producer acks=-1 interval=100ms records=1 size=300000 version=9 keep=0-5
`)
	if r.mostInFlight != 16 || r.inFlightAtEnd > 1 {
		t.Errorf("%+v", r)
	}
}

func TestThrottledFollowerFetchesNoRecordTwice(t *testing.T) {
	r := replicate(t, withWindow+apart+`for 20s
property replica.fetch.max.bytes=1000
property replica.fetch.response.max.bytes=4000
producer acks=1 interval=5ms records=1 size=100 version=9 keep=0-400
fault kind=throttled-reassign at=3s for=15s target=leader:t0/0 size=1048577 side=follower
`)
	if r.appended == 0 || r.sent > r.appended*11/10 {
		t.Errorf("%+v", r)
	}
}
