package client

import (
	"errors"
	"fmt"
	"time"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxAnswer bounds the answers that clients take, in bytes.
const maxAnswer = 64 << 20

// The pause before a broken connection is dialled again doubles between these.
const (
	minReconnect = 50 * time.Millisecond
	maxReconnect = time.Second
)

var (
	ErrTimedOut     = errors.New("sim: request timed out")
	errDisconnected = errors.New("sim: disconnected")
)

// asker gets the answer to a request, or why there is none: then the request may have taken effect
// all the same. resp and the bytes in it are valid during the call.
type asker interface {
	answered(resp kmsg.Response, err error)
}

// AskerFunc is a function as an asker.
type AskerFunc func(resp kmsg.Response, err error)

func (f AskerFunc) answered(resp kmsg.Response, err error) { f(resp, err) }

// call is a request under way.
type call struct {
	link     *Link
	conn     network.Conn // on which it was sent
	id       int32
	asker    asker
	deadline scheduler.Instant
	buf      []byte
	chunk    [1]network.Chunk
	mute     bool // there will be no answer (acks=0): it ends when it is sent
	sending  bool
	finished bool
	onSent   func(error)
}

// Link is a client's connection to one broker.
type Link struct {
	Client  *Client
	Broker  int32
	conn    network.Conn // nil unless connected
	dialled *dialled     // the connection or the attempt at one; nil if there is neither
	queue   []*call      // wait for the connection
	waiting []*call      // sent, in the order of their answers
	seq     uint32

	meter  meter // of a client with a quota
	logsIn bool  // it leads to the listener where clients log in

	adjust func(*network.Addr, *network.Protocol) // before each dial; may be nil

	failures int
	retryAt  scheduler.Instant
	timer    scheduler.Timer
	wakeAt   scheduler.Instant // 0: not armed
}

// dialled is the handler of one connection.
type dialled struct{ link *Link }

// Send asks a broker. version is the request's.
func (c *Client) Send(broker int32, req kmsg.Request, timeout time.Duration, a asker, mute bool) {
	c.SendOn(c.link(broker), req, timeout, a, mute)
}

// SendOn asks the broker that a connection leads to.
func (c *Client) SendOn(l *Link, req kmsg.Request, timeout time.Duration, a asker, mute bool) {
	k := c.newCall(l, a, mute)
	k.deadline = c.Loop.Now().Add(timeout)
	k.id = wire.CorrelationID(req.Key(), req.GetVersion(), l.seq)
	l.seq++
	k.buf = wire.AppendRequest(k.buf[:0], req, k.id, c.Name)
	l.wake(k.deadline)
	if l.conn != nil {
		l.transmit(k)
		return
	}
	l.queue = append(l.queue, k)
	l.dial()
}

func (c *Client) newCall(l *Link, a asker, mute bool) *call {
	var k *call
	if n := len(c.free); n > 0 {
		k = c.free[n-1]
		c.free = c.free[:n-1]
	} else {
		k = &call{}
		k.onSent = k.sent
	}
	k.link, k.asker, k.mute, k.finished = l, a, mute, false
	return k
}

func (l *Link) transmit(k *call) {
	if l.Client.quota > 0 {
		l.meter.underWay(l, len(k.buf))
	}
	if !k.mute {
		l.waiting = append(l.waiting, k)
	}
	k.sending, k.conn = true, l.conn
	k.chunk[0].Bytes = k.buf
	l.conn.Send(k.chunk[:], k.onSent)
}

// sent ends a call that gets no answer. If the connection ended, Closed is about to say so: whoever asks again must not use it.
func (k *call) sent(err error) {
	k.sending = false
	if l := k.link; err != nil && l.conn == k.conn {
		l.lost()
	}
	if k.mute && !k.finished {
		if err != nil {
			err = errDisconnected
		}
		k.finish(nil, err)
		return
	}
	k.recycle()
}

func (k *call) finish(resp kmsg.Response, err error) {
	a := k.asker
	k.asker, k.finished = nil, true
	k.recycle()
	a.answered(resp, err)
}

func (k *call) recycle() {
	if k.finished && !k.sending {
		k.finished = false
		k.link.Client.free = append(k.link.Client.free, k)
	}
}

// dial connects, or waits until it may.
func (l *Link) dial() {
	now := l.Client.Loop.Now()
	if l.dialled != nil {
		return
	}
	if now < l.retryAt {
		l.wake(l.retryAt)
		return
	}
	d := &dialled{l}
	l.dialled = d
	proto := network.Protocol{Decode: wire.DecodeResponse, MaxFrame: maxAnswer}
	if l.logsIn {
		l.Client.host.Dial(cluster.LoginAddr(l.Broker), proto, d, d.onDialled)
		return
	}
	if l.Client.all.schedule.Options.Cluster.Guests > 0 {
		proto.TLS = "PLAINTEXT" // so that the broker knows who it is
	}
	addr := cluster.BrokerAddr(l.Broker)
	if l.adjust != nil {
		l.adjust(&addr, &proto)
	}
	l.Client.host.Dial(addr, proto, d, d.onDialled)
}

func (d *dialled) onDialled(conn network.Conn, err error) {
	l := d.link
	if l.dialled != d {
		if conn != nil {
			conn.Close()
		}
		return
	}
	if err != nil {
		l.lost()
		return
	}
	l.conn = conn
	l.meter = meter{began: time.Duration(l.Client.all.world.Now()), ever: l.meter.ever}
	l.askVersions()
	queue := l.queue
	l.queue = nil
	for _, k := range queue {
		l.transmit(k)
	}
}

// askVersions is the first request of every connection.
func (l *Link) askVersions() {
	req := kmsg.NewPtrApiVersionsRequest()
	req.Version = 4
	req.ClientSoftwareName, req.ClientSoftwareVersion = "lockstep-sim", "1"
	l.Client.SendOn(l, req, l.Client.Timeout, AskerFunc(l.Client.onVersions), false)
}

// Receive implements network.Handler.
func (d *dialled) Receive(_ network.Conn, msg any, f *network.Frame) {
	defer f.Release()
	l, r := d.link, msg.(*wire.Response)
	if l.dialled != d {
		return
	}
	if len(l.waiting) == 0 || l.waiting[0].id != r.CorrelationID {
		panic(cluster.HarnessError(fmt.Sprintf("%s received a response from n%d that does not "+
			"match its request: %s", l.Client.Name, l.Broker, wire.KeyName(r.Key))))
	}
	k := l.waiting[0]
	n := copy(l.waiting, l.waiting[1:])
	l.waiting[n] = nil
	l.waiting = l.waiting[:n]
	l.failures = 0
	l.Client.all.responses.count(r.Key, r.Version)
	if resp, ok := r.Body.(*kmsg.ProduceResponse); ok {
		l.onProduced(len(k.buf), resp)
	}
	k.finish(r.Body, nil)
	r.Recycle()
}

// Closed implements network.Handler.
func (d *dialled) Closed(network.Conn, error) {
	if d.link.dialled == d {
		d.link.lost()
	}
}

// lost gives the connection up and fails all that hung on it.
func (l *Link) lost() {
	waiting, queue := l.drop()
	l.Client.refresh() // the leaders may have moved
	for _, k := range waiting {
		k.finish(nil, errDisconnected)
	}
	for _, k := range queue {
		k.finish(nil, errDisconnected)
	}
}

// cut closes the connection as if this end had died. Whoever waits is told so.
func (l *Link) cut() {
	conn := l.conn
	l.lost()
	if conn != nil {
		conn.Close()
	}
}

func (l *Link) drop() (waiting, queue []*call) {
	waiting, queue = l.waiting, l.queue
	hasTried := l.dialled != nil || l.conn != nil
	l.waiting, l.queue, l.conn, l.dialled = nil, nil, nil, nil
	if hasTried { // requests that end within the pause do not make it longer
		l.retryAt = l.Client.Loop.Now().Add(min(minReconnect<<min(l.failures, 5), maxReconnect))
		l.failures++
	}
	return waiting, queue
}

// wake arms the timer for at, unless it fires before.
func (l *Link) wake(at scheduler.Instant) {
	if l.wakeAt != 0 && l.wakeAt <= at {
		return
	}
	l.wakeAt = at
	d := at.Sub(l.Client.Loop.Now())
	if l.timer == nil {
		l.timer = l.Client.Loop.AfterFunc(d, l.onTimer)
		return
	}
	l.timer.Reset(d)
}

func (l *Link) onTimer() {
	l.wakeAt = 0
	now := l.Client.Loop.Now()
	if overdue(l.waiting, now) || overdue(l.queue, now) {
		l.expire(now)
		return
	}
	if len(l.queue) > 0 {
		l.dial()
	}
	for _, k := range l.waiting {
		l.wake(k.deadline)
	}
	for _, k := range l.queue {
		l.wake(k.deadline)
	}
}

func overdue(calls []*call, now scheduler.Instant) bool {
	for _, k := range calls {
		if k.deadline <= now {
			return true
		}
	}
	return false
}

// expire ends the connection because an answer is late: all behind it would be late too.
func (l *Link) expire(now scheduler.Instant) {
	conn := l.conn
	waiting, queue := l.drop()
	if conn != nil {
		conn.Close()
	}
	for _, k := range append(waiting, queue...) {
		if k.deadline <= now {
			k.finish(nil, ErrTimedOut)
		} else {
			k.finish(nil, errDisconnected)
		}
	}
}

// HangUp gives up the connection to a broker: its other end may be an incarnation that is gone, and then the next
// request would only find that out.
func (c *Client) HangUp(broker int32) {
	c.link(broker).hangUp()
}

// persistent marks a request that must be sent again after a hang-up, such as the one that removes
// a throttle. Others are forgotten: two calls of AskOnce would keep interrupting each other.
type persistent struct{ AskerFunc }

func (l *Link) hangUp() {
	if conn := l.conn; conn != nil {
		conn.Close()
	}
	waiting, queue := l.drop()
	l.failures, l.retryAt = 0, 0
	for _, k := range append(waiting, queue...) {
		if _, ok := k.asker.(persistent); ok {
			k.finish(nil, errDisconnected)
		}
	}
}
