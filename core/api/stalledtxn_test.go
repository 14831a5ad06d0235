package api_test

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// stallWorld has one producer. Its brokers have not changed for longer than the window.
type stallWorld struct {
	*txnProducer
	at int32 // the producer's transaction coordinator
}

func newStallWorld(t *testing.T, more ...string) *stallWorld {
	more = append(more, "connections.max.idle.ms=3600000", "transaction.state.log.min.isr=2")
	w := newTxnWorld(t, 3, more...)
	w.wait(16 * time.Minute)
	s := &stallWorld{txnProducer: w.initialize("id", 1)}
	for i, x := range w.clients {
		if x == w.coordinator("id") {
			s.at = int32(i + 1)
		}
	}
	return s
}

func (s *stallWorld) addOffsets() {
	s.Helper()
	req := kmsg.NewPtrAddOffsetsToTxnRequest()
	req.Version, req.TransactionalID, req.Group = 3, s.id, "g"
	req.ProducerID, req.ProducerEpoch = s.pid, s.epoch
	s.until("the group is added", func() bool {
		return ask[*kmsg.AddOffsetsToTxnResponse](s.clients[s.at-1], req).ErrorCode == 0
	})
}

// killOther kills a broker that is not the coordinator, and waits for its fence.
func (s *stallWorld) killOther() {
	s.Helper()
	n := s.nodes[s.at%3]
	n.loop.Kill()
	n.disk.Kill()
	n.host.Crash(false)
	s.until("the fence", func() bool { return s.nodes[s.at-1].broker.Image().Broker(n.id).Fenced })
}

func (s *stallWorld) expectDisconnect(when string, want bool) {
	s.Helper()
	s.wait(3 * time.Second)
	if got := s.clients[s.at-1].closed != nil; got != want {
		s.Fatalf("%s: the connection is closed: %t, want %t", when, got, want)
	}
}

func TestStalledProducerIsDisconnectedOnceAfterAFence(t *testing.T) {
	s := newStallWorld(t)
	s.addOffsets()
	s.expectDisconnect("before the fence", false)
	s.killOther()
	s.expectDisconnect("after the fence", true)

	s.clients[s.at-1] = s.dial(s.at, clientPort)
	s.addOffsets()
	s.expectDisconnect("the second time", false)
	resp := ask[*kmsg.EndTxnResponse](s.clients[s.at-1], s.endRequest(true))
	s.code("the transaction commits", resp.ErrorCode, nil)
}

func TestProducerThatStallsLongAfterAFenceIsDisconnected(t *testing.T) {
	s := newStallWorld(t)
	s.killOther()
	s.expectDisconnect("without a transaction", false)
	s.addOffsets()
	resp := ask[*kmsg.EndTxnResponse](s.clients[s.at-1], s.endRequest(false))
	s.code("abort", resp.ErrorCode, nil)
	s.expectDisconnect("after EndTxn", false)
	s.addOffsets()
	s.expectDisconnect("without EndTxn", true)
}

func TestStalledProducerStaysConnectedIfTheLimitIsZero(t *testing.T) {
	s := newStallWorld(t, "transaction.stalled.disconnect.ms=0")
	s.addOffsets()
	s.killOther()
	s.expectDisconnect("after the fence", false)
}

func TestFindCoordinatorWaitsForTheSuccessorOfACrashedBroker(t *testing.T) {
	for _, version := range []int16{2, 6} {
		for _, limit := range []string{"1000", "0"} {
			w := newTxnWorld(t, 3, "broker.fast.failover.enable=true",
				"transaction.stalled.disconnect.ms="+limit)
			w.wait(5 * time.Second)
			leader := w.leader("__consumer_offsets", coordinator.PartitionFor("g", 4))
			at := slices.Index(w.clients, leader)
			dead := w.nodes[at]
			dead.loop.Kill()
			dead.disk.Kill()
			dead.host.Crash(false)
			w.wait(20 * time.Millisecond)

			req := kmsg.NewPtrFindCoordinatorRequest()
			req.Version, req.CoordinatorKey, req.CoordinatorKeys = version, "g", []string{"g"}
			resp := ask[*kmsg.FindCoordinatorResponse](w.clients[(at+1)%3], req)
			got := resp.NodeID
			if version >= 4 {
				got = resp.Coordinators[0].NodeID
			}
			if got < 0 || (got == dead.id) != (limit == "0") {
				t.Errorf("version %d, limit %s: the coordinator is %d after the crash of %d",
					version, limit, got, dead.id)
			}
		}
	}
}
