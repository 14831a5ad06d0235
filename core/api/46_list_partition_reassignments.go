package api

import (
	"github.com/lockstep/lockstep/core/controller"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ListPartitionReassignments (key 46), version 0: answered by the active controller, to which brokers forward it, so that a
// tool sees the reassignment that it has just begun (KIP-455).
func listPartitionReassignments() controllerAPI {
	return byController[*kmsg.ListPartitionReassignmentsRequest, *kmsg.ListPartitionReassignmentsResponse]{
		needs: describesCluster,
		serve: decide((*controller.Controller).ListPartitionReassignments),
		refuse: func(_ *kmsg.ListPartitionReassignmentsRequest, resp *kmsg.ListPartitionReassignmentsResponse, f failure) {
			resp.ErrorCode, resp.ErrorMessage = f.code, f.message
		},
		forwarded: true,
		says:      func(resp *kmsg.ListPartitionReassignmentsResponse, code int16) bool { return resp.ErrorCode == code },
	}
}
