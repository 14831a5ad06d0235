package replica

import (
	"math"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

func TestFetchSessionFollowsTheLeader(t *testing.T) {
	type response struct {
		code int16
		id   int32
	}
	for _, c := range []struct {
		claim string
		from  fetchSession
		resp  response
		want  fetchSession
		ok    bool
	}{
		{"a full fetch opens a session", fetchSession{}, response{0, 7}, fetchSession{7, 1}, true},
		{"a leader without room gives none", fetchSession{}, response{0, 0}, fetchSession{}, true},
		{"an incremental fetch counts on", fetchSession{7, 1}, response{0, 7}, fetchSession{7, 2}, true},
		{"the epoch wraps to 1", fetchSession{7, math.MaxInt32}, response{0, 7}, fetchSession{7, 1}, true},
		{"a leader may end it", fetchSession{7, 5}, response{0, 0}, fetchSession{}, true},
		{"an unknown session is forgotten", fetchSession{7, 5}, response{kerr.FetchSessionIDNotFound.Code, 0}, fetchSession{}, false},
		{"a wrong epoch closes it", fetchSession{7, 5}, response{kerr.InvalidFetchSessionEpoch.Code, 0}, fetchSession{7, 0}, false},
		{"another error closes it", fetchSession{7, 5}, response{kerr.UnknownServerError.Code, 0}, fetchSession{7, 0}, false},
	} {
		s := c.from
		if ok := s.onResponse(c.resp.code, c.resp.id); ok != c.ok || s != c.want {
			t.Errorf("%s: %+v %v, want %+v %v", c.claim, s, ok, c.want, c.ok)
		}
	}
}

func TestFollowerLearnsTheHighWatermarkIfTheEpochChangesDuringItsWrite(t *testing.T) {
	c := newCluster(t, 2, func(cfg *Config) { cfg.DefaultMinISR = 1 })
	a, b := c.nodes[1], c.nodes[2]
	c.change(1, 1)
	c.publish(1)
	c.run(time.Second)
	c.mustProduce(a, 1, "m1")
	b.disk.Freeze()
	c.publish(2)
	c.until("B writes", func() bool { return b.partition().log.NextOffset() == 1 })
	c.change(1, 1)
	c.publish(1, 2)
	c.run(time.Second)
	b.disk.Thaw()
	c.until("B knows the commit", func() bool { return b.partition().log.HighWatermark() == 1 })
}
