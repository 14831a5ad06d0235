package check

import (
	"fmt"
	"testing"

	"github.com/lockstep/lockstep/core/event"
)

func TestAThrottleHoldsBackNobodyInTheISR(t *testing.T) {
	throttled := func(follower int32) event.Event {
		return event.Event{Kind: event.ReplicaThrottled, Partition: orders, Peer: follower, Epoch: 1, Offset: 0}
	}
	for _, by := range []int32{1, 2} { // the leader, and the follower itself
		f := cluster(t, safe)
		f.register(1, 1, 2, 1, 2)
		f.emit(1, event.Event{Kind: event.IsrCommitted, Partition: orders, Peer: -1, Epoch: 1, Offset: 2, Note: "1,2"})
		f.emit(1, throttled(3))
		f.emit(3, throttled(3))
		f.silent()
		f.emit(by, throttled(2))
		f.fires("I17", "P9", fmt.Sprintf("broker %d throttled the replication to broker 2 of orders-2, though it is in the ISR", by))
	}
}
