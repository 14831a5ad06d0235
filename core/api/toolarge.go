package api

import (
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
)

// rejectTooLarge ends a request that exceeds a limit of package wire and was therefore not decoded.
// If the response has error codes only for single topics or partitions, the broker closes the
// connection, as Kafka does for a request that it cannot parse.
func (k *call) rejectTooLarge() {
	why := k.req.Exceeded.Error()
	k.conn.complain(why)
	resp := wire.ErrorResponse(k.req.Key, k.req.Version, kerr.InvalidRequest.Code, why)
	if resp != nil {
		k.reply(resp)
		return
	}
	k.disconnect()
}
