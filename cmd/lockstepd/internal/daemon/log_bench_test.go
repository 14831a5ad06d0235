package daemon

import (
	"io"
	"testing"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
)

// BenchmarkEventThatNobodyWantsToKnow measures what an event below its logger's level costs on the
// loop: each append has one.
func BenchmarkEventThatNobodyWantsToKnow(b *testing.B) {
	cfg, _, err := config.Parse(nil)
	if err != nil {
		b.Fatal(err)
	}
	log := newEventLog(&node{cfg: cfg, log: newLogger(io.Discard, asText, nil), levels: newLogLevels(nil)})
	e := &event.Event{Kind: event.Appended, Partition: event.Partition{Topic: "t"}}
	for b.Loop() {
		log.Emit(e)
	}
}
