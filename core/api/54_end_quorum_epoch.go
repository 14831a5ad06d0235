package api

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// EndQuorumEpoch (key 54), versions 0 and 1: a leader that steps down names its successors (KIP-595).
func (k *call) endQuorumEpoch() {
	k.server.Quorum.HandleEndQuorumEpoch(k.req.Body.(*kmsg.EndQuorumEpochRequest), replyTo[*kmsg.EndQuorumEpochResponse](k))
}

func endQuorumEpochAPI() descriptor {
	return descriptor{
		handle: (*call).endQuorumEpoch,
		needs:  isAmongBrokers,
		refuse: refusing(func(
			_ *kmsg.EndQuorumEpochRequest, resp *kmsg.EndQuorumEpochResponse, err *kerr.Error,
		) {
			resp.ErrorCode = err.Code
		}),
		atStart: onControllerListener,
	}
}
