package api

import (
	"github.com/lockstep/lockstep/core/controller"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ElectLeaders (key 43), versions 0 to 2: decided by the active controller, to which brokers forward it. Null topics are all
// partitions; version 0 knows the preferred leader only, and has no error of its own (KIP-183, KIP-460).
func electLeaders() controllerAPI {
	return byController[*kmsg.ElectLeadersRequest, *kmsg.ElectLeadersResponse]{
		needs: altersCluster,
		serve: decide((*controller.Controller).ElectLeaders),
		refuse: func(req *kmsg.ElectLeadersRequest, resp *kmsg.ElectLeadersResponse, f failure) {
			resp.ErrorCode = f.code
			for _, t := range req.Topics { // version 0 of the answer has no other place
				item := kmsg.NewElectLeadersResponseTopic()
				item.Topic = t.Topic
				for _, index := range t.Partitions {
					p := kmsg.NewElectLeadersResponseTopicPartition()
					p.Partition, p.ErrorCode, p.ErrorMessage = index, f.code, f.message
					item.Partitions = append(item.Partitions, p)
				}
				resp.Topics = append(resp.Topics, item)
			}
		},
		forwarded: true,
		says:      func(resp *kmsg.ElectLeadersResponse, code int16) bool { return resp.ErrorCode == code },
	}
}
