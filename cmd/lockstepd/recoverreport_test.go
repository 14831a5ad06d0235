package main

import (
	"testing"

	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/wire"
)

func TestRecoverExplainsAControllerWithoutResponse(t *testing.T) {
	wantText(t, survivorState(core.Survivor{Err: wire.ErrDisconnected}), "stopped or unreachable")
	wantText(t, survivorState(core.Survivor{Err: wire.ErrTimeout}), "no response: timed out")
}
