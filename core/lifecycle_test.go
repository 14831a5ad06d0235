package core

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/internal/testbroker"
	"github.com/lockstep/lockstep/core/replica"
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
