package api

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// IncrementalAlterConfigs (key 44), versions 0 and 1: decided by the active controller, to which brokers forward it. A broker's configs
// are altered through that broker. The levels of a node's loggers are its own: it alters them itself, whether it is a broker or a
// controller.
func incrementalAlterConfigs() controllerAPI {
	return byController[*kmsg.IncrementalAlterConfigsRequest, *kmsg.IncrementalAlterConfigsResponse]{
		needs: access{
			auth.ClusterResource: auth.AlterConfigs,
			auth.TopicResource:   auth.AlterConfigs,
			auth.GroupResource:   auth.AlterConfigs,
		},
		serve: func(k *call, req *kmsg.IncrementalAlterConfigsRequest, done func(*kmsg.IncrementalAlterConfigsResponse)) {
			rest := *req
			refused := refusals(req.Resources, func(r *kmsg.IncrementalAlterConfigsRequestResource) error {
				return cmp.Or(k.configsRefusal(r.ResourceType, r.ResourceName), k.alterationFault(r))
			})
			k.validateAlteredStores(req, refused, func() {
				rest.Resources = k.alterLoggers(req, refused)
				if len(rest.Resources) == 0 && len(req.Resources) > 0 {
					done(mergeIncrementalAlterConfigs(req, refused, kmsg.NewPtrIncrementalAlterConfigsResponse()))
					return
				}
				k.server.Controller.IncrementalAlterConfigs(&rest, func(resp *kmsg.IncrementalAlterConfigsResponse) {
					done(mergeIncrementalAlterConfigs(req, refused, resp))
				})
			})
		},
		refuse: func(req *kmsg.IncrementalAlterConfigsRequest, resp *kmsg.IncrementalAlterConfigsResponse, f failure) {
			for _, r := range req.Resources {
				item := kmsg.NewIncrementalAlterConfigsResponseResource()
				item.ResourceType, item.ResourceName, item.ErrorCode, item.ErrorMessage = r.ResourceType, r.ResourceName, f.code, f.message
				resp.Resources = append(resp.Resources, item)
			}
		},
		forwarded: true,
		says: func(resp *kmsg.IncrementalAlterConfigsResponse, code int16) bool {
			return slices.ContainsFunc(resp.Resources, func(r kmsg.IncrementalAlterConfigsResponseResource) bool { return r.ErrorCode == code })
		},
		onBroker: (*call).incrementalAlterConfigsOnBroker,
		needsSpace: func(req *kmsg.IncrementalAlterConfigsRequest) bool {
			return slices.ContainsFunc(req.Resources, func(r kmsg.IncrementalAlterConfigsRequestResource) bool {
				return r.ResourceType != kmsg.ConfigResourceTypeBrokerLogger && slices.ContainsFunc(r.Configs, func(c kmsg.IncrementalAlterConfigsRequestResourceConfig) bool { return !freesSpace(c.Name) })
			})
		},
	}
}

// incrementalAlterConfigsOnBroker answers for this broker's own resources, and has the controller answer for the rest.
func (k *call) incrementalAlterConfigsOnBroker() {
	req := k.req.Body.(*kmsg.IncrementalAlterConfigsRequest)
	faults := k.server.configFaults(len(req.Resources), func(i int) configResource {
		return configResource{req.Resources[i].ResourceType, req.Resources[i].ResourceName}
	})
	rest := kmsg.NewPtrIncrementalAlterConfigsRequest()
	rest.Version, rest.ValidateOnly = req.Version, req.ValidateOnly
	for i := range req.Resources {
		if r := &req.Resources[i]; faults[i] == nil && r.ResourceType == kmsg.ConfigResourceTypeBrokerLogger {
			faults[i] = k.configsRefusal(r.ResourceType, r.ResourceName)
		} else if faults[i] == nil {
			faults[i] = k.alterationFault(r)
		}
	}
	k.validateAlteredStores(req, faults, func() {
		rest.Resources = k.alterLoggers(req, faults)
		k.forwardRest(rest, len(rest.Resources), func(resp kmsg.Response) {
			k.reply(mergeIncrementalAlterConfigs(req, faults, resp.(*kmsg.IncrementalAlterConfigsResponse)))
		})
	})
}

