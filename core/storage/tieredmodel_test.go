package storage

import (
	"testing"

	"pgregory.net/rapid"
)

// The model is the list of all batches. Whatever leaves the disk, the log has their epochs,
// producers and transactions, and exports its segments with them.
func TestATieredLogAgreesWithItsWholeHistory(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newTieredScene(t)
		pick := func(from, to int64) int64 { return rapid.Int64Range(from, to).Draw(t, "offset") }
		truncate := func(done func(error)) {
			at := pick(s.log.LocalStartOffset(), s.log.NextOffset())
			s.history = s.between(0, at)
			s.epoch++
			s.log.TruncateTo(at, done)
		}
		t.Repeat(map[string]func(*rapid.T){
			"append": func(*rapid.T) {
				s.epoch += int32(pick(0, 1))
				s.add(s.inTxn(pick(1, 3)), batch(0, 0, 1, int(pick(1, 900)), 1), marker(pick(1, 3), 0, pick(0, 1) == 0))
			},
			"commit":   func(*rapid.T) { s.commit() },
			"offload":  func(*rapid.T) { s.offload(pick(0, s.log.HighWatermark())) },
			"truncate": func(*rapid.T) { s.must("truncate", truncate) },
			"truncate during retention": func(*rapid.T) {
				s.log.SetCopiedUpTo(s.log.HighWatermark())
				ended := false
				s.log.DeleteOldSegments(func(error) { ended = true })
				for range pick(0, 40) {
					s.world.Step()
				}
				s.must("truncate", truncate)
				s.run("retention", &ended)
			},
			"expire": func(*rapid.T) {
				if s.log.hasRemotePart() {
					s.log.AdvanceLogStart(pick(0, s.log.LocalStartOffset()-1))
					s.must("save", s.log.SaveLogStart)
				}
			},
			"export": func(*rapid.T) {
				s.settle(s.log)
				all := s.log.Segments()
				g := all[pick(0, int64(len(all)-1))]
				x, err := s.export(g.Base)
				if (err == nil) != g.Settled {
					t.Fatalf("export of %+v: %v", g, err)
				}
				if err == nil {
					s.verifyExport(x)
				}
			},
			"start after remote": func(*rapid.T) {
				if start, end := s.log.LogStartOffset(), s.log.NextOffset(); start < end {
					state := s.stateAt(start, pick(start+1, end))
					s.history = s.between(0, state.End)
					s.must("start", func(done func(error)) {
						if err := s.log.StartAfterRemote(state, done); err != nil {
							t.Fatal(err)
						}
					})
				}
			},
			"crash": func(*rapid.T) {
				start := s.log.LogStartOffset()
				s.crash()
				s.log.SetConfig(s.config)
				if s.history = s.between(0, s.log.NextOffset()); s.log.LogStartOffset() != start {
					t.Fatalf("log start %d became %d", start, s.log.LogStartOffset())
				}
			},
			"": func(*rapid.T) { s.verify(s.node, s.log) },
		})
	})
}
