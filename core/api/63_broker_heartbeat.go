package api

import (
	"github.com/lockstep/lockstep/core/controller"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// BrokerHeartbeat (key 63), versions 0 to 2: a broker says that it lives, and whether it wants to stop (KIP-631).
func brokerHeartbeat() controllerAPI {
	return byController[*kmsg.BrokerHeartbeatRequest, *kmsg.BrokerHeartbeatResponse]{
		needs: isAmongBrokers,
		serve: decide((*controller.Controller).BrokerHeartbeat),
		refuse: func(_ *kmsg.BrokerHeartbeatRequest, resp *kmsg.BrokerHeartbeatResponse, f failure) {
			resp.ErrorCode = f.code
		},
	}
}
