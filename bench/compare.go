package main

import (
	"fmt"
	"io"
	"slices"
)

// otherBuild is the server of --before.
const otherBuild = "before"

// tolerance is the percentage by which a figure may be worse than that of the other build.
const tolerance = 5

// direction is 1 if a higher value is slower, and -1 if it is faster. It is 0 for sizes, quotients
// and the speed of anything but the server.
func (f figure) direction() float64 {
	ofOthers := []string{
		plainFsync.name, plainDownload.name, plainRoundTrip.name, consumerCPU.name, storeCPU.name,
		crcPass.name,
	}
	if slices.Contains(ofOthers, f.name) || f.isLimit() {
		return 0
	}
	switch f.unit {
	case "s", "ms", "µs", "s/GB", ofCore:
		return 1
	case "MB/s", "/s":
		return -1
	}
	return 0
}

// slowerTable has a line for each figure whose median is worse than the other build's by more than
// the tolerance. It also returns the number of rows that both builds have run.
func (r *report) slowerTable(rows []row) (t table, compared int) {
	t = table{{"Row", "Figure", lockstepd, otherBuild, "Worse by", "Ranges"}}
	for _, row := range rows {
		own, other := r.of(row.Name, lockstepd), r.of(row.Name, otherBuild)
		if len(own) == 0 || len(other) == 0 || own[0].Command != other[0].Command {
			continue
		}
		compared++
		for _, f := range row.figures {
			a, b := f.sample(own), f.sample(other)
			worse := f.direction() * quotient(100*(a.median()-b.median()), b.median())
			if worse <= tolerance {
				continue
			}
			ranges := "apart"
			if len(a) == 1 {
				ranges = "one round"
			} else if a[0] <= b[len(b)-1] && b[0] <= a[len(a)-1] {
				ranges = "overlap"
			}
			t = append(t, []string{row.Name, f.name, r.cell(row.Name, lockstepd, f),
				r.cell(row.Name, otherBuild, f), number(worse) + " %", ranges})
		}
	}
	return t, compared
}

func (r *report) printSlower(w io.Writer, rows []row) {
	t, compared := r.slowerTable(rows)
	if compared == 0 {
		return
	}
	fmt.Fprintf(w,
		"%d of %d rows ran on both builds. Figures more than %d %% slower than before: %d.\n",
		compared, len(rows), tolerance, len(t)-1)
	if len(t) > 1 {
		fmt.Fprintln(w, t.aligned())
	}
}
