package timeline

import (
	"cmp"
	"slices"

	"github.com/lockstep/lockstep/scheduler"
)

// entry is an event before folding.
type entry struct {
	at      scheduler.Instant
	client  string
	kind    Kind
	weight  weight
	offsets offsets
	records int
	failed  failedCall // of an error
	// An entry for several events has the number of the others, and the last one's time. It
	// folds with no other entry.
	repeats int
	until   scheduler.Instant
	// say writes the text for the sum of the folded entries. Entries fold if they have the same
	// text for no offsets and no records.
	say func(o offsets, records int) string
}

type failedCall struct {
	call *call
	code int16
}

func text(s string) func(offsets, int) string { return func(offsets, int) string { return s } }

func (b *builder) add(e entry) { b.entries = append(b.entries, e) }

// fold sorts entries by time, and merges like entries of one client. No line spans the begin of a
// fault or a notable rebalance, and no routine line spans a line of its client that matters more.
func fold(entries []entry) Timeline {
	slices.SortStableFunc(entries, func(a, b entry) int { return cmp.Compare(a.at, b.at) })
	type likeness struct {
		client, text string
		weight       weight
		period       int
	}
	var sums []entry
	lines, open := Timeline{}, map[likeness]int{}
	periods := map[string]int{} // by client id
	for _, e := range entries {
		if e.weight >= notable && (e.kind == Fault || e.kind == Rebalance) {
			clear(open)
		}
		like := likeness{client: e.client, text: e.say(nil, 0), weight: e.weight}
		if e.weight == routine {
			like.period = periods[e.client]
		}
		if i, ok := open[like]; ok && e.repeats == 0 && e.kind != Assignment && e.kind != Rebalance {
			sums[i].offsets = append(sums[i].offsets, e.offsets...)
			sums[i].records += e.records
			lines[i].Count++
			lines[i].Until = e.at
			continue
		}
		if e.weight >= notable {
			periods[e.client]++
		}
		open[like], e.offsets = len(lines), slices.Clone(e.offsets)
		sums = append(sums, e)
		lines = append(lines, Line{
			T: e.at, Until: e.until, Count: 1 + e.repeats, Client: e.client, Kind: e.kind,
			weight: e.weight,
		})
	}
	for i, sum := range sums {
		o := sum.offsets.latest()
		if sum.kind != Commit && sum.kind != CommitFailed {
			o = sum.offsets.merged()
		}
		lines[i].Offsets, lines[i].Text = o, sum.say(o, sum.records)
		if sum.kind == Leader {
			lines[i].Offsets = nil // they only stand for their partitions
		}
	}
	return lines
}
