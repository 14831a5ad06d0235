package replica

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/barrier"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// settingsScene has one broker. The test is the controller.
type settingsScene struct {
	*cluster
	isTiered    bool
	isShort     bool // the retention keeps nothing
	isCompacted bool
	barriers    []func(*kmsg.AlterPartitionResponse, error) // that await a response
}

func newSettingsScene(t *testing.T, isTiered bool) *settingsScene {
	s := &settingsScene{isTiered: isTiered}
	s.cluster = newCluster(t, 1, func(cfg *Config) {
		cfg.Coordination, cfg.Cleaner = true, storage.DefaultCleanerConfig
		cfg.LogConfig = func(event.Partition) storage.LogConfig {
			c := storage.DefaultLogConfig()
			c.Tiered, c.RetentionMs = s.isTiered, -1
			c.Compact, c.MinCleanableRatio = s.isCompacted, 0
			if s.isShort {
				c.RetentionBytes = 0
			}
			return c
		}
	})
	s.alter = func(_ *testNode, _ *kmsg.AlterPartitionRequest,
		done func(*kmsg.AlterPartitionResponse, error),
	) {
		s.barriers = append(s.barriers, done)
	}
	return s
}

// newTieredScene has its records below offset 10 in the remote store.
func newTieredScene(t *testing.T) *settingsScene {
	s := newSettingsScene(t, true)
	s.offload(10)
	return s
}

func (s *settingsScene) do(f func(*Partition)) {
	s.nodes[1].loop.Post(func() { f(s.nodes[1].partition()) })
	s.run(time.Second)
}

func (s *settingsScene) offload(end int64) {
	state := storage.BareRemoteState()
	state.End = end
	s.do(func(p *Partition) { _ = p.log.StartAfterRemote(state, ignoreResult) })
}

func (s *settingsScene) setTiered(is bool) {
	s.isTiered = is
	s.do((*Partition).onConfigChanged)
}

// respond gives the oldest barrier an offset that the broker reaches with catchUp.
func (s *settingsScene) respond() {
	s.Helper()
	if len(s.barriers) == 0 {
		s.Fatal("the broker has requested no barrier")
	}
	resp, done := kmsg.NewPtrAlterPartitionResponse(), s.barriers[0]
	s.barriers = s.barriers[1:]
	barrier.SetOffset(resp, s.image.Offset()+1)
	s.do(func(*Partition) { done(resp, nil) })
}

func (s *settingsScene) catchUp() {
	s.image.SetOffset(s.image.Offset()+1, 1)
	s.publish(1)
	s.run(time.Second)
}

func (s *settingsScene) expectStart(want int64) {
	s.Helper()
	if got := s.nodes[1].partition().log.LogStartOffset(); got != want {
		s.Fatalf("the log starts at %d, want %d", got, want)
	}
}

func TestDisabledTieringMovesTheLogStartOnlyAfterABarrier(t *testing.T) {
	s := newTieredScene(t)
	s.setTiered(false)
	s.respond()
	s.expectStart(0)
	s.catchUp()
	s.expectStart(10)
}

func TestStaleDisablingKeepsTheLogStart(t *testing.T) {
	s := newTieredScene(t)
	s.setTiered(false)
	s.respond()
	s.setTiered(true)
	s.catchUp()
	s.expectStart(0)
}

func TestBarrierConfirmsNothingThatHappenedAfterItsRequest(t *testing.T) {
	for want, meanwhile := range map[int64]func(*settingsScene){
		10: func(s *settingsScene) { s.setTiered(true); s.setTiered(false) },
		20: func(s *settingsScene) { s.offload(20) },
	} {
		s := newTieredScene(t)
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
	s := newTieredScene(t)
	s.setTiered(false)
	s.do(func(*Partition) { s.barriers[0](kmsg.NewPtrAlterPartitionResponse(), nil) })
	s.expectStart(10)
}

func (s *settingsScene) setShort(is bool) {
	s.isShort = is
	s.do((*Partition).onConfigChanged)
}

func TestRetentionDeletesOnlyWhatWasDueWhileItsSettingHeld(t *testing.T) {
	for name, c := range map[string]struct {
		meanwhile func(*settingsScene)
		want      int64
	}{
		"the setting holds":    {func(*settingsScene) {}, 1},
		"the setting is stale": {func(s *settingsScene) { s.setShort(false) }, 0},
		"more records are due": {func(s *settingsScene) {
			s.do(func(p *Partition) { p.log.Roll() })
			s.mustProduce(s.nodes[1], -1, "y")
		}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSettingsScene(t, false)
			s.mustProduce(s.nodes[1], -1, "x")
			s.setShort(true)
			s.do(func(p *Partition) { p.DeleteOldSegments(func() {}) })
			s.respond()
			c.meanwhile(s)
			s.expectStart(0)
			s.catchUp()
			s.expectStart(c.want)
		})
	}
}

func TestRemoteRetentionWaitsForABarrier(t *testing.T) {
	for want, isStale := range map[int64]bool{5: false, 0: true} {
		s, hasMoved := newTieredScene(t), false
		s.do(func(p *Partition) { p.ExpireRemote(func() int64 { return 5 }, func() { hasMoved = true }) })
		s.respond()
		if s.expectStart(0); isStale {
			s.setShort(false)
		}
		s.catchUp()
		if s.expectStart(want); hasMoved == isStale {
			t.Errorf("stale %v: moved %v", isStale, hasMoved)
		}
	}
}

func TestCompactionWaitsForABarrier(t *testing.T) {
	for _, isStale := range []bool{false, true} {
		s := newSettingsScene(t, false)
		n := s.nodes[1]
		s.mustProduce(n, -1, "x")
		s.isCompacted = true
		s.do(func(p *Partition) { p.onConfigChanged(); p.log.Roll() })
		s.run(time.Minute)
		s.respond()
		s.isCompacted = !isStale
		s.do((*Partition).onConfigChanged)
		s.catchUp()
		if isCleaned := n.count(event.CleaningBegan) > 0; isCleaned == isStale {
			t.Errorf("stale %v: compacted %v", isStale, isCleaned)
		}
	}
}

func TestRemoteRetentionDecidesAgainAfterItsBarrier(t *testing.T) {
	for later, want := range map[int64]int64{2: 2, 8: 5} {
		s, expired := newTieredScene(t), int64(5)
		s.do(func(p *Partition) { p.ExpireRemote(func() int64 { return expired }, func() {}) })
		s.respond()
		expired = later
		s.catchUp()
		s.expectStart(want)
	}
}

func TestCopiesExpireOnlyAfterABarrier(t *testing.T) {
	const name = "t-0/truncated/00000000000000000000.to-1.epoch-1.log"
	s := newSettingsScene(t, false)
	n := s.nodes[1]
	s.mustProduce(n, 1, "a")
	s.do(func(p *Partition) { p.log.CopyTail(0, -1, func(storage.TailCopy, error) {}) })
	s.do(func(p *Partition) {
		c := p.log.Config()
		c.HasOwnDefaults, c.RetentionMs = true, 500
		p.log.SetConfig(c)
	})
	for range 2 {
		s.do(func(p *Partition) { p.DeleteOldSegments(func() {}) })
	}
	for len(s.barriers) > 0 {
		if n.disk.Peek(name) == nil {
			t.Fatalf("before a barrier the broker has %v", n.disk.Names())
		}
		s.respond()
		s.catchUp()
	}
	if n.disk.Peek(name) != nil || n.count(event.CopyExpired) != 1 {
		t.Errorf("after the barrier the broker has %v", n.disk.Names())
	}
}
