package storage

import (
	"time"

	"github.com/lockstep/lockstep/core/internal/statelimit"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/scheduler"
)

// A timestamp does not tell when a producer last wrote, because it may replay old events. So with
// LogConfig.HasOwnDefaults a producer expires only when it has also been silent by the broker's
// monotonic clock. No file has that time.

// unwatchedSilence is the silence that suffices, while memory is short, for a producer whose appends
// the log has not watched: it has read them from its disk, or fetched them while it caught up.
// Otherwise daily restarts would keep a producer for ever, and a new replica would keep the
// producers of the whole retention time for a day.
const unwatchedSilence = 15 * time.Minute

// silence measures how long the producers of a log have not written.
type silence struct {
	log        *Log
	catchUpEnd int64 // see CatchUpTo
}

// lastHeard is when a log last learned of a producer.
type lastHeard struct {
	at        scheduler.Instant
	isKnown   bool // false: the log has loaded the producer after its last check
	isWatched bool // see unwatchedSilence
}

// CatchUpTo says that the batches below an offset were committed before a log gets them.
func CatchUpTo(l *Log, offset int64) { l.silence.catchUpEnd = offset }

// onAppend follows the append of a producer's batch.
func (s *silence) onAppend(b record.Batch) {
	l := s.log
	if l.config.HasOwnDefaults {
		h := &l.producers.states[b.ProducerID()].heard
		*h = lastHeard{l.env.Loop.Now(), true, h.isWatched || b.BaseOffset() >= s.catchUpEnd}
	}
}

// isLong reports whether the log has not heard of a producer for long enough. The silence of a
// loaded producer begins at the first call, because a start may take long before it serves clients.
func (s *silence) isLong(p *ProducerState) bool {
	l := s.log
	if !l.config.HasOwnDefaults {
		return true
	}
	h, now, leastMs := &p.heard, l.env.Loop.Now(), l.config.ProducerIDExpirationMs
	if !h.isKnown {
		h.at, h.isKnown = now, true
	}
	if !h.isWatched && s.isMemoryShort() {
		leastMs = min(leastMs, unwatchedSilence.Milliseconds())
	}
	return now.Sub(h.at).Milliseconds() >= leastMs
}

// isMemoryShort reports whether the node's state fills a quarter of its limit. That is well before
// the node warns, or deletes old offsets.
func (s *silence) isMemoryShort() bool {
	room := s.log.env.State.Room(statelimit.Producers)
	return room.Limit > 0 && room.Used >= room.Limit/4
}

// keepWatched gives rebuilt producers the times that the log had before the rebuild.
func (s *producers) keepWatched(before []ProducerState) {
	for i := range before {
		if p := s.states[before[i].ProducerID]; p != nil && before[i].heard.isWatched {
			p.heard = before[i].heard
		}
	}
}
