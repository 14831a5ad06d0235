package apprun

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
)

// ledger has the input records of a run, and what has become of each.
type ledger struct {
	options *Options
	groups  *groups
	items   []*item // by id, from 1; nil for an id that was skipped
	// outputs are the records of the output topics, or the lines of the standard output.
	outputs []sighting
	// otherTopics have records, and are neither inputs nor outputs.
	otherTopics []string
}

// item is an input record, or with Options.Join one record in each input.
type item struct {
	id   id
	turn int // among the records of its topic, from 0
	// lane names the part of the input that has the record, and has an order: a partition, or what
	// one instance gets.
	lane      string
	places    []place // none for a line or a request
	instance  int     // from 1, for a line or a request
	writtenAt scheduler.Instant

	// consumedAt is when the committed offsets of all groups had passed the record, or when an
	// instance acknowledged it. It is 0 before.
	consumedAt scheduler.Instant
	lateGroup  string  // that has not committed it, if one is known
	outputs    [][]int // by Options.Outputs, the indexes of the committed outputs that have it
}

func newItem(n id, o *Options) *item {
	return &item{id: n, turn: int(n) - 1, outputs: make([][]int, len(o.Outputs))}
}

// place is where a record is in a topic.
type place struct {
	event.Partition
	offset int64 // -1 until it is there
}

func (p place) String() string { return fmt.Sprintf("%s@%d", p.Partition, p.offset) }

// place is where a record is in the input.
func (it *item) place() string {
	if it.places == nil {
		return it.lane
	}
	return it.places[0].String()
}

// lacking returns the first output without the record, or -1.
func (it *item) lacking() int {
	return slices.IndexFunc(it.outputs, func(found []int) bool { return len(found) == 0 })
}

// repeated returns the record's copies in the first output that has several, or nil.
func (it *item) repeated() []int {
	if i := slices.IndexFunc(it.outputs, func(found []int) bool { return len(found) > 1 }); i >= 0 {
		return it.outputs[i]
	}
	return nil
}

func (l *ledger) item(n id) *item {
	if int(n) > len(l.items) {
		return nil
	}
	return l.items[n-1]
}

// inputs returns the records that have reached the input.
func (l *ledger) inputs() []*item {
	return slices.DeleteFunc(slices.Clone(l.items), func(it *item) bool {
		return it == nil || slices.ContainsFunc(it.places, func(p place) bool { return p.offset < 0 })
	})
}

// setOutputs links the outputs and the records.
func (l *ledger) setOutputs(outputs []sighting) {
	l.outputs = outputs
	for _, it := range l.items {
		if it != nil {
			for i := range it.outputs {
				it.outputs[i] = it.outputs[i][:0]
			}
		}
	}
	for i, out := range outputs {
		for _, n := range out.ids {
			if it := l.item(n); it != nil && out.state == committed {
				it.outputs[out.output] = append(it.outputs[out.output], i)
			}
		}
	}
}

// isHandled reports whether a record shows that the application works. A producer must acknowledge
// it. A commit proves nothing if there is an output: that may come from another group, or an outbox.
func (l *ledger) isHandled(it *item) bool {
	if o := l.options; !o.readsTopic() || o.Outputs == nil {
		return it.consumedAt != 0
	}
	return it.lacking() < 0
}

// isMissing reports whether the guarantee still needs something for a record.
func (l *ledger) isMissing(it *item) bool {
	switch o := l.options; {
	case o.Outputs == nil:
		return it.consumedAt == 0
	case !o.readsTopic() && it.consumedAt == 0: // the producer has promised nothing
		return false
	}
	return l.options.Expect.forbidsLoss() && it.lacking() >= 0
}

func (l *ledger) hasIDs() bool {
	return slices.ContainsFunc(l.outputs, func(s sighting) bool { return s.ids != nil })
}

// refused counts the lines or requests that no instance has acknowledged.
func (l *ledger) refused() int {
	return len(l.filter(func(it *item) bool { return it.places == nil && it.consumedAt == 0 }))
}

func (l *ledger) filter(holds func(*item) bool) []*item {
	return slices.DeleteFunc(l.inputs(), func(it *item) bool { return !holds(it) })
}

// progress grows when the application does something for the first time.
func (l *ledger) progress() (steps int) {
	for _, it := range l.filter(l.isHandled) {
		if steps++; it.lacking() < 0 {
			steps++
		}
	}
	return steps
}

func (s *sighting) place() string {
	if s.offset < 0 {
		return "the output of " + s.stream
	}
	return fmt.Sprintf("%s@%d", s.stream, s.offset)
}
