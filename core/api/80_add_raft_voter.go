package api

import "github.com/twmb/franz-go/pkg/kmsg"

// AddRaftVoter (key 80), versions 0 and 1: a controller becomes a voter (KIP-853). Only the leader can do that; brokers forward.
// A quorum with static voters (kraft.version 0) answers UNSUPPORTED_VERSION and, unlike Kafka's, its brokers do not
// advertise the key.
func addRaftVoter() controllerAPI {
	return byController[*kmsg.AddRaftVoterRequest, *kmsg.AddRaftVoterResponse]{
		needs:      altersCluster,
		advertised: changesVoters,
		serve: func(k *call, req *kmsg.AddRaftVoterRequest, done func(*kmsg.AddRaftVoterResponse)) {
			k.server.Quorum.HandleAddRaftVoter(req, done)
		},
		refuse: func(_ *kmsg.AddRaftVoterRequest, resp *kmsg.AddRaftVoterResponse, f failure) {
			resp.ErrorCode, resp.ErrorMessage = f.code, f.message
		},
		forwarded: true,
		says:      func(resp *kmsg.AddRaftVoterResponse, code int16) bool { return resp.ErrorCode == code },
	}
}
