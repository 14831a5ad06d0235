package core

import (
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/internal/testbroker"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/disk"
)

// lastReset is a timer that only remembers its delay.
type lastReset struct{ delay time.Duration }

func (*lastReset) Stop() bool              { return true }
func (r *lastReset) Reset(d time.Duration) { r.delay = d }

func TestABrokerThatWaitsForTheControllerSendsItsNextHeartbeatEarly(t *testing.T) {
	cfg, _, err := config.Parse(nil)
	if err != nil {
		t.Fatal(err)
	}
	node := testbroker.New(t)
	node.Open(replica.DefaultConfig(1))
	for name, c := range map[string]struct {
		state lifecycle
		resp  kmsg.BrokerHeartbeatResponse
		want  time.Duration
	}{
		"serving":  {want: cfg.HeartbeatInterval},
		"fenced":   {resp: kmsg.BrokerHeartbeatResponse{IsFenced: true}, want: catchUpInterval},
		"stopping": {state: lifecycle{released: func() {}}, want: catchUpInterval},
		"urgent":   {state: lifecycle{urgent: true}, want: 0},
		"the controller has moved": {
			resp: kmsg.BrokerHeartbeatResponse{ErrorCode: kerr.NotController.Code},
			want: 2 * catchUpInterval,
		},
	} {
		l, timer := &c.state, &lastReset{-1}
		l.broker, l.timer = &Broker{env: *node.Env, cfg: cfg, replicas: node.Replicas}, timer
		if l.onHeartbeat(&c.resp, nil, 0); timer.delay != c.want {
			t.Errorf("%s: the next heartbeat leaves after %v, want %v", name, timer.delay, c.want)
		}
	}
}

func TestABrokerStopsOnlyIfItCannotReportAFailedLogDirectory(t *testing.T) {
	for _, hasController := range []bool{true, false} {
		w := startVoters(t, 3)
		b := w.nodes[0]
		if !hasController {
			w.world.Node(1).Pause()
			w.world.Node(2).Pause()
			w.run(10 * time.Second)
		}
		b.env.Loop.AfterFunc(0, func() { b.onLogDirOffline(disk.ErrIO) })
		if w.run(b.cfg.LogDirFailureTimeout - time.Second); b.Failure() != nil {
			t.Fatalf("the broker has stopped before the timeout: %v", b.Failure())
		}
		if w.run(2 * time.Second); errors.Is(b.Failure(), disk.ErrIO) == hasController {
			t.Errorf("with a controller: %t; failure: %v", hasController, b.Failure())
		}
	}
}
