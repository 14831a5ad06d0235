package core

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk/simdisk"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

// quorumStateAfter returns the durable quorum-state after a write to an empty disk.
func quorumStateAfter(t *testing.T, write func(*env.Env, func(error))) []byte {
	t.Helper()
	w := virtual.New(1)
	d := simdisk.New(w.Node(1), 1, simdisk.Options{})
	write(&env.Env{
		Loop: w.Node(1), Disk: d, Event: event.Discard,
		Rand: func(purpose string) *rand.Rand { return virtual.Rand(1, purpose) },
	}, func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	})
	for w.Step() {
	}
	return d.PeekDurable("__cluster_metadata-0/quorum-state")
}

// A voter that took a replaced disk for a new one could vote and lead with an empty log.
func TestFormatRecordsWhetherTheDiskMayReplaceALostOne(t *testing.T) {
	cfg, _, err := config.Parse(nil)
	if err != nil {
		t.Fatal(err)
	}
	for f, mark := range map[*Formatting]func(*env.Env, func(error)){
		{Purpose: ForNewCluster}:                     markNew,
		{Purpose: ForAnyCluster}:                     markReplaced(false),
		{Purpose: ForAnyCluster, Dynamic: true}:      markReplaced(false),
		{Purpose: ForExistingCluster}:                markReplaced(true),
		{Purpose: ForExistingCluster, Dynamic: true}: markReplaced(true),
	} {
		got := quorumStateAfter(t, func(e *env.Env, done func(error)) {
			Format(e, cfg, *f, func(_ storage.MetaProperties, err error) { done(err) })
		})
		if want := quorumStateAfter(t, mark); len(got) == 0 || !bytes.Equal(got, want) {
			t.Errorf("%+v: quorum-state %q, want %q", *f, got, want)
		}
	}
}

func markNew(e *env.Env, done func(error)) { raft.WriteFormatted(e.Disk, done) }

func markReplaced(mustJoin bool) func(*env.Env, func(error)) {
	return func(e *env.Env, done func(error)) { raft.WriteReplaced(e.Disk, mustJoin, done) }
}
