package api

import (
	"github.com/lockstep/lockstep/core/controller"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// UnregisterBroker (key 64), version 0: decided by the active controller, to which brokers forward it. A broker that is
// still alive registers again (KIP-500).
func unregisterBroker() controllerAPI {
	return byController[*kmsg.UnregisterBrokerRequest, *kmsg.UnregisterBrokerResponse]{
		needs: altersCluster,
		serve: decide((*controller.Controller).UnregisterBroker),
		refuse: func(_ *kmsg.UnregisterBrokerRequest, resp *kmsg.UnregisterBrokerResponse, f failure) {
			resp.ErrorCode, resp.ErrorMessage = f.code, f.message
		},
		forwarded: true,
		says:      func(resp *kmsg.UnregisterBrokerResponse, code int16) bool { return resp.ErrorCode == code },
	}
}
