package main

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestGoalsAreMetMissedOrNotMeasured(t *testing.T) {
	var r report
	for _, rate := range []float64{900, 100, 400} {
		r.Results = append(r.Results, result{Row: "a", Server: lockstepd, MBPerSecond: rate, P99Ms: 3})
	}
	r.Results = append(r.Results, result{Row: "a", Server: kafka, MBPerSecond: 100, P99Ms: 10})
	r.Results = append(r.Results, result{Row: "c", Server: lockstepd, P99Ms: 3},
		result{Row: "c", Server: kafka, MedianMs: 6000, P99Ms: 9000})
	for _, c := range []struct {
		goal
		row, measured, outcome string
	}{
		{atLeastOf(kafka, throughput, 4), "a", "4.00 ×", met},
		{atLeastOf(kafka, throughput, 6), "a", "4.00 ×", missed},
		{atMostOfKafka(p99, 0.5), "a", "0.30 ×", met},
		{atMostOfKafka(p99, 0.2), "a", "0.30 ×", missed},
		{below(p99, 4), "a", "3.0 ms", met},
		{below(p99, 3), "a", "3.0 ms", missed},
		{atLeast(throughput, 400), "a", "400 MB/s", met},
		{atLeast(throughput, 401), "a", "400 MB/s", missed},
		{below(p99, 4).given(atLeast(throughput, 400)), "a", "3.0 ms", met},
		{below(p99, 4).given(atLeast(throughput, 401)), "a", "throughput: 400 MB/s", notMeasured},
		{atLeastOf(kfakeProgram, throughput, 1), "a", "", notMeasured},
		{atMostOfKafka(p99, 0.2), "c", "Apache Kafka did not carry the load", notMeasured},
		{below(p99, 4), "b", "", notMeasured},
	} {
		if measured, outcome := c.check(&r, c.row); measured != c.measured || outcome != c.outcome {
			t.Errorf("%s of %s: %s, %s", c.goal, c.row, measured, outcome)
		}
	}
	if got := r.cell("a", lockstepd, throughput); got != "400 MB/s (100–900)" {
		t.Errorf("the cell is %q", got)
	}
}

func TestRowsThatDidNotRunMeetNoGoal(t *testing.T) {
	var out strings.Builder
	new(report).print(&out, bothBrokers)
	if !strings.Contains(out.String(), "Goals: 0 met, 0 missed") {
		t.Error(out.String())
	}
}

func TestJSONKeepsItsReleasedKeys(t *testing.T) {
	startup := result{Row: startupRow, Server: lockstepd, StartSeconds: 0.5, ResidentMB: 20}
	data, err := json.Marshal(&report{Results: []result{startup}})
	for _, want := range []string{
		`"MBPerSecond":0,"RequestsPerSecond":0,"CPUSecondsPerGB":0,"LoopBusyShare":0`,
		`"Idle":[{"Server":"lockstepd","StartMs":500,"ResidentBytes":20000000,"CPUMsPerSec":0}]`,
	} {
		if !strings.Contains(string(data), want) {
			t.Errorf("%s lacks %s: %v", data, want, err)
		}
	}
}
