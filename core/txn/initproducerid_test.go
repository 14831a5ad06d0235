package txn

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
)

func TestTransactionTimeoutIsFromOneToTheMaximum(t *testing.T) {
	s := newStage(t, 2)
	most, invalid := s.c.cfg.MaxTimeoutMs, kerr.InvalidTransactionTimeout
	for ms, want := range map[int32]error{-1: invalid, 0: invalid, 1: nil, most: nil,
		most + 1: invalid} {
		r := &result{noProducer, errNoAnswer}
		s.c.InitProducerID("id", ms, nil, r.take)
		s.must(fmt.Sprint(ms, " ms"), r, want)
	}
}
