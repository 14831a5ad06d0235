package api

import (
	"github.com/lockstep/lockstep/network"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// SaslAuthenticate (key 36), versions 0 to 2: a message of the mechanism that SaslHandshake has named, and the answer to it. From
// version 1 on the last answer says how long the session lasts (KIP-368).
func (k *call) saslAuthenticate() {
	resp := kmsg.NewPtrSASLAuthenticateResponse()
	if k.conn == nil || !k.conn.login.isUnderWay() {
		why := "SaslAuthenticate needs a SaslHandshake first, on a listener that uses SASL"
		resp.ErrorCode, resp.ErrorMessage = kerr.IllegalSaslState.Code, &why
		k.reply(resp)
		return
	}
	k.conn.goOnWithLogin(k.req.Body.(*kmsg.SASLAuthenticateRequest).SASLAuthBytes, func(answer []byte, err error) {
		switch {
		case err != nil:
			why := "Authentication failed due to invalid credentials with SASL mechanism " + k.conn.login.mechanism
			resp.ErrorCode, resp.ErrorMessage = kerr.SaslAuthenticationFailed.Code, &why
			k.refuseLogin(err, resp)
			return
		case k.req.Token:
			k.replyToken(answer)
			return
		}
		resp.SASLAuthBytes = append([]byte{}, answer...)
		if !k.conn.login.isUnderWay() {
			resp.SessionLifetimeMillis = k.conn.lifetime().Milliseconds()
		}
		k.reply(resp)
	})
}

func saslAuthenticateAPI() descriptor {
	return descriptor{
		handle:  (*call).saslAuthenticate,
		needs:   free,
		atStart: beforeLogin,
	}
}

// replyToken answers a message that came without a header. That to the last message of PLAIN is empty.
func (k *call) replyToken(answer []byte) {
	k.replyChunks([]network.Chunk{{Bytes: append([]byte{}, answer...)}}, nil)
}
