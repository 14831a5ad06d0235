package controller

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/internal/barrier"
	"github.com/lockstep/lockstep/core/metadata"
)

// writeBarrier makes the controller a witness for the coordinators of a broker. It responds with an
// offset that covers every election that was committed before the request.
//
// Only a record that commits after the request has arrived proves that. Counter-example: broker A
// and this controller are cut off together, and another controller has elected B. The end of this
// controller's log would confirm A.
func (c *Controller) writeBarrier(done func(*kmsg.AlterPartitionResponse)) {
	resp := kmsg.NewPtrAlterPartitionResponse()
	barrier.SetOffset(resp, c.nextOffset+1)
	answer(c, []metadata.Record{&metadata.NoOpRecord{}}, resp, alterPartitionError, done)
}
