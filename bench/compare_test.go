package main

import "testing"

func TestFiguresThatAreSlowerThanBeforeAreNamed(t *testing.T) {
	r := report{Results: []result{
		{Row: "slower", Server: lockstepd, MBPerSecond: 93, P99Ms: 10, FsyncMs: 9},
		{Row: "slower", Server: lockstepd, MBPerSecond: 95, P99Ms: 14, FsyncMs: 9},
		{Row: "slower", Server: otherBuild, MBPerSecond: 100, P99Ms: 10, FsyncMs: 1},
		{Row: "close", Server: lockstepd, MBPerSecond: 95, P99Ms: 105},
		{Row: "close", Server: otherBuild, MBPerSecond: 100, P99Ms: 100},
		{Row: "faster", Server: lockstepd, MBPerSecond: 200, P99Ms: 1},
		{Row: "faster", Server: otherBuild, MBPerSecond: 100, P99Ms: 10},
		{Row: "two runs", Server: lockstepd, MBPerSecond: 1, Command: 1},
		{Row: "two runs", Server: otherBuild, MBPerSecond: 100},
	}}
	var rows []row
	for _, name := range []string{"slower", "close", "faster", "two runs", "not run"} {
		rows = append(rows, row{Name: name, figures: []figure{throughput, p99, plainFsync}})
	}
	got, compared := r.slowerTable(rows)
	want := table{got[0],
		{"slower", "throughput", "94 MB/s (93–95)", "100 MB/s", "6.0 %", "apart"},
		{"slower", "p99", "12 ms (10–14)", "10 ms", "20 %", "overlap"},
	}
	if compared != 3 || got.aligned() != want.aligned() {
		t.Errorf("%d rows were compared:\n%s", compared, got.aligned())
	}
}
