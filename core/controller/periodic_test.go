package controller

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/internal/loginfo"
	"github.com/lockstep/lockstep/core/metadata"
)

func TestNewControllerRemovesExpiredTokensOncePerInterval(t *testing.T) {
	w := newWorld(t, func(c *Config) { c.Tokens.Secret, c.Tokens.Sweep = "secret", time.Second })
	w.failOver(3)
	for _, id := range []string{"a", "b", "c"} {
		expired := &metadata.DelegationTokenRecord{ID: id, Owner: "User:a", Expires: -1}
		w.write([]metadata.Record{expired}, func(error) {})
		w.loop.advance(time.Second)
		w.commit()
		if w.committed.DelegationToken(id) != nil {
			t.Fatalf("token %s has outlasted a sweep", id)
		}
	}
}

func TestNewControllerElectsUncleanlyOnlyAfterTheSessionOfAnEarlierFence(t *testing.T) {
	s := newSite(t, func(s *site) {
		s.cfg.UncleanLeaderElection = true
		s.logs[3] = loginfo.Log{EndOffset: 5, Epochs: []loginfo.Epoch{{}}}
	})
	s.alter("t", []int32{1, 2})
	s.kill(1)
	s.heartbeat(2, func(r *kmsg.BrokerHeartbeatRequest) { r.WantFence = true })
	s.failOver(3)
	pass := func(seconds int) {
		for range seconds {
			s.beat(3)
			s.pass(time.Second)
		}
	}
	pass(8)
	s.expect("t", -1, nil, []int32{1, 2})
	pass(2)
	s.expect("t", 3, []int32{3}, nil)
}
