package serve

import (
	"slices"
	"sync"
	"time"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/internal/kafka/errorreply"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// partialFailure is a request that has failed for one topic, while the broker handles the others.
type partialFailure struct {
	header errorreply.Header
	topic  errorreply.Topic
	failed kmsg.Response
}

// request is a request that faults may change.
type request struct {
	errorreply.Header
	conn  *conn
	input *schedule.Input
	body  func() kmsg.Request // nil if the request is malformed
}

// roundTrip is the time of a response that no broker sends. Without it, a client that retries at
// once would stop the clock of testing/synctest, and the fault would never end.
const roundTrip = time.Millisecond

// respond replaces the response. The broker sees the request only if it is applied.
func (r *request) respond(response kmsg.Response, isApplied bool) {
	if r.input.Response, r.input.Applied = r.Frame(response), isApplied; !isApplied {
		r.input.By = roundTrip
	}
}

// intercept applies the active faults to a request before it takes effect. Of the faults that
// change a request, the oldest one that matches hits it.
func (s *Server) intercept(c *conn, in *schedule.Input) {
	if len(s.clientFaults.active) == 0 || !c.hasClient {
		return
	}
	s.applyInstanceFaults(c)
	header, _ := errorreply.ReadHeader(in.Frame)
	frame := in.Frame
	r := &request{header, c, in, sync.OnceValue(func() kmsg.Request {
		return errorreply.ReadRequest(frame)
	})}
	for _, f := range s.clientFaults.active {
		if !f.isFor(c.client) || !f.isOfInstance() && !s.hit(f, r) {
			continue
		}
		if f.Hits++; f.Hits == f.Count {
			f.ends = min(f.ends, max(s.live.Now(), f.lastDue))
		}
	}
}

// hit applies a fault of requests, and reports whether it has hit this one.
func (s *Server) hit(f *clientFault, r *request) bool {
	isOpen := s.conns[r.conn.id] != nil
	if f.api != r.API || f.Hits == f.Count || !isOpen || r.body() == nil ||
		f.Kind != CountRequests && r.input.Label != "" {
		return false
	}
	topic := s.topic(f.Topic)
	switch {
	case f.Kind == FailRequest:
		return s.fail(f, r, topic)
	case !topic.IsIn(r.body()), f.Kind == LoseResponse && !hasResponse(r.body()):
		return false
	case f.Kind == LoseResponse:
		r.input.Label, r.input.Lost = f.Label, true
	case f.Kind == DelayRequest:
		r.input.Label, r.input.By = f.Label, time.Duration(f.Delay)
		if f.lastDue = s.live.Now() + r.input.By; !slices.Contains(f.conns, r.conn) {
			f.conns = append(f.conns, r.conn)
		}
	}
	return true
}

// fail gives a request the fault's error, and reports whether it could.
func (s *Server) fail(f *clientFault, r *request, topic errorreply.Topic) bool {
	fetch, _ := r.body().(*kmsg.FetchRequest)
	if fetch != nil && fetch.SessionEpoch > 0 && !errorreply.IsOfFetchSession(f.code) {
		// An incremental fetch does not list its partitions. Evict its session, as a broker may at
		// any time: the client then sends a full fetch.
		evicted := errorreply.New(fetch, kerr.FetchSessionIDNotFound.Code)
		r.input.Label = f.Label
		r.respond(evicted, false)
		return false
	}
	if !topic.IsIn(r.body()) || f.isFair && !f.isFairFor(r.body()) {
		return false
	}
	failed, rest := topic.Fail(r.body(), f.code)
	if failed == nil {
		return false
	}
	r.input.Label = f.Label
	switch {
	case !hasResponse(r.body()): // a broker reports errors of acks=0 by closing the connection
		if f.Applied {
			s.input(*r.input)
		}
		s.disconnect(r.conn, f)
	case rest == nil:
		r.respond(failed, f.Applied)
	default:
		if !f.Applied || fetch != nil {
			r.input.Frame = wire.AppendRequest(nil, rest, r.CorrelationID, r.Client)
		}
		r.conn.partial = append(r.conn.partial, partialFailure{r.Header, topic, failed})
	}
	return true
}

// isFairFor reports whether a correct application can cope with the fault's error for a request.
func (f *clientFault) isFairFor(req kmsg.Request) bool {
	is := func(e *kerr.Error) bool { return f.code == e.Code }
	switch r := req.(type) {
	case *kmsg.FetchRequest:
		return !is(kerr.KafkaStorageError) || r.Version >= 6
	case *kmsg.ProduceRequest:
		needsReplicas := is(kerr.NotEnoughReplicas) || is(kerr.NotEnoughReplicasAfterAppend) ||
			is(kerr.RequestTimedOut)
		return (!needsReplicas || r.Acks == -1) &&
			(!is(kerr.KafkaStorageError) || r.Version >= 4) && (f.Applied || !hasFirstBatch(r))
	}
	return true
}

// hasFirstBatch reports whether an idempotent producer begins to write to a partition. If only
// that batch fails, a broker accepts the next one in flight, and the retry is out of order.
func hasFirstBatch(req *kmsg.ProduceRequest) bool {
	for _, topic := range req.Topics {
		for _, p := range topic.Partitions {
			var batch kmsg.RecordBatch
			err := batch.ReadFrom(p.Records)
			if err == nil && batch.ProducerID >= 0 && batch.FirstSequence == 0 {
				return true
			}
		}
	}
	return false
}

func hasResponse(req kmsg.Request) bool {
	produce, ok := req.(*kmsg.ProduceRequest)
	return !ok || produce.Acks != 0
}

// topic finds a topic's id, by which newer requests name it.
func (s *Server) topic(name string) errorreply.Topic {
	t := errorreply.Topic{Name: name}
	if img := s.live.Cluster().NewestImage(); img != nil && img.Topic(name) != nil {
		t.ID = img.Topic(name).ID
	}
	return t
}

// withFailedTopics completes the broker's response to a request that has failed for one topic.
func (c *conn) withFailedTopics(frame []byte) []byte {
	if len(c.partial) == 0 || !c.partial[0].header.IsAnsweredBy(frame) {
		return frame
	}
	p := c.partial[0]
	c.partial = c.partial[1:]
	resp := p.header.ReadResponse(frame)
	if resp == nil {
		return frame
	}
	p.topic.Merge(resp, p.failed)
	return p.header.Frame(resp)
}
