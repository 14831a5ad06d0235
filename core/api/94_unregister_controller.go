package api

import (
	"github.com/lockstep/lockstep/core/controller"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// UnregisterController (key 94), version 0: the active controller decides, and brokers forward the
// request to it. A controller that is still alive registers again (KIP-1312). Needs
// metadata.version 4.4-IV2.
func unregisterController() controllerAPI {
	return byController[*kmsg.UnregisterControllerRequest, *kmsg.UnregisterControllerResponse]{
		needs: altersCluster,
		serve: decide((*controller.Controller).UnregisterController),
		refuse: func(_ *kmsg.UnregisterControllerRequest, resp *kmsg.UnregisterControllerResponse,
			f failure) {
			resp.ErrorCode, resp.ErrorMessage = f.code, f.message
		},
		forwarded: true,
		says: func(resp *kmsg.UnregisterControllerResponse,
			code int16) bool {
			return resp.ErrorCode == code
		},
	}
}
