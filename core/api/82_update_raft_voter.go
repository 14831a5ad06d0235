package api

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// UpdateRaftVoter (key 82), version 0: a voter tells the leader where it listens by now (KIP-853).
func (k *call) updateRaftVoter() {
	k.server.Quorum.HandleUpdateRaftVoter(k.req.Body.(*kmsg.UpdateRaftVoterRequest), replyTo[*kmsg.UpdateRaftVoterResponse](k))
}

func updateRaftVoterAPI() descriptor {
	return descriptor{
		handle: (*call).updateRaftVoter,
		needs:  isAmongBrokers,
		refuse: refusing(func(
			_ *kmsg.UpdateRaftVoterRequest, resp *kmsg.UpdateRaftVoterResponse, err *kerr.Error,
		) {
			resp.ErrorCode = err.Code
		}),
		atStart:    onControllerListener,
		advertised: changesVoters,
	}
}
