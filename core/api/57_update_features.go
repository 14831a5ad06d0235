package api

import (
	"github.com/lockstep/lockstep/core/controller"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// UpdateFeatures (key 57), versions 0 to 2: decided by the active controller, to which brokers forward it (KIP-584). A
// client without version 2 gets a result for each feature.
func updateFeatures() controllerAPI {
	return byController[*kmsg.UpdateFeaturesRequest, *kmsg.UpdateFeaturesResponse]{
		needs: altersCluster,
		serve: decide((*controller.Controller).UpdateFeatures),
		refuse: func(_ *kmsg.UpdateFeaturesRequest, resp *kmsg.UpdateFeaturesResponse, f failure) {
			resp.ErrorCode, resp.ErrorMessage = f.code, f.message
		},
		forwarded: true,
		says:      func(resp *kmsg.UpdateFeaturesResponse, code int16) bool { return resp.ErrorCode == code },
	}
}
