package timeline

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/words"
)

// describeProduces says what became of each record that a client has sent.
func (b *builder) describeProduces() {
	// A batch is one event, so its records with a like outcome become one entry.
	type outcome struct {
		last *attempt
		text string
	}
	index := map[outcome]int{}
	for _, tries := range b.produces.histories() {
		e, ok := b.describeRecord(tries)
		if !ok {
			continue
		}
		o := outcome{last: last(tries).attempt}
		if e.kind != Produced {
			o.text = e.say(nil, 0)
		}
		if i, ok := index[o]; ok {
			b.entries[i].offsets = append(b.entries[i].offsets, e.offsets...)
			b.entries[i].records++
			continue
		}
		index[o] = len(b.entries)
		b.add(e)
	}
}

// describeRecord says what became of one record.
func (b *builder) describeRecord(tries []try) (e entry, ok bool) {
	first, final := tries[0], last(tries)
	e = entry{at: final.sent, client: final.client, records: 1, offsets: b.placesOf(tries)}
	switch copies := len(e.offsets); {
	case final.failure == "" && copies == 0:
		return b.describeLost(tries, e)
	case copies > 1:
		e.kind, e.weight = Duplicated, harmful
		e.say = func(o offsets, n int) string {
			return fmt.Sprintf("sends %s again after %s, %s: the log has duplicates, %s",
				words.Count(n, "record"), first.failure, whyNotDeduplicated(final.attempt), o)
		}
	case final.failure != "":
		return b.describeFailed(tries, e)
	case len(tries) > 1:
		e.kind, e.weight = Retried, background
		result := "written once"
		if final.isIn(b.produces.original(final.attempt)) {
			e.kind, result = Deduplicated, "the broker deduplicates the retry"
		}
		e.say = func(o offsets, n int) string {
			return fmt.Sprintf("retries %s after %s: %s, %s", words.Count(n, "record"),
				first.failure, result, o)
		}
	case final.written == nil: // the client sent a batch again that had been acknowledged
		e.kind, e.weight = Deduplicated, background
		e.say = func(o offsets, _ int) string {
			return fmt.Sprintf("repeats %s: the broker deduplicates it", o)
		}
	default:
		e.kind, e.say = Produced, sayProduced
	}
	return e, true
}

// placesOf returns the offsets at which the final logs have a record.
func (b *builder) placesOf(tries []try) (places offsets) {
	for _, t := range tries {
		w := t.written
		if w == nil {
			w = b.produces.original(t.attempt)
		}
		// Consumers should not see a copy that was aborted before the retry.
		if !t.isIn(w) || !w.inLog || w.isAborted() && w.marker.at <= last(tries).sent {
			continue
		}
		if at := (placed{w, w.first + int64(t.index)}).span(); !slices.Contains(places, at) {
			places = append(places, at)
		}
	}
	return places
}

func sayProduced(o offsets, n int) string {
	return fmt.Sprintf("produces %s to %s", words.Count(n, "record"), o.partitions())
}

func whyNotDeduplicated(a *attempt) string {
	if a.producer < 0 {
		return "without idempotence"
	}
	return "as a new batch"
}

// describeLost describes a record that is in no log, although its last try did not fail.
func (b *builder) describeLost(tries []try, e entry) (entry, bool) {
	t := last(tries)
	e.kind, e.weight = Lost, harmful
	original := b.produces.original(t.attempt)
	if w := cmp.Or(t.written, original); t.isIn(w) && !b.logs.has(w) {
		return e, false // its topic was deleted
	}
	if t.Produce.Acks == 0 {
		e.say = func(_ offsets, n int) string {
			return fmt.Sprintf("loses %s with acks=0: not in the log of %s",
				words.Count(n, "record"), t.partition)
		}
		return e, !b.isCutOff(t.call)
	}
	offset, broker := t.offset+int64(t.index), schedule.NodeName(t.conn.broker)
	e.offsets = offsets{span(t.partition, offset, offset)}
	if t.written == nil && (!t.isIn(original) || original.inLog) {
		why := whyNotWritten(tries, original)
		e.say = func(o offsets, n int) string {
			return fmt.Sprintf("loses %s: acknowledged by %s but %s, %s", words.Count(n, "record"),
				broker, why, o)
		}
		return e, true
	}
	acks := "all"
	if t.Produce.Acks == 1 {
		acks = "1"
	}
	e.say = func(o offsets, n int) string {
		return fmt.Sprintf("produces %s with acks=%s, acknowledged by %s and lost later: %s",
			words.Count(n, "record"), acks, broker, o)
	}
	// A record that was acknowledged twice is lost only once.
	return e, original == nil || original.writer == nil || original.writer.failure != ""
}

// whyNotWritten explains an acknowledgement without an append. The original may be nil.
func whyNotWritten(tries []try, original *batch) string {
	const reused = ", because the producer reused the sequence number of "
	switch {
	case original == nil:
		return "not found in the log"
	case last(tries).isIn(original):
		return "not written again" + reused + "an aborted record"
	case slices.ContainsFunc(tries, func(t try) bool { return t.written != nil }):
		return "not written again" + reused + "a different record"
	}
	return "never written" + reused + "a different record"
}

// describeFailed describes a record whose last try was not acknowledged.
func (b *builder) describeFailed(tries []try, e entry) (entry, bool) {
	t := last(tries)
	e.kind, e.weight = ProduceFailed, notable
	result := "written nevertheless, "
	if len(e.offsets) == 0 {
		e.offsets, result = b.writtenByOthers(tries[0]), "another client writes an equal record, "
	}
	if len(e.offsets) == 0 {
		e.weight, result = harmful, "not in the log"
	}
	e.say = func(o offsets, n int) string {
		return fmt.Sprintf("gets %s for %s to %s, and does not retry: %s%s", t.failure,
			words.Count(n, "record"), t.partition.Topic, result, o)
	}
	return e, !b.isCutOff(t.call)
}

// writtenByOthers finds the first equal record that another client id has written after a try, as
// an instance does that takes over a partition.
func (b *builder) writtenByOthers(t try) offsets {
	for _, p := range b.logs.copies()[topicRecord{t.partition.Topic, t.prints[t.index]}] {
		if p.at >= t.sent && p.client != t.client && p.isDecided() {
			return offsets{p.span()}
		}
	}
	return nil
}
