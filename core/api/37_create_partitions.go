package api

import (
	"slices"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// CreatePartitions (key 37), versions 0 to 3: decided by the active controller, to which brokers forward it.
func createPartitions() controllerAPI {
	return byController[*kmsg.CreatePartitionsRequest, *kmsg.CreatePartitionsResponse]{
		needs: access{auth.TopicResource: auth.Alter},
		serve: func(k *call, req *kmsg.CreatePartitionsRequest, done func(*kmsg.CreatePartitionsResponse)) {
			charged := k.mutations(3)
			allowed := *req
			allowed.Topics = nil
			var refused []kmsg.CreatePartitionsResponseTopic
			create := func() {
				k.server.Controller.CreatePartitions(&allowed, charged.take, func(resp *kmsg.CreatePartitionsResponse) {
					resp.Topics = append(resp.Topics, refused...)
					charged.tell(resp)
					done(resp)
				})
			}
			k.pace.Each(len(req.Topics), func(i int) {
				t := req.Topics[i]
				if k.mayWithTopic(t.Topic) {
					allowed.Topics = append(allowed.Topics, t)
					return
				}
				told := kmsg.NewCreatePartitionsResponseTopic()
				told.Topic, told.ErrorCode = t.Topic, kerr.TopicAuthorizationFailed.Code
				refused = append(refused, told)
			}, func() { k.asItsClient(create) })
		},
		refuse: func(req *kmsg.CreatePartitionsRequest, resp *kmsg.CreatePartitionsResponse, f failure) {
			for _, t := range req.Topics {
				item := kmsg.NewCreatePartitionsResponseTopic()
				item.Topic, item.ErrorCode, item.ErrorMessage = t.Topic, f.code, f.message
				resp.Topics = append(resp.Topics, item)
			}
		},
		forwarded: true,
		says: func(resp *kmsg.CreatePartitionsResponse, code int16) bool {
			return slices.ContainsFunc(resp.Topics, func(r kmsg.CreatePartitionsResponseTopic) bool { return r.ErrorCode == code })
		},
		needsSpace: func(*kmsg.CreatePartitionsRequest) bool { return true },
	}
}
