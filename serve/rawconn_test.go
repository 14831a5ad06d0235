package serve

import (
	"encoding/binary"
	"net"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/internal/kafka/errorreply"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// rawConn is a connection to the first broker, with the client id "app" and without retries.
type rawConn struct {
	*testing.T
	server *Server
	socket net.Conn
	sent   int32
}

// startRaw starts a cluster with the topics a and b and all group protocols. Its recording must
// replay at the end of the test.
func startRaw(t *testing.T, brokers int, observer Observer) *rawConn {
	plan := Plain(brokers, 1)
	plan.Set("group.coordinator.rebalance.protocols=classic,consumer,streams",
		"group.streams.initial.rebalance.delay.ms=0")
	AddTopic(plan, "a", brokers)
	AddTopic(plan, "b", 1)
	doors := must[[]Door](t)(Doors(brokers, 0))
	s := must[*Server](t)(Start(Options{Schedule: plan, Doors: doors, Observer: observer}))
	t.Cleanup(func() { checkReplay(t, s) })
	c := dialRaw(t, s)
	ask[*kmsg.FindCoordinatorResponse](c, &kmsg.FindCoordinatorRequest{CoordinatorKey: "g"})
	c.pass(time.Second)
	return c
}

func dialRaw(t *testing.T, s *Server) *rawConn {
	socket := must[net.Conn](t)(net.Dial("tcp", s.Brokers()[0]))
	t.Cleanup(func() { socket.Close() })
	return &rawConn{T: t, server: s, socket: socket}
}

func (c *rawConn) pass(d time.Duration) { must[int](c.T)(0, c.server.Advance(c.Context(), d)) }

func (c *rawConn) strike(f Fault) string { return must[Fault](c.T)(c.server.Strike(f)).Label }

func (c *rawConn) wantHits(label string, want int) {
	c.Helper()
	if hits := must[int](c.T)(c.server.Hits(label)); hits != want {
		c.Errorf("%s has %d hits, want %d", label, hits, want)
	}
}

func (c *rawConn) send(req kmsg.Request) errorreply.Header {
	c.sent++
	frame := wire.AppendRequest(nil, req, c.sent, "app")
	size := binary.BigEndian.AppendUint32(nil, uint32(len(frame)))
	must[int](c.T)(c.socket.Write(append(size, frame...)))
	header, _ := errorreply.ReadHeader(frame)
	return header
}

func (c *rawConn) receive(to errorreply.Header) kmsg.Response {
	c.Helper()
	frame := must[[]byte](c.T)(c.read())
	if !to.IsAnsweredBy(frame) {
		c.Fatalf("%s gets the response to another request", to.API.Name())
	}
	return to.ReadResponse(frame)
}

// read also accepts a frame that is shorter than any request.
func (c *rawConn) read() ([]byte, error) {
	_ = c.socket.SetReadDeadline(time.Now().Add(time.Minute))
	var size uint32
	if err := binary.Read(c.socket, binary.BigEndian, &size); err != nil {
		return nil, err
	}
	frame := make([]byte, size)
	return frame, binary.Read(c.socket, binary.BigEndian, frame)
}

func ask[R kmsg.Response](c *rawConn, req kmsg.Request) R {
	c.Helper()
	return c.receive(c.send(req)).(R)
}

// commitOf commits an offset of a-0 for the group g.
func commitOf(member string, generation int32, offset int64) kmsg.Request {
	partitions := []kmsg.OffsetCommitRequestTopicPartition{{Offset: offset}}
	return &kmsg.OffsetCommitRequest{
		Version: 9, Group: "g", MemberID: member, Generation: generation,
		Topics: []kmsg.OffsetCommitRequestTopic{{Topic: "a", Partitions: partitions}},
	}
}
