package apprun

import (
	"fmt"
	"math"
	"slices"

	"github.com/lockstep/lockstep/internal/apptest/timeline"
	"github.com/lockstep/lockstep/scheduler"
)

// Explain implements appfuzz.Reporter.
func (r *Run) Explain(t timeline.Timeline) (merged, fate timeline.Timeline) {
	var all, about []timeline.Note
	it := r.finding.item
	for _, n := range r.journal.all() {
		if all = append(all, n.Note); it != nil && slices.Contains(n.ids, it.id) {
			about = append(about, n.Note)
		}
	}
	if it == nil {
		return t.With(all), nil
	}
	steps, places := r.stepsOf(it)
	for _, line := range t {
		if line.Kind != timeline.Commit && line.Kind != timeline.Produced && line.IsAbout(places) {
			fate = append(fate, line)
		}
	}
	const most = 20
	fate = fate.With(append(steps, about[:min(len(about), most)]...))
	return t.With(append(all, steps...)), fate[:min(len(fate), 2*most)]
}

// stepsOf returns what the run has seen of a record, and its places in topics.
func (r *Run) stepsOf(it *item) (steps []timeline.Note, places []timeline.Range) {
	add := func(at scheduler.Instant, text string) {
		steps = append(steps, timeline.Note{T: at, Actor: it.id.String(), Kind: timeline.Record, Text: text})
	}
	addPlace := func(p place) {
		places = append(places, timeline.Range{
			Topic: p.Topic, Partition: p.Index, First: p.offset, Last: p.offset,
		})
	}
	for _, p := range it.places {
		add(it.writtenAt, "is written to "+p.String())
		addPlace(p)
	}
	if it.places == nil {
		add(it.writtenAt, "is written to "+it.lane)
	}
	steps = append(steps, r.commitsOf(it)...)
	states := map[txnState]string{
		undecided: ", in a transaction that has not ended", aborted: ", in a transaction that aborts",
	}
	for _, out := range r.ledger.outputs {
		if slices.Contains(out.ids, it.id) {
			add(out.at, "is in "+out.place()+states[out.state])
			addPlace(place{out.partition, out.offset})
		}
	}
	if i := it.lacking(); i >= 0 {
		add(r.ended, fmt.Sprintf("is not in %s when the run ends", r.options.Outputs[i]))
	}
	return steps, places
}

// commitsOf returns each group's first commit after a record, or its acknowledgement. It marks
// those that precede the record's output.
func (r *Run) commitsOf(it *item) (notes []timeline.Note) {
	outputAt := scheduler.Instant(0)
	for _, found := range it.outputs {
		if len(found) == 0 {
			outputAt = math.MaxInt64
		} else {
			outputAt = max(outputAt, r.ledger.outputs[found[0]].at)
		}
	}
	add := func(at scheduler.Instant, text string) {
		n := timeline.Note{T: at, Actor: it.id.String(), Kind: timeline.Record, Text: text}
		// The run sees both up to a tick late. If no output has an id, the setup is wrong instead.
		if at.Add(2*tick) < outputAt && r.ledger.hasIDs() {
			n.Kind, n.Text, n.IsNotable = timeline.EarlyCommit, text+"  <== BEFORE ITS OUTPUT", true
		}
		notes = append(notes, n)
	}
	if it.places == nil && it.consumedAt != 0 {
		add(it.consumedAt, "is acknowledged by the application")
	}
	for _, p := range it.places {
		for _, group := range r.ledger.groups.of(p.Topic) {
			if c := r.ledger.groups.passing(group, p); c != nil {
				add(c.at, fmt.Sprintf("is seen committed: group %s has committed %s", group,
					place{p.Partition, c.offset}))
			}
		}
	}
	return notes
}
