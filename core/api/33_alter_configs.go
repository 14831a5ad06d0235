package api

import (
	"cmp"
	"slices"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// AlterConfigs (key 33), versions 0 to 2: all configs of each resource are replaced. As IncrementalAlterConfigs else; the configs of
// loggers cannot be replaced.
func alterConfigs() controllerAPI {
	return byController[*kmsg.AlterConfigsRequest, *kmsg.AlterConfigsResponse]{
		needs: access{
			auth.ClusterResource: auth.AlterConfigs,
			auth.TopicResource:   auth.AlterConfigs,
			auth.GroupResource:   auth.AlterConfigs,
		},
		serve: func(k *call, req *kmsg.AlterConfigsRequest, done func(*kmsg.AlterConfigsResponse)) {
			refused := refusals(req.Resources, func(r *kmsg.AlterConfigsRequestResource) error {
				return cmp.Or(k.configsRefusal(r.ResourceType, r.ResourceName), k.replacementFault(r))
			})
			k.validateReplacedStores(req, refused, func() {
				rest := *req
				rest.Resources = withoutFaults(req.Resources, refused)
				k.server.Controller.AlterConfigs(&rest, func(resp *kmsg.AlterConfigsResponse) { done(mergeAlterConfigs(req, refused, resp)) })
			})
		},
		refuse: func(req *kmsg.AlterConfigsRequest, resp *kmsg.AlterConfigsResponse, f failure) {
			for _, r := range req.Resources {
				item := kmsg.NewAlterConfigsResponseResource()
				item.ResourceType, item.ResourceName, item.ErrorCode, item.ErrorMessage = r.ResourceType, r.ResourceName, f.code, f.message
				resp.Resources = append(resp.Resources, item)
			}
		},
		forwarded: true,
		says: func(resp *kmsg.AlterConfigsResponse, code int16) bool {
			return slices.ContainsFunc(resp.Resources, func(r kmsg.AlterConfigsResponseResource) bool { return r.ErrorCode == code })
		},
		onBroker: (*call).alterConfigsOnBroker,
		needsSpace: func(req *kmsg.AlterConfigsRequest) bool {
			return slices.ContainsFunc(req.Resources, func(r kmsg.AlterConfigsRequestResource) bool {
				return slices.ContainsFunc(r.Configs, func(c kmsg.AlterConfigsRequestResourceConfig) bool { return !freesSpace(c.Name) })
			})
		},
	}
}

// alterConfigsOnBroker answers for this broker's own resources, and has the controller answer for the rest.
func (k *call) alterConfigsOnBroker() {
	req := k.req.Body.(*kmsg.AlterConfigsRequest)
	faults := k.server.configFaults(len(req.Resources), func(i int) configResource {
		return configResource{req.Resources[i].ResourceType, req.Resources[i].ResourceName}
	})
	rest := kmsg.NewPtrAlterConfigsRequest()
	rest.Version, rest.ValidateOnly = req.Version, req.ValidateOnly
	for i := range req.Resources {
		if faults[i] == nil {
			faults[i] = k.replacementFault(&req.Resources[i])
		}
	}
	k.validateReplacedStores(req, faults, func() {
		rest.Resources = withoutFaults(req.Resources, faults)
		k.forwardRest(rest, len(rest.Resources), func(resp kmsg.Response) {
			k.reply(mergeAlterConfigs(req, faults, resp.(*kmsg.AlterConfigsResponse)))
		})
	})
}

// mergeAlterConfigs puts the faults found here between the controller's answers, in the order of the request.
func mergeAlterConfigs(req *kmsg.AlterConfigsRequest, faults []error, answered *kmsg.AlterConfigsResponse) *kmsg.AlterConfigsResponse {
	resp := kmsg.NewPtrAlterConfigsResponse()
	resp.ThrottleMillis = answered.ThrottleMillis
	resp.Resources = slices.Grow(resp.Resources, len(req.Resources))
	results := make(configResults, len(answered.Resources))
	for _, r := range answered.Resources {
		resource := configResource{r.ResourceType, r.ResourceName}
		results[resource] = configResult{r.ErrorCode, r.ErrorMessage}
	}
	for i := range req.Resources {
		rr := kmsg.NewAlterConfigsResponseResource()
		rr.ResourceType, rr.ResourceName = req.Resources[i].ResourceType, req.Resources[i].ResourceName
		switch {
		case faults[i] != nil:
			rr.ErrorCode, rr.ErrorMessage = wire.Code(faults[i]), messageBut(faults[i], kerr.ClusterAuthorizationFailed)
		default:
			rr.ErrorCode, rr.ErrorMessage = results.of(configResource{rr.ResourceType, rr.ResourceName})
		}
		resp.Resources = append(resp.Resources, rr)
	}
	return resp
}
