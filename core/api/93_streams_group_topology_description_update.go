package api

import (
	"github.com/lockstep/lockstep/core/auth"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// StreamsGroupTopologyDescriptionUpdate (key 93), version 0: a member describes its topology to one
// of Kafka's plugins (KIP-1331). This broker has no plugins and never asks a client for the
// description. A client that sends one all the same gets the answer of a Kafka without the plugin.
func (k *call) streamsGroupTopologyDescriptionUpdate() {
	resp := kmsg.NewPtrStreamsGroupTopologyDescriptionUpdateResponse()
	resp.ErrorCode = kerr.UnsupportedVersion.Code
	resp.ErrorMessage = kmsg.StringPtr("this broker does not store topology descriptions")
	k.reply(resp)
}

func streamsGroupTopologyDescriptionUpdateAPI() descriptor {
	return descriptor{
		handle: (*call).streamsGroupTopologyDescriptionUpdate,
		needs:  access{auth.GroupResource: auth.Read},
		about: about(func(req *kmsg.StreamsGroupTopologyDescriptionUpdateRequest) []subject {
			return aboutGroup(req.Group)
		}),
		refuse: refusing(func(
			_ *kmsg.StreamsGroupTopologyDescriptionUpdateRequest,
			resp *kmsg.StreamsGroupTopologyDescriptionUpdateResponse, err *kerr.Error,
		) {
			resp.ErrorCode, resp.ErrorMessage = err.Code, messageBut(err, refusedByACLs...)
		}),
		advertised: hasStreamsProtocol,
	}
}
