package core

import (
	"cmp"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/internal/metaweight"
	"github.com/lockstep/lockstep/core/internal/statelimit"
	"github.com/lockstep/lockstep/core/metadata"
)

// limitState gives the node its ledger of the state that clients create.
func (b *Broker) limitState(e *env.Env) {
	e.State = statelimit.NewLedger(e.Loop, e.Event, cmp.Or(b.cfg.StateMaxBytes(), e.Memory.State))
}

// countMetadata has the ledger follow the image.
func (b *Broker) countMetadata() {
	if b.env.State == nil {
		return
	}
	gauge := b.env.State.Main(statelimit.Metadata)
	gauge.Watch(func() int64 { return metaweight.OfImage(b.Image()).On(b.cfg.NodeID) })
	b.loader.Subscribe(func(*metadata.Image, *metadata.Delta) { gauge.Touch() })
}

// recountMetadata runs when the node becomes ready, so that no client uses the room of its image.
func (b *Broker) recountMetadata() { b.env.State.Main(statelimit.Metadata).Recount() }

// StateUsage is the memory that the clients' state takes on a node.
type StateUsage = statelimit.Usage

// StateKindUsage is the part of that for one kind.
type StateKindUsage = statelimit.KindUsage
