package api

import (
	"github.com/lockstep/lockstep/core/controller"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// AlterPartitionReassignments (key 45), versions 0 and 1: decided by the active controller, to which brokers forward it
// (KIP-455, KIP-860).
func alterPartitionReassignments() controllerAPI {
	return byController[*kmsg.AlterPartitionAssignmentsRequest, *kmsg.AlterPartitionAssignmentsResponse]{
		needs: altersCluster,
		serve: decide((*controller.Controller).AlterPartitionReassignments),
		refuse: func(_ *kmsg.AlterPartitionAssignmentsRequest, resp *kmsg.AlterPartitionAssignmentsResponse, f failure) {
			resp.ErrorCode, resp.ErrorMessage = f.code, f.message
		},
		forwarded: true,
		says:      func(resp *kmsg.AlterPartitionAssignmentsResponse, code int16) bool { return resp.ErrorCode == code },
		needsSpace: func(req *kmsg.AlterPartitionAssignmentsRequest) bool {
			moved := 0
			for i := range req.Topics {
				moved += len(req.Topics[i].Partitions)
			}
			return moved > maxMovedWhenFull
		},
	}
}
