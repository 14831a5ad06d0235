package run

import (
	"cmp"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/trace"
)

func entryOf(node int32, e *event.Event) trace.Entry {
	return trace.Entry{
		Kind: e.Kind.String(), Node: node, Peer: e.Peer, Partition: e.Partition.String(), Offset: e.Offset, Len: e.Len,
		Epoch: e.Epoch, Note: cmp.Or(e.Note, e.Subject()),
	}
}

func (r *run) trace(e trace.Entry) {
	e.Seq, e.Cause, e.T = r.world.Cause(), r.world.Parent(), r.world.Now()
	r.options.Trace.Trace(&e)
}

// Note traces what is not an event of the core.
func (r *run) Note(node int32, kind, note string) {
	r.sightings.seeNote(kind)
	if r.options.Trace != nil {
		r.trace(trace.Entry{Kind: kind, Node: node, Peer: -1, Offset: -1, Epoch: -1, Note: note})
	}
}

func (r *run) phase(name string) { r.Note(-1, "phase", name) }
