package timeline

import (
	"encoding/binary"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/internal/kafka/errorreply"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/serve"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/trace"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// builder collects what happens in a replay. Most lines depend on what happens later, so the
// describe methods add them after the replay.
type builder struct {
	run.Nobody
	schedule *schedule.Schedule
	live     *run.Live // nil until the cluster has formed
	began    scheduler.Instant
	conns    map[int]*conn
	entries  []entry
	// clientFaults has the descriptions of the faults of clients and requests, by label.
	clientFaults map[string]string

	logs     logs
	produces produces
	fetches  fetches
	commits  commits
	groups   groups
	txns     txns
	streaks  streaks
}

// conn is a client's connection.
type conn struct {
	broker  int32
	pending []*call
}

// call is a request and its outcome.
type call struct {
	*wire.Request
	client   string
	conn     *conn
	sent     scheduler.Instant
	ended    scheduler.Instant // 0 while the client waits
	response kmsg.Response     // nil if there was none; set only while done runs
	// isFaked: a fault answers in the broker's place, so the broker never sees the request.
	isFaked bool
	// losesResponse: a fault closes the connection in place of the broker's response.
	losesResponse bool
	hasResponse   bool   // even if a fault has dropped or replaced it
	done          func() // called when it ends, or the recording does; may be nil
}

// Of replays a recording of real clients. If the replay stops early, because of a violation or
// because interrupted (which may be nil) reports true, the timeline ends there.
func Of(s *schedule.Schedule, interrupted func() bool) (Timeline, error) {
	if !s.Options.Live.On() {
		return nil, errors.New("the schedule is not a recording of real clients")
	}
	b := &builder{
		schedule: s, conns: map[int]*conn{}, logs: newLogs(), produces: newProduces(),
		fetches: newFetches(), groups: newGroups(), txns: newTxns(), streaks: newStreaks(),
		clientFaults: map[string]string{},
	}
	live, err := run.NewLive(s, run.LiveOptions{Listener: b, RunOptions: run.RunOptions{
		Unchecked: true, Watch: b, Event: b.onEvent, Trace: trace.TracerFunc(b.onTrace),
		Interrupted: interrupted,
	}})
	if err != nil {
		return nil, err
	}
	defer live.Close()
	b.live = live
	b.play()
	for _, id := range slices.Sorted(maps.Keys(b.conns)) {
		for _, c := range b.conns[id].pending {
			c.finish()
		}
	}
	b.logs.settle()
	b.describeGroups()
	b.describeProduces()
	b.describeStalls()
	b.describeStreaks()
	b.describeTransactions()
	b.describeFetches()
	b.describeRewrites()
	b.describeCommits()
	return fold(b.entries), nil
}

// play shows each input to the builder just before it takes effect.
func (b *builder) play() {
	for i := range b.schedule.Inputs {
		in := &b.schedule.Inputs[i]
		if in.At > b.schedule.Options.For || !b.advance(in.At-1) {
			break
		}
		b.onInput(in)
	}
	b.advance(b.schedule.Options.For)
}

// advance uses short steps, so that an interrupt takes effect soon.
func (b *builder) advance(to time.Duration) bool {
	for b.live.Now() < to {
		if b.live.Advance(min(b.live.Now()+time.Second, to)) != nil {
			return false
		}
	}
	return true
}

// Began implements run.Watcher.
func (b *builder) Began(t scheduler.Instant) { b.began = t }

func (b *builder) now() scheduler.Instant {
	if b.live == nil {
		return 0
	}
	return b.began.Add(b.live.Now())
}

func (b *builder) onInput(in *schedule.Input) {
	at := b.began.Add(in.At)
	switch in.Kind {
	case schedule.Connect:
		b.conns[in.Conn] = &conn{broker: int32(in.Broker)}
	case schedule.HangUp:
		b.close(in.Conn, at)
	case schedule.Request:
		b.onRequest(in, at)
	default:
		b.onFaultInput(in, at)
	}
}

func (b *builder) onRequest(in *schedule.Input, at scheduler.Instant) {
	msg, err := wire.DecodeRequest(in.Frame)
	if err != nil {
		return
	}
	req := msg.(*wire.Request)
	if in.Label != "" && string(req.ClientID) == serve.Evictor {
		return // a fault has sent it, and the member's own request gets the line
	}
	c := &call{Request: req, client: string(req.ClientID), conn: b.conns[in.Conn], sent: at}
	c.isFaked, c.losesResponse = in.Response != nil && !in.Applied, in.Lost
	b.streaks.lastRequest[c.client] = at
	b.onHit(in, c)
	isClosed := c.conn == nil // and the client did not know yet
	if isClosed {
		c.conn, c.ended = &conn{broker: -1}, at
	}
	switch body := req.Body.(type) {
	case nil:
		if req.Produce != nil {
			b.onProduce(c)
		}
	case *kmsg.FetchRequest:
		c.done = func() { b.onFetched(c, body) }
	case *kmsg.ShareFetchRequest:
		c.done = func() { b.onShareFetched(c) }
	case *kmsg.OffsetCommitRequest:
		b.onOffsetCommit(c, body)
	case *kmsg.TxnOffsetCommitRequest:
		b.onTxnOffsetCommit(c, body)
	default:
		b.onGroupRequest(c)
		b.onTxnRequest(c)
	}
	if isClosed {
		c.finish()
	} else if req.Produce == nil || req.Produce.Acks != 0 {
		c.conn.pending = append(c.conn.pending, c)
	}
}

// Answered implements client.Listener.
func (b *builder) Answered(id int, frame []byte) {
	conn := b.conns[id]
	if conn == nil {
		return
	}
	correlationID := int32(binary.BigEndian.Uint32(frame))
	i := slices.IndexFunc(conn.pending, func(c *call) bool { return c.CorrelationID == correlationID })
	if i < 0 {
		return
	}
	c := conn.pending[i]
	conn.pending, c.ended = slices.Delete(conn.pending, i, i+1), b.now()
	c.hasResponse = true
	frame = slices.Clone(frame) // the decoder takes the API from the correlation id
	binary.BigEndian.PutUint32(frame, uint32(wire.CorrelationID(c.Key, c.Version, 0)))
	if msg, err := wire.DecodeResponse(frame); err == nil {
		c.response = msg.(*wire.Response).Body
		b.onCodes(c)
	}
	c.finish()
}

// Closed implements client.Listener.
func (b *builder) Closed(id int, err error) {
	if conn := b.conns[id]; conn != nil && errors.Is(err, client.ErrResponseLost) {
		i := slices.IndexFunc(conn.pending, func(c *call) bool { return c.losesResponse })
		if i >= 0 {
			conn.pending[i].hasResponse = true
		}
	}
	b.close(id, b.now())
}

func (b *builder) close(id int, at scheduler.Instant) {
	if conn := b.conns[id]; conn != nil {
		for _, c := range conn.pending {
			c.ended = at
			c.finish()
		}
		delete(b.conns, id)
	}
}

func (c *call) finish() {
	if c.done != nil {
		c.done()
	}
	c.response, c.done = nil, nil
}

// isCutOff reports whether the recording ended before a response was due.
func (b *builder) isCutOff(c *call) bool { return c.ended == 0 && b.now().Sub(c.sent) < time.Second }

// noResponse stands where the name of an error would.
const noResponse = "no response"

// errorName is empty for no error.
func errorName(code int16) string {
	if code == 0 {
		return ""
	}
	return errorreply.ErrorName(code)
}

func (b *builder) onEvent(node int32, e *event.Event) {
	switch added := b.logs.onEvent(node, e, b.now()); {
	case added != nil:
		b.produces.onAppended(node, added)
		b.commits.onAppended(node, added)
	case e.Kind == event.TransactionAborted:
		b.txns.onAborted(node, e, b.now())
	case e.GroupType != 0:
		b.onGroupEvent(node, e)
	case e.Kind == event.BecameLeader || e.Kind == event.UncleanElection:
		b.onElection(node, e)
	}
}
