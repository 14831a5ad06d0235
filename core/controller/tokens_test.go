package controller

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/metadata"
)

func TestTokensExpireOnlyByAConfirmedClock(t *testing.T) {
	w := newWorld(t, func(c *Config) { c.Tokens.Secret, c.Tokens.Sweep = "secret", time.Second })
	isConfirmed := false
	w.env.IsClockConfirmed = func() bool { return isConfirmed }
	expired := &metadata.DelegationTokenRecord{ID: "t", Owner: "User:a", Expires: -1}
	w.write([]metadata.Record{expired}, func(error) {})
	for _, isConfirmed = range []bool{false, true} {
		w.loop.advance(time.Second)
		w.commit()
		if isRemoved := w.committed.DelegationToken("t") == nil; isRemoved != isConfirmed {
			t.Errorf("confirmed %t: removed %t", isConfirmed, isRemoved)
		}
	}
}