// mergeIncrementalAlterConfigs puts the faults found here between the controller's answers, in the order of the request.
func mergeIncrementalAlterConfigs(req *kmsg.IncrementalAlterConfigsRequest, faults []error, answered *kmsg.IncrementalAlterConfigsResponse) *kmsg.IncrementalAlterConfigsResponse {
	resp := kmsg.NewPtrIncrementalAlterConfigsResponse()
	resp.ThrottleMillis = answered.ThrottleMillis
	resp.Resources = slices.Grow(resp.Resources, len(req.Resources))
	results := make(configResults, len(answered.Resources))
	for _, r := range answered.Resources {
		resource := configResource{r.ResourceType, r.ResourceName}
		results[resource] = configResult{r.ErrorCode, r.ErrorMessage}
	}
	for i := range req.Resources {
		rr := kmsg.NewIncrementalAlterConfigsResponseResource()
		rr.ResourceType, rr.ResourceName = req.Resources[i].ResourceType, req.Resources[i].ResourceName
		switch {
		case faults[i] != nil:
			rr.ErrorCode, rr.ErrorMessage = wire.Code(faults[i]), messageBut(faults[i], kerr.ClusterAuthorizationFailed)
		case req.Resources[i].ResourceType == kmsg.ConfigResourceTypeBrokerLogger: // done here
		default:
			rr.ErrorCode, rr.ErrorMessage = results.of(configResource{rr.ResourceType, rr.ResourceName})
		}
		resp.Resources = append(resp.Resources, rr)
	}
	return resp
}

// configResults are a controller's results. Apache Kafka's are not in the order of the request.
type configResults map[configResource]configResult

type configResult struct {
	code    int16
	message *string
}

func (all configResults) of(r configResource) (code int16, message *string) {
	result, ok := all[r]
	if !ok {
		return kerr.UnknownServerError.Code, new("The controller gave no result for this resource.")
	}
	return result.code, result.message
}

// refusals says of each resource why the client may not alter its configs; nil: it may.
func refusals[R any](all []R, refusal func(*R) error) []error {
	refused := make([]error, len(all))
	for i := range all {
		refused[i] = refusal(&all[i])
	}
	return refused
}

// configFaults says of each of n resources why a broker does not ask the controller to alter its configs; nil: it does.
func (s *Server) configFaults(n int, resource func(i int) configResource) []error {
	named := make(map[configResource]int, n)
	for i := range n {
		named[resource(i)]++
	}
	faults := make([]error, n)
	for i := range n {
		faults[i] = s.configFault(resource(i), named[resource(i)])
	}
	return faults
}

func (s *Server) configFault(r configResource, times int) error {
	switch {
	case times > 1:
		return fmt.Errorf("each resource must appear at most once: %w", kerr.InvalidRequest)
	case !isConfigResource(r.kind):
		return fmt.Errorf("resources of type %d have no configs: %w", r.kind, kerr.InvalidRequest)
	case r.kind == kmsg.ConfigResourceTypeBroker && r.name != "", r.kind == kmsg.ConfigResourceTypeBrokerLogger:
		return s.checkNodeName(r.name)
	}
	return nil
}

// forwardRest hands what is left of a request to the controller, if anything is.
func (k *call) forwardRest(rest kmsg.Request, left int, done func(kmsg.Response)) {
	if left == 0 {
		done(rest.ResponseKind())
		return
	}
	k.server.forward(rest, k, func(resp kmsg.Response, err error) {
		if err != nil {
			resp = k.server.refusal(rest, err)
		}
		done(resp)
	})
}
