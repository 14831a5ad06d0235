package api

import (
	"github.com/lockstep/lockstep/core/controller"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// AssignReplicasToDirs (key 73), version 0: a broker tells in which of its log directories replicas are (KIP-858).
func assignReplicasToDirs() controllerAPI {
	return byController[*kmsg.AssignReplicasToDirsRequest, *kmsg.AssignReplicasToDirsResponse]{
		needs: isAmongBrokers,
		serve: decide((*controller.Controller).AssignReplicasToDirs),
		refuse: func(_ *kmsg.AssignReplicasToDirsRequest, resp *kmsg.AssignReplicasToDirsResponse, f failure) {
			resp.ErrorCode = f.code
		},
	}
}
