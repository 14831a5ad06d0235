package client

import (
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/network/simnet"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// LiveNode is the node of the live clients' host in the virtual world.
const LiveNode = HostNode - 1

// Listener hears what happens on the connections of live clients, in the simulation's loop. In a
// replay nobody does.
type Listener interface {
	// Answered gets a frame without its size. It is valid during the call.
	Answered(conn int, frame []byte)
	// Closed is the last call for a connection: the broker closed it, or it never came about.
	Closed(conn int, err error)
}

// Live is the host of clients outside of the simulation. It sends what they send, and hands on what
// they are answered.
type Live struct {
	loop     *virtual.Node
	host     *simnet.Host
	listener Listener // may be nil
	conns    map[int]*liveConn
	Ledger   Ledger
}

func newLive(a *Clients) *Live {
	l := &Live{loop: a.world.Node(LiveNode), conns: map[int]*liveConn{}}
	l.host = a.cluster.Net.Host(schedule.Clients, l.loop)
	l.Ledger.cluster, l.Ledger.watching = a.cluster, a.Watching
	return l
}

// Listen has somebody hear what happens on all connections.
func (l *Live) Listen(to Listener) { l.listener = to }

// UnixMilli is what the wall clock of live clients would say, were it the simulation's.
func (l *Live) UnixMilli() int64 { return l.loop.PeekUnixMilli() }

// liveConn is a live client's connection to a broker.
type liveConn struct {
	live   *Live
	id     int
	broker int32
	conn   network.Conn // nil until it is there
	queue  []*asked     // requests that wait for it
	asked  []*asked     // requests without an answer, in their order
	seq    uint32
	hold   liveHold
}

// asked is a request under way.
type asked struct {
	frame       []byte
	since       scheduler.Instant // in the future while it is delayed
	id, clients int32             // correlation ids: the one that was sent, and the client's own
	produced    *wire.Produce
	fault       requestFault
}

// How long a live client may take an answer to be due: most as long as a client waits for it at all.
// A request that waits for records, or for other members, has no claim to one.
const (
	patience = 30 * time.Second
	ofPolls  = 20 * time.Millisecond
)

// until is when nobody need wait for the answer any more.
func (a *asked) until() scheduler.Instant {
	switch kmsg.Key(binary.BigEndian.Uint16(a.frame)) {
	case kmsg.Fetch, kmsg.JoinGroup, kmsg.SyncGroup:
		return a.since.Add(ofPolls)
	}
	return a.since.Add(patience)
}

// AwaitedUntil is how far the simulation should go on for the sake of requests that are not answered
// yet; 0 if there are none.
func (l *Live) AwaitedUntil() (latest scheduler.Instant) {
	for _, c := range l.conns { // order: a maximum
		if c.hold.isOn {
			continue
		}
		for _, all := range [][]*asked{c.queue[:c.due()], c.asked} {
			for _, a := range all {
				latest = max(latest, a.until())
			}
		}
	}
	return latest
}

// Take has an input of a live client take effect. What is about a connection that is closed does
// nothing: the client did not know yet.
func (l *Live) Take(in *schedule.Input) {
	if in.Kind == schedule.Connect {
		c := &liveConn{live: l, id: in.Conn, broker: int32(in.Broker)}
		l.conns[in.Conn] = c
		l.loop.After(0, c.dial)
		return
	}
	c := l.conns[in.Conn]
	switch {
	case c == nil:
	case in.Kind == schedule.HangUp:
		l.loop.After(0, c.hangUp)
	case in.Kind == schedule.Hold:
		l.loop.After(0, func() { c.hold.isOn, c.hold.isLate = true, in.Late })
	case in.Kind == schedule.Release:
		l.loop.After(0, c.release)
	default:
		c.queue = append(c.queue, &asked{
			frame: in.Frame, since: l.loop.Now().Add(in.By),
			fault: requestFault{in.Response, in.Applied, in.Lost},
		})
		l.loop.After(in.By, c.sendQueue)
	}
}

func (c *liveConn) dial() {
	p := network.Protocol{Decode: func(b []byte) (any, error) { return b, nil }, MaxFrame: maxAnswer}
	c.live.host.Dial(cluster.LiveAddr(c.broker), p, c, c.onDialled)
}

func (c *liveConn) onDialled(conn network.Conn, err error) {
	switch {
	case err != nil:
		c.Closed(nil, err)
	case c.live.conns[c.id] != c: // the client has hung up
		conn.Close()
	default:
		c.conn = conn
		c.sendQueue()
	}
}

// sendQueue sends what waits, if the connection is there.
func (c *liveConn) sendQueue() {
	if c.conn == nil || c.hold.isOn || c.live.conns[c.id] != c {
		return
	}
	due := c.queue[:c.due()]
	c.queue = c.queue[len(due):]
	for _, a := range due {
		c.send(a)
	}
	c.answerFailed()
	if c.hold.isHungUp {
		c.hangUp()
	}
}

// send sends a request under an id that names its API, as all requests in a simulation have: so
// traces can read its answer.
func (c *liveConn) send(a *asked) {
	if a.fault.isAnsweredHere() {
		c.asked = append(c.asked, a)
		return
	}
	a.frame = slices.Clone(a.frame)
	key, version := int16(binary.BigEndian.Uint16(a.frame)), int16(binary.BigEndian.Uint16(a.frame[2:]))
	a.clients = int32(binary.BigEndian.Uint32(a.frame[4:]))
	if a.id = a.clients; fitsID(key, version) {
		a.id = wire.CorrelationID(key, version, c.seq)
		binary.BigEndian.PutUint32(a.frame[4:], uint32(a.id))
	}
	c.seq++
	a.produced = readProduce(a.frame)
	if a.produced == nil || a.produced.Acks != 0 { // else there is no answer
		c.asked = append(c.asked, a)
	}
	c.conn.Send([]network.Chunk{{Bytes: a.frame}}, nil)
}

// fitsID reports whether a correlation id has room for what a client asks.
func fitsID(key, version int16) bool {
	_, ok := wire.Lookup(key)
	k, v, _ := wire.SplitCorrelationID(wire.CorrelationID(key, version, 0))
	return ok && k == key && v == version
}

func (c *liveConn) hangUp() {
	if c.live.conns[c.id] != c {
		return
	}
	if c.hasLateRequests() {
		c.hold.isHungUp = true
		return
	}
	delete(c.live.conns, c.id)
	if c.conn != nil {
		c.conn.Close()
	}
}

// Receive implements network.Handler.
func (c *liveConn) Receive(_ network.Conn, msg any, f *network.Frame) {
	defer f.Release()
	frame := msg.([]byte)
	switch {
	case len(frame) < 4:
	case c.hold.isOn:
		c.hold.responses = append(c.hold.responses, slices.Clone(frame))
	default:
		c.deliver(frame)
	}
}

// deliver gives the client a broker's response, with the id that the client sent. Responses come
// in the order of their requests; some requests have none.
func (c *liveConn) deliver(frame []byte) {
	if !c.isListening() {
		return
	}
	id := int32(binary.BigEndian.Uint32(frame))
	at := slices.IndexFunc(c.asked, func(a *asked) bool { return a.id == id })
	if at < 0 {
		c.answer(nil, frame)
		return
	}
	a := c.asked[at]
	c.asked = slices.Delete(c.asked, 0, at+1)
	switch {
	case a.fault.isLost:
		c.Closed(nil, ErrResponseLost)
		c.conn.Close()
	case a.fault.response != nil:
		c.answer(a, a.fault.response)
	default:
		c.live.Ledger.answered(c.broker, a.produced, frame)
		binary.BigEndian.PutUint32(frame, uint32(a.clients))
		c.answer(a, frame)
	}
	c.answerFailed()
}

// answer is the one place where a client gets a response. Its request is nil if it is unknown.
func (c *liveConn) answer(_ *asked, frame []byte) {
	if c.live.listener != nil {
		c.live.listener.Answered(c.id, frame)
	}
}

// Closed implements network.Handler.
func (c *liveConn) Closed(_ network.Conn, err error) {
	if c.live.conns[c.id] != c {
		return
	}
	if c.hold.isOn {
		c.hold.isClosed, c.hold.closedBy = true, err
		return
	}
	delete(c.live.conns, c.id)
	if c.live.listener != nil && !errors.Is(err, network.ErrClosed) {
		c.live.listener.Closed(c.id, err)
	}
}
