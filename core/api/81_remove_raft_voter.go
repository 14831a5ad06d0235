package api

import "github.com/twmb/franz-go/pkg/kmsg"

// RemoveRaftVoter (key 81), version 0: a controller stops being a voter (KIP-853), the leader too. Brokers forward.
func removeRaftVoter() controllerAPI {
	return byController[*kmsg.RemoveRaftVoterRequest, *kmsg.RemoveRaftVoterResponse]{
		needs:      altersCluster,
		advertised: changesVoters,
		serve: func(k *call, req *kmsg.RemoveRaftVoterRequest, done func(*kmsg.RemoveRaftVoterResponse)) {
			k.server.Quorum.HandleRemoveRaftVoter(req, done)
		},
		refuse: func(_ *kmsg.RemoveRaftVoterRequest, resp *kmsg.RemoveRaftVoterResponse, f failure) {
			resp.ErrorCode, resp.ErrorMessage = f.code, f.message
		},
		forwarded: true,
		says:      func(resp *kmsg.RemoveRaftVoterResponse, code int16) bool { return resp.ErrorCode == code },
	}
}
