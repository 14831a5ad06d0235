package controller

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/internal/handover"
	"github.com/lockstep/lockstep/core/internal/statelimit"
)

func TestRegistrationsHaveALimitOfTheirOwn(t *testing.T) {
	const nodes = minRegistrationRoom / reservedPerNode
	w := newWorld(t, func(c *Config) { c.Voters = []int32{self} })
	w.env.State = statelimit.NewLedger(&w.loop, w, 1) // no room for the clients' state
	for id := range int32(nodes) {
		w.register(registration(id, 1))
	}
	broker := func(id int32, rackBytes int) int16 {
		req := registration(id, 2)
		req.Rack = new(strings.Repeat("r", rackBytes))
		return got(w, w.RegisterBroker, req).ErrorCode
	}
	controller := func(id int32) int16 {
		req := &kmsg.ControllerRegistrationRequest{ControllerID: id}
		return got(w, w.RegisterController, req).ErrorCode
	}
	expect := func(what string, code, want int16) {
		if code != want {
			t.Errorf("%s got error %d, want %d", what, code, want)
		}
	}
	rejected := kerr.PolicyViolation.Code
	expect("a new broker", broker(nodes, 0), rejected)
	expect("a new controller", controller(self+1), rejected)
	expect("a known broker with a new rack", broker(1, 100), 0)
	expect("a known broker with a huge rack", broker(1, 30_000), rejected)
	got(w, w.UnregisterBroker, &kmsg.UnregisterBrokerRequest{BrokerID: 2})
	if _, isKept := w.recoveries.registered[2]; isKept {
		t.Error("the controller remembers an unregistered broker")
	}
	expect("a broker in place of another", broker(nodes, 0), 0)
	expect("a voter", controller(self), 0)
}

func TestHeartbeatLeavesBoundedState(t *testing.T) {
	const many = 1000
	w := newWorld(t, func(c *Config) { c.FastFailover.Enabled = true })
	w.register(registration(1, 1))
	w.heartbeat(1, func(req *kmsg.BrokerHeartbeatRequest) {
		req.WantFence, req.CordonedLogDirs = true, make([][16]byte, many)
		handover.SetStalledLinks(req, make([]handover.Link, many))
	})
	dirs, links := len(w.img.Broker(1).CordonedDirs), len(w.sessions.byID[1].health.links)
	if dirs > 1 || links == many {
		t.Errorf("the controller keeps %d directories and %d links", dirs, links)
	}
}
