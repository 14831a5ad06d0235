package apprun

import (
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
	place := func(topic string, partition int32, offset int64) {
		places = append(places, timeline.Range{
			Topic: topic, Partition: partition, First: offset, Last: offset,
		})
	}
	add(it.writtenAt, "is written to "+r.ledger.placeOf(it))
	place(r.options.Input, int32(it.lane), it.offset)
	if it.consumedAt != 0 && r.options.readsTopic() {
		add(it.consumedAt, "is below the group's committed offset")
	} else if it.consumedAt != 0 {
		add(it.consumedAt, "is acknowledged by the application")
	}
	states := map[txnState]string{
		undecided: ", in a transaction that has not ended", aborted: ", in a transaction that aborts",
	}
	for _, out := range r.ledger.outputs {
		if slices.Contains(out.ids, it.id) {
			add(out.at, "is in "+out.place()+states[out.state])
			place(r.options.Output, out.partition, out.offset)
		}
	}
	if len(it.outputs) == 0 && r.options.Output != "" {
		add(r.ended, "is not in the output when the run ends")
	}
	return steps, places
}
