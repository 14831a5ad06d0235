package replica

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/barrier"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// untierScene has one broker, whose records below offset 10 are remote. The test is the controller.
type untierScene struct {
	*cluster
	isTiered bool
	barriers []func(*kmsg.AlterPartitionResponse, error) // that await a response
}

func newUntierScene(t *testing.T) *untierScene {
	s := &untierScene{isTiered: true}
	s.cluster = newCluster(t, 1, func(cfg *Config) {
		cfg.LogConfig = func(event.Partition) storage.LogConfig {
			c := storage.DefaultLogConfig()
			c.Tiered = s.isTiered
			return c
		}
	})
	s.alter = func(_ *testNode, _ *kmsg.AlterPartitionRequest,
		done func(*kmsg.AlterPartitionResponse, error),
	) {
		s.barriers = append(s.barriers, done)
	}
	s.offload(10)
	return s
}

func (s *untierScene) do(f func(*Partition)) {
	s.nodes[1].loop.Post(func() { f(s.nodes[1].partition()) })
	s.run(time.Second)
}

func (s *untierScene) offload(end int64) {
	state := storage.BareRemoteState()
	state.End = end
	s.do(func(p *Partition) { _ = p.log.StartAfterRemote(state, ignoreResult) })
}

func (s *untierScene) setTiered(is bool) {
	s.isTiered = is
	s.do((*Partition).onConfigChanged)
}

// respond gives the oldest barrier an offset that the broker reaches with catchUp.
func (s *untierScene) respond() {
	s.Helper()
	if len(s.barriers) == 0 {
		s.Fatal("the broker has requested no barrier")
	}
	resp, done := kmsg.NewPtrAlterPartitionResponse(), s.barriers[0]
	s.barriers = s.barriers[1:]
	barrier.SetOffset(resp, s.image.Offset()+1)
	s.do(func(*Partition) { done(resp, nil) })
}

func (s *untierScene) catchUp() {
	s.image.SetOffset(s.image.Offset()+1, 1)
	s.publish(1)
	s.run(time.Second)
}

func (s *untierScene) expectStart(want int64) {
	s.Helper()
	if got := s.nodes[1].partition().log.LogStartOffset(); got != want {
		s.Fatalf("the log starts at %d, want %d", got, want)
	}
}

func TestDisabledTieringMovesTheLogStartOnlyAfterABarrier(t *testing.T) {
	s := newUntierScene(t)
	s.setTiered(false)
	s.respond()
	s.expectStart(0)
	s.catchUp()
	s.expectStart(10)
}

func TestStaleDisablingKeepsTheLogStart(t *testing.T) {
	s := newUntierScene(t)
	s.setTiered(false)
	s.respond()
	s.setTiered(true)
	s.catchUp()
	s.expectStart(0)
}

func TestBarrierConfirmsNothingThatHappenedAfterItsRequest(t *testing.T) {
	for want, meanwhile := range map[int64]func(*untierScene){
		10: func(s *untierScene) { s.setTiered(true); s.setTiered(false) },
		20: func(s *untierScene) { s.offload(20) },
	} {
		s := newUntierScene(t)
		s.setTiered(false)
		meanwhile(s)
		s.respond()
		s.catchUp()
		s.expectStart(0)
		s.respond()
		s.catchUp()
		s.expectStart(want)
	}
}

func TestControllerWithoutBarriersLetsTieringEnd(t *testing.T) {
	s := newUntierScene(t)
	s.setTiered(false)
	s.do(func(*Partition) { s.barriers[0](kmsg.NewPtrAlterPartitionResponse(), nil) })
	s.expectStart(10)
}
