package timeline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/event"
)

// Range is consecutive offsets of a partition.
type Range struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	First     int64  `json:"first"`
	Last      int64  `json:"last"`
}

func span(p event.Partition, first, last int64) Range {
	return Range{p.Topic, p.Index, first, last}
}

func (r Range) partition() event.Partition {
	return event.Partition{Topic: r.Topic, Index: r.Partition}
}

// offsets is a set of offsets.
type offsets []Range

// merged sorts the ranges, and joins those that touch.
func (o offsets) merged() (out offsets) {
	for _, r := range slices.SortedFunc(slices.Values(o), func(a, b Range) int {
		return cmp.Or(a.partition().Compare(b.partition()), cmp.Compare(a.First, b.First))
	}) {
		n := len(out) - 1
		if n >= 0 && out[n].partition() == r.partition() && r.First <= out[n].Last+1 {
			out[n].Last = max(out[n].Last, r.Last)
			continue
		}
		out = append(out, r)
	}
	return out
}

// latest keeps the last range of each partition.
func (o offsets) latest() (out offsets) {
	seen := map[event.Partition]bool{}
	for _, r := range slices.Backward(o) {
		if !seen[r.partition()] {
			seen[r.partition()], out = true, append(out, r)
		}
	}
	return out.merged()
}

// String writes "orders-0@3..5,8 orders-1@2".
func (o offsets) String() string {
	const most = 8
	var b strings.Builder
	for i, r := range o[:min(len(o), most)] {
		if i > 0 && o[i-1].partition() == r.partition() {
			fmt.Fprintf(&b, ",%d", r.First)
		} else {
			fmt.Fprintf(&b, " %s@%d", r.partition(), r.First)
		}
		if r.Last > r.First {
			fmt.Fprintf(&b, "..%d", r.Last)
		}
	}
	if len(o) > most {
		fmt.Fprintf(&b, " and %d more", len(o)-most)
	}
	return strings.TrimPrefix(b.String(), " ")
}

// partitions writes "orders-0 orders-1".
func (o offsets) partitions() string {
	var names []string
	for _, r := range o {
		names = append(names, r.partition().String())
	}
	return list(slices.Compact(names))
}

func list(names []string) string {
	const most = 12
	if len(names) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:most], " "), len(names)-most)
	}
	return strings.Join(names, " ")
}
