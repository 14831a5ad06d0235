package api

import "github.com/twmb/franz-go/pkg/kmsg"

// DescribeQuorum (key 55), versions 0 to 2: voters, observers and how far each is (KIP-836). Only the
// leader knows; brokers forward.
func describeQuorum() controllerAPI {
	return byController[*kmsg.DescribeQuorumRequest, *kmsg.DescribeQuorumResponse]{
		needs: describesCluster,
		serve: func(k *call, req *kmsg.DescribeQuorumRequest, done func(*kmsg.DescribeQuorumResponse)) {
			k.server.Quorum.HandleDescribeQuorum(req, done)
		},
		refuse: func(_ *kmsg.DescribeQuorumRequest, resp *kmsg.DescribeQuorumResponse, f failure) {
			resp.ErrorCode, resp.ErrorMessage = f.code, f.message
		},
		forwarded: true,
		says:      func(resp *kmsg.DescribeQuorumResponse, code int16) bool { return resp.ErrorCode == code },
	}
}
