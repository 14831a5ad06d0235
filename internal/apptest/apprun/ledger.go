package apprun

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/scheduler"
)

// ledger has the input records of a run, and what has become of each.
type ledger struct {
	options *Options
	items   []*item // by id, from 1; nil for an id that was skipped
	// outputs are the records of the output topic, or the lines of the standard output.
	outputs []sighting
}

// item is an input record.
type item struct {
	id        id
	lane      int
	writtenAt scheduler.Instant
	offset    int64 // in the input topic; -1 until it is there, and for a line

	// consumedAt is when the group's committed offset passed the record, or when an instance
	// acknowledged the line. It is 0 before.
	consumedAt scheduler.Instant
	outputs    []int // indexes of the committed outputs that have it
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
		return it == nil || it.offset < 0 && l.options.readsTopic()
	})
}

// setOutputs links the outputs and the records.
func (l *ledger) setOutputs(outputs []sighting) {
	l.outputs = outputs
	for _, it := range l.items {
		if it != nil {
			it.outputs = it.outputs[:0]
		}
	}
	for i, out := range outputs {
		for _, n := range out.ids {
			if it := l.item(n); it != nil && out.state == committed {
				it.outputs = append(it.outputs, i)
			}
		}
	}
}

// isHandled reports whether a record shows that the application works. A producer must acknowledge
// it. If losses are allowed, a commit alone proves nothing.
func (l *ledger) isHandled(it *item) bool {
	switch o := l.options; {
	case !o.readsTopic() || o.Output == "":
		return it.consumedAt != 0
	case !o.Expect.forbidsLoss():
		return len(it.outputs) > 0
	}
	return len(it.outputs) > 0 || it.consumedAt != 0
}

// isMissing reports whether the guarantee still needs something for a record.
func (l *ledger) isMissing(it *item) bool {
	switch o := l.options; {
	case o.Output == "":
		return it.consumedAt == 0
	case !o.readsTopic() && it.consumedAt == 0: // the producer has promised nothing
		return false
	}
	return l.options.Expect.forbidsLoss() && len(it.outputs) == 0
}

func (l *ledger) filter(holds func(*item) bool) []*item {
	return slices.DeleteFunc(l.inputs(), func(it *item) bool { return !holds(it) })
}

// progress grows when the application does something for the first time.
func (l *ledger) progress() (steps int) {
	for _, it := range l.filter(l.isHandled) {
		steps += 1 + min(len(it.outputs), 1)
	}
	return steps
}

func (l *ledger) laneName(lane int) string {
	if l.options.readsTopic() {
		return fmt.Sprintf("%s-%d", l.options.Input, lane)
	}
	return fmt.Sprintf("the input of instance-%d", lane+1)
}

// placeOf is where a record is in the input.
func (l *ledger) placeOf(it *item) string {
	if it.offset < 0 {
		return l.laneName(it.lane)
	}
	return fmt.Sprintf("%s@%d", l.laneName(it.lane), it.offset)
}

func (s *sighting) place() string {
	if s.offset < 0 {
		return "the output of " + s.stream
	}
	return fmt.Sprintf("%s@%d", s.stream, s.offset)
}
