package txn

import (
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/statelimit"
)

func TestChargeForMarkersEndsWhenTheirProducersExpire(t *testing.T) {
	const limit, expiration = 1 << 20, time.Minute
	s := newStage(t, 0)
	s.c.needs.ProducerExpirationMs = expiration.Milliseconds
	ledger := statelimit.NewLedger(s.loop, event.Discard, limit)
	ledger.Serve(application{})
	s.m.gauge = ledger.NewGauge(statelimit.Transactions, s.m.weight)
	p := s.must("init", s.init(nil), nil)

	s.m.get("id").entries = entryCharge{owed: limit, sinceMs: s.m.nowMs()}
	s.world.RunUntil(s.world.Now().Add(expiration / 2))
	if err := s.add(p, 0, 0).err; !errors.Is(err, kerr.ThrottlingQuotaExceeded) {
		t.Fatalf("a transaction without room for the charge: %v", err)
	}
	s.world.RunUntil(s.world.Now().Add(expiration / 2))
	s.must("a transaction after the expiration", s.add(p, 0, 0), nil)
}

type application struct{}

func (application) Identity() (origin, clientID string) { return "User:app", "producer" }
