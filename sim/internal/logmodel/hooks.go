package logmodel

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/internal/inspect"
)

// Hooks are the moments at which checkers look at the model. The functions of a hook run in the
// order in which they were added.
type Hooks struct {
	Event Hook[*Node, *event.Event] // every event, before all other hooks

	// The events of a node, and those of its replicas, before and after the model applies them.
	// After leaves out an event that no log could have had.
	BeforeNode, AfterNode [event.NumKinds]Hook[*Node, *event.Event]
	Before, After         [event.NumKinds]Hook[*Replica, *event.Event]

	// These hooks run while the model applies an event.

	Appending      Hook[*Replica, Append]
	VotersChanging Hook[*Replica, []int32]     // a leader appends another set of voters
	Disagreeing    Hook[*Replica, int64]       // a leader commits another record at an offset
	Elected        Hook[*Replica, Election]    // before the model forgets what the leader lacks
	TxnEnded       Hook[*Partition, TxnEnd]    // a marker is committed
	Deciding       Hook[*Partition, *Decision] // a record of __transaction_state is committed
	LogStartMoving Hook[*Replica, int64]
	Replacing      Hook[*Replica, Replacement] // a cleaner replaces segments
	Cleaning       Hook[*Replica, CleanedSlot] // and each batch in them
	Crashing       Signal[*Node]
	PowerLost      Hook[*Replica, int64] // with the end of what is fsynced
	Recovering     Hook[*Replica, *Recovery]

	// These hooks run at the end of a turn, when a node's state is consistent.

	ImageCommitted     Signal[*metadata.Image]
	Registered         Hook[*Partition, *metadata.Partition] // a new partition epoch is committed
	LeaderKnown        Hook[*Replica, *metadata.Partition]   // with the leader's own metadata
	LeaderOpen         Hook[*Replica, inspect.Replica]
	HighWatermarkMoved Signal[*Replica]
	// before and after the model takes the log's offsets
	Opening, Opened  Hook[*Replica, inspect.Replica]
	LogStartChanged  Hook[*Replica, inspect.Replica]
	EpochsChanged    Hook[*Replica, inspect.Replica]
	ProducersChanged Hook[*Replica, inspect.Replica]

	Audit Hook[*Replica, inspect.Replica] // at the end of the run
}

// Hook is the functions that are called with a subject and a detail. It has no methods, because the
// compiler would build them again in each package that can reach Hooks.
type Hook[S, D any] []func(S, D)

// Signal is a Hook without a detail.
type Signal[S any] []func(S)

// Add appends a function to a Hook or a Signal.
func Add[H ~[]F, F any](hook *H, f F) { *hook = append(*hook, f) }

func call[S, D any](h Hook[S, D], subject S, detail D) {
	for _, f := range h {
		f(subject, detail)
	}
}

func signal[S any](h Signal[S], subject S) {
	for _, f := range h {
		f(subject)
	}
}
