package rebuild

import (
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// door is how a client outside of the simulation speaks to the brokers, as those of lockstep serve
// do: a recording has all that it sent.
type door struct {
	live   *run.Live
	conns  map[int32]int // by broker
	asked  map[int][]question
	opened int
	seq    uint32
}

// question is a request under way. answered gets nil if the connection is gone.
type question struct {
	id       int32
	answered func(kmsg.Response)
}

func newDoor() *door { return &door{conns: map[int32]int{}, asked: map[int][]question{}} }

// ask sends a request to a broker.
func (d *door) ask(broker int32, req kmsg.Request, answered func(kmsg.Response)) error {
	conn, ok := d.conns[broker]
	if !ok {
		conn = d.opened
		d.opened++
		d.conns[broker] = conn
		connect := schedule.Input{Kind: schedule.Connect, Conn: conn, Broker: int(broker)}
		if err := d.live.Take(connect); err != nil {
			return err
		}
	}
	d.seq++
	id := wire.CorrelationID(req.Key(), req.GetVersion(), d.seq)
	d.asked[conn] = append(d.asked[conn], question{id, answered})
	frame := wire.AppendRequest(nil, req, id, "lockstep-rebuild")
	return d.live.Take(schedule.Input{Kind: schedule.Request, Conn: conn, Frame: frame})
}

// Answered implements client.Listener.
func (d *door) Answered(conn int, frame []byte) {
	id := int32(binary.BigEndian.Uint32(frame))
	at := slices.IndexFunc(d.asked[conn], func(q question) bool { return q.id == id })
	if at < 0 {
		return
	}
	q := d.asked[conn][at]
	d.asked[conn] = slices.Delete(d.asked[conn], at, at+1)
	msg, err := wire.DecodeResponse(frame)
	if err != nil {
		q.answered(nil)
		return
	}
	q.answered(msg.(*wire.Response).Body)
}

// Closed implements client.Listener.
func (d *door) Closed(conn int, _ error) {
	lost := d.asked[conn]
	delete(d.asked, conn)
	for broker, its := range d.conns { // order: there is one
		if its == conn {
			delete(d.conns, broker)
		}
	}
	for _, q := range lost {
		q.answered(nil)
	}
}

var errNoAnswer = errors.New("no broker responds")

// order has an operator's request carried out. code is what an answer says.
func (d *door) order(req kmsg.Request, code func(kmsg.Response) int16) error {
	for _, n := range d.live.Cluster().Machines {
		if !n.IsBroker() || !n.Up() || !n.Broker.Ready() {
			continue
		}
		answer, done := errNoAnswer, false
		err := d.ask(n.ID, req, func(resp kmsg.Response) {
			if done = true; resp != nil {
				answer = kerr.ErrorForCode(code(resp))
			}
		})
		for end := d.live.Now() + settleFor; err == nil && !done && d.live.Now() < end; {
			err = d.live.Advance(d.live.Now() + 10*time.Millisecond)
		}
		if err != nil {
			return err
		}
		return answer
	}
	return errNoAnswer
}
