package serve

import (
	"slices"
	"sync"
	"time"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/internal/kafka/errorreply"
	"github.com/lockstep/lockstep/internal/kafka/transient"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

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
		if o, ok := s.observer.(HitObserver); ok {
			o.OnHit(f.Label)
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
	isHit := s.change(f, r)
	if isHit && f.Kind != CountRequests {
		r.input.Label = f.Label
	}
	return isHit
}

// change does to a request what the fault's kind does, and reports whether it could.
func (s *Server) change(f *clientFault, r *request) bool {
	topic := s.topic(f.Topic)
	switch {
	case f.Kind == FailRequest:
		return s.fail(f, r, topic)
	case f.isOfMetadata():
		return s.hide(f, r)
	case !topic.IsIn(r.body()):
		return false
	case f.Kind == EvictMember:
		return s.evict(f, r)
	case f.Kind == ThrottleRequest:
		return r.throttle(time.Duration(f.Delay))
	case f.Kind == LoseResponse:
		r.input.Lost = errorreply.HasResponse(r.body())
		return r.input.Lost
	case f.Kind == LoseRequest:
		s.disconnect(r.conn, f)
	case f.Kind == DelayRequest:
		r.input.By = time.Duration(f.Delay)
		if f.lastDue = s.live.Now() + r.input.By; !slices.Contains(f.conns, r.conn) {
			f.conns = append(f.conns, r.conn)
		}
	}
	return true
}

// throttle has the response carry a throttle time, and reports whether it has a field for that.
func (r *request) throttle(d time.Duration) bool {
	if !errorreply.HasThrottle(r.body()) {
		return false
	}
	r.rewrite(func(resp kmsg.Response) {
		resp.(kmsg.SetThrottleResponse).SetThrottle(int32(d.Milliseconds()))
	})
	return true
}

// fail gives a request the fault's error, and reports whether it could.
func (s *Server) fail(f *clientFault, r *request, topic errorreply.Topic) bool {
	if f.isFair && !transient.Fits(r.body(), f.Error, f.Applied) {
		return false
	}
	fetch, _ := r.body().(*kmsg.FetchRequest)
	if fetch != nil && fetch.SessionEpoch > 0 && !errorreply.IsOfFetchSession(f.code) {
		// An incremental fetch does not list its partitions. Evict its session, as a broker may at
		// any time: the client then sends a full fetch.
		evicted := errorreply.New(fetch, kerr.FetchSessionIDNotFound.Code)
		r.input.Label = f.Label
		r.respond(evicted, false)
		return false
	}
	if !topic.IsIn(r.body()) {
		return false
	}
	failed, rest := topic.Fail(r.body(), f.code)
	if failed == nil {
		return false
	}
	r.input.Label = f.Label
	switch {
	case !errorreply.HasResponse(r.body()): // with acks=0 an error closes the connection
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
		r.rewrite(func(resp kmsg.Response) { topic.Merge(resp, failed) })
	}
	return true
}

// topic finds a topic's id, by which newer requests name it.
func (s *Server) topic(name string) errorreply.Topic {
	t := errorreply.Topic{Name: name}
	if img := s.live.Cluster().NewestImage(); img != nil && img.Topic(name) != nil {
		t.ID = img.Topic(name).ID
	}
	return t
}
