package api

import (
	"github.com/lockstep/lockstep/core/controller"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// AllocateProducerIds (key 67), version 0: a broker takes a block of producer ids (KIP-730).
func allocateProducerIDs() controllerAPI {
	return byController[*kmsg.AllocateProducerIDsRequest, *kmsg.AllocateProducerIDsResponse]{
		needs: isAmongBrokers,
		serve: decide((*controller.Controller).AllocateProducerIds),
		refuse: func(_ *kmsg.AllocateProducerIDsRequest, resp *kmsg.AllocateProducerIDsResponse, f failure) {
			resp.ErrorCode = f.code
		},
	}
}
