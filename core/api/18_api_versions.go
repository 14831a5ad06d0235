package api

import (
	"github.com/lockstep/lockstep/core/internal/links"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ApiVersions (key 18), versions 0 to 5. An unknown version is answered in version 0 with
// UNSUPPORTED_VERSION and the versions of this key itself (KIP-511). Produce is reported from 0 although 3
// is the least that works: librdkafka reads a higher minimum as "no idempotence" (KAFKA-18659). Features whose
// range starts at 0 are left out below version 4 (KAFKA-17011). From version 5 a client can say
// which node of which cluster it means, and is sent back to its bootstrap servers if that is
// another one (KIP-1242).
func (k *call) apiVersions() {
	resp := kmsg.NewPtrApiVersionsResponse()
	resp.FinalizedFeaturesEpoch = -1
	req, _ := k.req.Body.(*kmsg.ApiVersionsRequest)
	switch {
	case k.req.Unsupported:
		resp.ErrorCode = kerr.UnsupportedVersion.Code
		own, _ := wire.Lookup(int16(kmsg.ApiVersions))
		resp.ApiKeys = []kmsg.ApiVersionsResponseApiKey{{ApiKey: own.Key, MinVersion: own.Min, MaxVersion: own.Max}}
	case req.Version >= 3 && !(isSoftwareName(req.ClientSoftwareName) && isSoftwareName(req.ClientSoftwareVersion)):
		resp.ErrorCode = kerr.InvalidRequest.Code
	case req.Version >= 5 && req.ClusterID != nil && !k.server.isMeant(*req.ClusterID, req.NodeID):
		resp.ErrorCode = kerr.RebootstrapRequired.Code
		if k.conn != nil {
			k.replyAndClose(resp)
			return
		}
	default:
		if req.Version >= 3 && k.conn != nil {
			k.conn.softwareName, k.conn.softwareVersion = shortened(req.ClientSoftwareName), shortened(req.ClientSoftwareVersion)
		}
		k.addKeys(resp)
		k.addFeatures(resp)
		k.addDialCheck(req, resp)
		links.Echo(req, resp)
	}
	k.reply(resp)
}

// replyAndClose ends a connection that the client cannot use, once the response is sent.
//
// Counter-example without it: a consumer's connection to its coordinator is the first to reach
// another cluster. The client closes only its other connections, and its commits wait for this one.
func (k *call) replyAndClose(resp *kmsg.ApiVersionsResponse) {
	k.audit(resp)
	k.one[0].Bytes = wire.AppendResponse(nil, k.req, resp)
	k.replyChunks(k.one[:], k.conn.close)
}

// addDialCheck responds only to a node that has authenticated, on a listener for nodes.
func (k *call) addDialCheck(req *kmsg.ApiVersionsRequest, resp *kmsg.ApiVersionsResponse) {
	exchange, c := k.server.Env.OnDialCheck, k.conn
	req.UnknownTags.Each(func(tag uint32, theirs []byte) {
		if tag == wire.DialCheckTag && exchange != nil && c != nil && k.server.servesNodes(c.arrivedOn) &&
			(c.arrivedOn.guard.sasl == nil || c.login.isDone) && k.isBroker() {
			resp.UnknownTags.Set(tag, exchange(theirs))
		}
	})
}

func apiVersionsAPI() descriptor {
	return descriptor{
		handle:  (*call).apiVersions,
		needs:   free,
		atStart: beforeLogin,
	}
}

// isMeant reports whether this is the node that a client wants to speak to.
func (s *Server) isMeant(cluster string, node int32) bool {
	return cluster == s.ClusterID && node == s.Config.NodeID
}

// isSoftwareName reports whether a client may call itself or its version so (KIP-511): letters, digits, dots and
// dashes, the latter two not at an end.
func isSoftwareName(s string) bool {
	for i := range len(s) {
		switch c := s[i]; {
		case '0' <= c && c <= '9' || 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z':
		case (c == '.' || c == '-') && i > 0 && i < len(s)-1:
		default:
			return false
		}
	}
	return s != ""
}

func (k *call) addKeys(resp *kmsg.ApiVersionsResponse) {
	resp.ApiKeys = make([]kmsg.ApiVersionsResponseApiKey, 0, len(wire.APIs))
	for _, a := range wire.APIs {
		if k.server.advertised(a, k.controllerSide) {
			resp.ApiKeys = append(resp.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: a.Key, MinVersion: advertisedMin(a), MaxVersion: a.Max})
		}
	}
}

// advertised reports whether ApiVersions lists an API. One that it leaves out is still served.
func (s *Server) advertised(a wire.API, controllerSide bool) bool {
	if !s.served(a, controllerSide) {
		return false
	}
	isUseful := s.apis[a.Key].advertised
	return isUseful == nil || isUseful(s, controllerSide)
}

// changesVoters hides what the brokers of a quorum with static voters reject anyway (KIP-853).
func changesVoters(s *Server, controllerSide bool) bool {
	return controllerSide || s.Quorum.IsDynamic()
}

// hasConsumerProtocol and hasStreamsProtocol follow group.coordinator.rebalance.protocols.
func hasConsumerProtocol(s *Server, _ bool) bool { return s.Config.Groups.Consumer }
func hasStreamsProtocol(s *Server, _ bool) bool  { return s.Config.Groups.Streams }

// hasSubscriptions asks clients for metrics only while there is a subscription: librdkafka logs a
// line when it gets an instance id.
func hasSubscriptions(s *Server, _ bool) bool { return s.wantsMetrics() }

func advertisedMin(a wire.API) int16 {
	if a.Key == int16(kmsg.Produce) {
		return 0
	}
	return a.Min
}

func (k *call) addFeatures(resp *kmsg.ApiVersionsResponse) {
	features := k.server.SupportedFeatures(k.controllerSide)
	for _, f := range features {
		if f.Min == 0 && k.req.Version < 4 {
			continue
		}
		resp.SupportedFeatures = append(resp.SupportedFeatures, kmsg.ApiVersionsResponseSupportedFeature{Name: f.Name, MinVersion: f.Min, MaxVersion: f.Max})
	}
	if !k.server.isInformed() {
		return // the epoch -1 tells the client that the finalized features are unknown (KIP-584)
	}
	resp.FinalizedFeaturesEpoch = k.server.Image().Offset() - 1
	for _, f := range features {
		if level := k.server.finalized(f.Name); level > 0 {
			resp.FinalizedFeatures = append(resp.FinalizedFeatures, kmsg.ApiVersionsResponseFinalizedFeature{Name: f.Name, MinVersionLevel: level, MaxVersionLevel: level})
		}
	}
}
