package api

import (
	"github.com/lockstep/lockstep/core/controller"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ControllerRegistration (key 70), version 0: a controller tells the active one where it listens and
// what it supports (KIP-919). Needs metadata.version 3.7-IV0.
func controllerRegistration() controllerAPI {
	return byController[*kmsg.ControllerRegistrationRequest, *kmsg.ControllerRegistrationResponse]{
		needs: isAmongBrokers,
		serve: decide((*controller.Controller).RegisterController),
		refuse: func(_ *kmsg.ControllerRegistrationRequest, resp *kmsg.ControllerRegistrationResponse,
			f failure) {
			resp.ErrorCode, resp.ErrorMessage = f.code, f.message
		},
	}
}
