package api

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// SaslHandshake (key 17), versions 0 and 1: the client names the mechanism by which it will log in. After version 0 the
// mechanism's messages come without headers (KIP-43), else in SaslAuthenticate (KIP-152). On a connection that is logged in it
// begins another login before the session ends (KIP-368).
func (k *call) saslHandshake() {
	req, resp := k.req.Body.(*kmsg.SASLHandshakeRequest), kmsg.NewPtrSASLHandshakeResponse()
	if k.conn == nil || !k.conn.mayLogIn(req.Version) {
		resp.ErrorCode = kerr.IllegalSaslState.Code
		k.reply(resp)
		return
	}
	resp.SupportedMechanisms = k.conn.arrivedOn.guard.sasl.Mechanisms
	err := k.conn.beginLogin(req.Mechanism, req.Version == 0)
	switch {
	case errors.Is(err, kerr.UnsupportedSaslMechanism):
		resp.ErrorCode = kerr.UnsupportedSaslMechanism.Code
		k.refuseLogin(fmt.Errorf("SASL mechanism %.40q is not enabled on listener %s", req.Mechanism, k.listener), resp)
	case err != nil:
		resp.ErrorCode = kerr.IllegalSaslState.Code
		k.refuseLogin(err, resp)
	default:
		k.reply(resp)
	}
}

func saslHandshakeAPI() descriptor {
	return descriptor{
		handle:  (*call).saslHandshake,
		needs:   free,
		atStart: beforeLogin,
	}
}
