package api

import (
	"github.com/lockstep/lockstep/core/controller"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// AlterPartition (key 56), versions 2 and 3: a leader proposes an ISR (KIP-497, KIP-841, KIP-903).
func alterPartition() controllerAPI {
	return byController[*kmsg.AlterPartitionRequest, *kmsg.AlterPartitionResponse]{
		needs: isAmongBrokers,
		serve: decide((*controller.Controller).AlterPartition),
		refuse: func(_ *kmsg.AlterPartitionRequest, resp *kmsg.AlterPartitionResponse, f failure) {
			resp.ErrorCode = f.code
		},
	}
}
