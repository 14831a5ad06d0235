package api

import (
	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/internal/yield"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Envelope (key 58), version 0: a client's request that a broker passes on to the active controller
// (KIP-590). It counts what the client may do that it names, not the broker; who sends envelopes must be a broker.
func (k *call) envelope() {
	req := k.req.Body.(*kmsg.EnvelopeRequest)
	resp := kmsg.NewPtrEnvelopeResponse()
	if !k.server.activeHere() {
		resp.ErrorCode = kerr.NotController.Code
		k.reply(resp)
		return
	}
	from := &client{}
	var err error
	if from.principal, from.byToken, err = auth.ReadPrincipalData(req.RequestPrincipal); err != nil {
		resp.ErrorCode = kerr.PrincipalDeserializationFailure.Code
		k.reply(resp)
		return
	}
	if from.host = config.AddressOf(req.ClientHostAddress); from.host == "" {
		resp.ErrorCode = kerr.InvalidRequest.Code
		k.reply(resp)
		return
	}
	// Later requests do not wait: the broker holds back those of the same client.
	k.pace = yield.For(k.server.Env, len(req.RequestData)/bytesPerStep)
	k.server.serveForwarded(k.pace, req.RequestData, from, func(data []byte, err error) {
		resp.ResponseData, resp.ErrorCode = data, wire.Code(err)
		k.reply(resp)
	})
}

func envelopeAPI() descriptor {
	return descriptor{
		handle: (*call).envelope,
		needs:  isAmongBrokers,
		refuse: refusing(func(_ *kmsg.EnvelopeRequest, resp *kmsg.EnvelopeResponse, err *kerr.Error) {
			resp.ErrorCode = err.Code
		}),
		atStart: onControllerListener,
	}
}
