package controller

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/internal/barrier"
)

func (w *world) barrierRequest(broker int32) *kmsg.AlterPartitionRequest {
	req := kmsg.NewPtrAlterPartitionRequest()
	req.BrokerID, req.BrokerEpoch = broker, w.epochs[broker]
	barrier.Request(req)
	return req
}

func TestBarrierIsANewCommittedRecord(t *testing.T) {
	w := newWorld(t, nil)
	w.up(1)
	before := w.committed.Offset()
	offset, ok := barrier.Offset(got(w, w.AlterPartition, w.barrierRequest(1)))
	if !ok || offset <= before || offset != w.committed.Offset() {
		t.Errorf("the barrier is at %d (%t); the log went from %d to %d",
			offset, ok, before, w.committed.Offset())
	}
}

func TestDeposedControllerGivesNoBarrier(t *testing.T) {
	w := newWorld(t, nil)
	w.up(1)
	var resp *kmsg.AlterPartitionResponse
	w.AlterPartition(w.barrierRequest(1), func(r *kmsg.AlterPartitionResponse) { resp = r })
	w.failOver(3)
	if offset, ok := barrier.Offset(resp); ok {
		t.Errorf("the barrier is at %d, though nothing was committed", offset)
	}
}
