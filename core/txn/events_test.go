package txn

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/twmb/franz-go/pkg/kerr"
)

// eventTexts is a sink that keeps the text form of events.
type eventTexts []string

func (all *eventTexts) Emit(e *event.Event) { *all = append(*all, e.String()) }

func TestATransactionEmitsHowItEndsAndALoadEmitsNothing(t *testing.T) {
	const id = ` transactional-id="id" producer=1001`
	for want, end := range map[string]func(*stage, Producer){
		"transaction-committed" + id: func(s *stage, p Producer) {
			s.must("commit", s.end(p, true, 2), nil)
		},
		"transaction-aborted" + id + " reason=requested": func(s *stage, p Producer) {
			s.must("abort", s.end(p, false, 2), nil)
		},
		"transaction-aborted" + id + " reason=fenced": func(s *stage, _ Producer) {
			s.must("init", s.init(nil), kerr.ConcurrentTransactions)
		},
		"transaction-aborted" + id + " reason=transaction-timeout": func(s *stage, _ Producer) {
			s.world.RunUntil(s.world.Now().Add(62 * time.Second))
			s.commit()
		},
	} {
		s, got := newStage(t, 2), &eventTexts{}
		s.c.env.Event = got
		p := s.must("init", s.init(nil), nil)
		s.must("add", s.add(p, 2, 0), nil)
		s.must("add", s.add(p, 2, 1), nil)
		end(s, p)
		s.crash()
		s.commit()
		s.answerMarkers(0)
		all := []string{
			"transaction-began" + id + " epoch=0 len=1", want + " epoch=0 len=2",
			"transaction-completed" + id + " epoch=1 len=2",
		}
		if !slices.Equal(*got, all) {
			t.Errorf("got %q, want %q", *got, all)
		}
	}
}
