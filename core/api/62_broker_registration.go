package api

import (
	"github.com/lockstep/lockstep/core/controller"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// BrokerRegistration (key 62), versions 0 to 4: a broker joins the cluster (KIP-631).
func brokerRegistration() controllerAPI {
	return byController[*kmsg.BrokerRegistrationRequest, *kmsg.BrokerRegistrationResponse]{
		needs: isAmongBrokers,
		serve: decide((*controller.Controller).RegisterBroker),
		refuse: func(_ *kmsg.BrokerRegistrationRequest, resp *kmsg.BrokerRegistrationResponse, f failure) {
			resp.ErrorCode, resp.BrokerEpoch = f.code, -1
		},
	}
}
