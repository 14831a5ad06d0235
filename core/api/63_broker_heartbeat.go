package api

import (
	"github.com/twmb/franz-go/pkg/kmsg"
)

// BrokerHeartbeat (key 63), versions 0 to 2: a broker says that it lives, and whether it wants to stop (KIP-631).
func brokerHeartbeat() controllerAPI {
	return byController[*kmsg.BrokerHeartbeatRequest, *kmsg.BrokerHeartbeatResponse]{
		needs: isAmongBrokers,
		serve: func(k *call, req *kmsg.BrokerHeartbeatRequest, done func(*kmsg.BrokerHeartbeatResponse)) {
			if k.isOnControllerConnection() {
				k.server.Controller.OnHeartbeatConnection(req.BrokerID, req.BrokerEpoch, k.conn)
			}
			k.server.Controller.BrokerHeartbeat(req, done)
		},
		refuse: func(_ *kmsg.BrokerHeartbeatRequest, resp *kmsg.BrokerHeartbeatResponse, f failure) {
			resp.ErrorCode = f.code
		},
	}
}

// isOnControllerConnection reports whether a request came to a controller on a connection that is
// still open.
func (k *call) isOnControllerConnection() bool {
	return k.server.Controller != nil && k.conn != nil && !k.conn.closed
}
