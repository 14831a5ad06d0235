package api

import (
	"bytes"
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/internal/freelist"
	"github.com/lockstep/lockstep/core/internal/yield"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kmsg"
)

type callState uint8

const (
	open     callState = iota // being worked on
	answered                  // chunks are ready, earlier answers may not be
	done
)

// call is one request on its way to its answer.
type call struct {
	server         *Server
	conn           *conn // nil for a request that came in an Envelope, or of this broker's own
	client         *client
	req            *wire.Request
	frame          *network.Frame
	bytes          int
	held           int           // see holdResponse
	pinned         int64         // see replyRecords
	polling        int64         // see pollFor
	notWaited      time.Duration // see pauseEmptyPoll
	came           scheduler.Instant
	work           work
	pace           *yield.Pace // nil unless the request is large
	listener       string
	controllerSide bool
	state          callState
	cameAtStart    bool // before the node had loaded its state
	hangUp         bool // close the connection instead of answering
	isNumbered     bool // see dropIfSuperseded
	isCopied       bool // see replyCopy
	denials        denials
	change         change
	errors         callErrors
	chunks         []network.Chunk
	one            [1]network.Chunk    // chunks, if there is one
	release        func()              // to be called when the chunks were sent
	onSent         func(error)         // sent, bound at its first use
	head           []byte              // memory for the answer to a fetch, used again
	sending        []network.Chunk     // likewise
	slab           slab                // memory for responses to Produce
	own            func(kmsg.Response) // of a request without a connection: where the answer goes
}

// newCall is a call for a request of a connection: for a fetch or a produce one that was used before. Others are rare, and
// some are referred to after their answer.
func (s *Server) newCall(req *wire.Request) *call {
	n := len(s.calls) - 1
	if n < 0 || !comesBack(req) {
		return &call{server: s, req: req}
	}
	k := s.calls[n]
	s.calls = s.calls[:n]
	k.req = req
	return k
}

func comesBack(req *wire.Request) bool {
	return req.Key == int16(kmsg.Produce) || req.Key == int16(kmsg.Fetch)
}

// maxKeptHead is the largest memory for the head of a fetch's answer that is used again.
const maxKeptHead = 64 << 10

// headPerPartition is about what a partition takes of it, with the room that append leaves.
const headPerPartition = 64

// sent ends a call whose answer held memory until now.
func (k *call) sent(error) {
	k.finish()
	k.comeBack()
}

// comeBack makes the call another request's: nothing refers to it any more, nor to the request.
func (k *call) comeBack() {
	k.req.Recycle()
	clear(k.sending)
	k.sending, k.head = k.sending[:0], k.head[:0]
	if cap(k.head) > maxKeptHead {
		k.head = nil
	}
	k.conn, k.client, k.req, k.frame = nil, nil, nil, nil
	k.chunks, k.one[0].Bytes, k.release = nil, nil, nil
	k.state, k.hangUp, k.denials = open, false, denials{} // bytes, listener and side are set with the next request
	k.server.calls = freelist.Put(k.server.calls, k, cap(k.head)/headPerPartition)
}

// isAbandoned reports that nobody is there to be answered.
func (k *call) isAbandoned() bool { return k.conn != nil && k.conn.closed }

func (k *call) audit(response any) {
	if audit := k.server.Env.AuditCall; audit != nil {
		audit(k.req, response, k.came)
	}
}

// usualAnswer is room for most answers without records, so that encoding one allocates once.
const usualAnswer = 128

// reply answers with a response, once.
func (k *call) reply(resp kmsg.Response) {
	k.markIfNumbered(resp)
	k.audit(resp)
	if k.needsReport() {
		k.reportChange(resp, func() { k.deliver(resp) })
		return
	}
	k.deliver(resp)
}

func (k *call) deliver(resp kmsg.Response) {
	if k.own != nil {
		invariant.Check(k.state == open, "a request of our own was answered twice")
		k.state = done
		k.own(resp)
		return
	}
	if k.req.Key == int16(kmsg.Produce) {
		k.one[0].Bytes = k.slab.encode(k.req, resp)
	} else {
		k.throttle(resp, k.recordWork(0))
		if k.pace != nil {
			k.replyLarge(countedResponse{resp, k})
			return
		}
		k.one[0].Bytes = wire.AppendResponse(make([]byte, 0, usualAnswer), k.req, resp)
	}
	k.replyEncoded()
}

// replyEncoded sends k.one. It closes the connection if the response could not be encoded.
func (k *call) replyEncoded() {
	if k.one[0].Bytes == nil {
		k.conn.complain("the response to " + wire.KeyName(k.req.Key) +
			" has a string of more than 32,767 bytes, which the protocol does not allow")
		k.disconnect()
		return
	}
	k.replyChunks(k.one[:], nil)
}

// slab is memory from which small responses are cut, so that about eight share one allocation.
type slab struct{ free []byte }

// slabSize is small because one unsent response keeps its whole slab alive.
const slabSize = 512

func (s *slab) encode(req *wire.Request, resp kmsg.Response) []byte {
	if cap(s.free) < usualAnswer {
		s.free = make([]byte, 0, slabSize)
	}
	b := wire.AppendResponse(s.free, req, resp)
	if len(b) <= cap(s.free) { // else append has moved it
		s.free = b[len(b):]
	}
	return b[:len(b):len(b)]
}

// replyChunks answers with an encoded response; release is called when it was sent.
func (k *call) replyChunks(chunks []network.Chunk, release func()) {
	k.chunks, k.release = chunks, release
	k.answer()
}

// replyNothing ends a request that gets no answer (acks=0).
func (k *call) replyNothing() { k.answer() }

// disconnect ends a request by closing its connection, when the answers before it were handed to the network. What that has not written yet is lost,
// as it may be with any connection: to wait for it would take a callback for each answer, for the sake of a produce with acks=0 that failed.
func (k *call) disconnect() {
	k.hangUp = true
	k.answer()
}

func (k *call) answer() {
	invariant.Check(k.state == open, "a request was answered twice")
	k.state = answered
	k.server.measure(k)
	if k.chunks != nil && !k.conn.closed && k.conn.waiting[0] == k {
		k.conn.doubtAfterLongPause()
	}
	k.letGoOfFrame()
	k.endPoll()
	if k.conn.large == k {
		k.server.Env.Loop.Defer(k.conn.endLarge)
	}
	if k.conn.closed {
		k.finish()
		return
	}
	k.classify() // this may be the response that ends the authentication
	if k.conn.waiting[0] != k {
		k.holdResponse()
	}
	if x := k.server.Env.Buggify; x.Fires(buggify.AnswerLate) {
		k.server.Env.Loop.AfterFunc(x.Delay(buggify.AnswerLate, 100*time.Millisecond), k.conn.flush)
		return
	}
	k.conn.flush()
}

// letGoOfFrame gives the request's bytes back before it is answered: it may wait for minutes. Of those bytes only the client id is looked at
// again, when the answer is counted.
func (k *call) letGoOfFrame() {
	if k.frame != nil {
		if k.state == open {
			k.req.ClientID = bytes.Clone(k.req.ClientID)
		}
		k.frame.Settle()
		k.frame.Release()
		k.frame = nil
		k.server.discharge(k)
	}
}

func (k *call) finish() {
	k.state = done
	if k.pinned > 0 {
		k.unpin()
	}
	if k.release != nil {
		k.release()
	}
}
