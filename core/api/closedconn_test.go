package api

import (
	"testing"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/network"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A frame that is never released stays charged to the memory budget.
func TestRequestsOnAClosedConnectionAreReleased(t *testing.T) {
	req := &wire.Request{Body: kmsg.NewPtrMetadataRequest()}
	for name, arrive := range map[string]func(*network.Frame){
		"after the close": func(f *network.Frame) { (&conn{closed: true}).Receive(nil, req, f) },
		"while its writes are read": func(f *network.Frame) {
			(&conn{closed: true, isDraining: true}).Receive(nil, req, f)
		},
		"while it waited in line": func(f *network.Frame) {
			c := &conn{inLine: true}
			c.Receive(nil, req, f)
			c.closed = true
			c.receiveEarly()
		},
	} {
		released := 0
		arrive(network.NewFrame([]byte{0}, func(*network.Frame) { released++ }))
		if released != 1 {
			t.Errorf("a request that arrives %s is released %d times", name, released)
		}
	}
}
