package main

import (
	"encoding/json"
	"fmt"
	"runtime"
	"slices"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/recorded"
)

// report is what goes to the JSON file.
type report struct {
	Commands []string // the run, and those that were merged into it
	Go       string
	Kafka    string `json:",omitzero"` // its version
	CPUs     int
	Hardware string
	Time     time.Time
	Scale    float64
	Complete []string // rows that all their servers have finished
	Failures []failure
	Results  []result
}

// idle is a result of the startup row, under the keys that readers of the JSON file know.
type idle struct {
	Server        string
	StartMs       int64
	ResidentBytes int64
	CPUMsPerSec   float64
}

// MarshalJSON adds the key Idle.
func (r report) MarshalJSON() ([]byte, error) {
	type fields report // without this method
	all := struct {
		fields
		Idle []idle
	}{fields: fields(r)}
	for _, m := range r.Results {
		if m.Row == startupRow {
			all.Idle = append(all.Idle,
				idle{m.Server, int64(m.StartSeconds * 1e3), int64(m.ResidentMB * 1e6), m.CPUMsPerSecond})
		}
	}
	return json.Marshal(all)
}

// failure is a row that did not run on a server.
type failure struct{ Row, Server, Error string }

// openReport begins a report, or continues the one in the JSON file.
func openReport(o *options) (*report, error) {
	if _, err := procBytes("meminfo", "MemTotal"); err != nil {
		return nil, fmt.Errorf("the benchmarks need Linux: %w", err)
	}
	r := &report{
		Go: runtime.Version(), CPUs: runtime.NumCPU(), Time: time.Now(), Scale: o.scale,
		Kafka:    kafkaVersion(o.kafkaLib),
		Hardware: recorded.Hardware(),
	}
	if !o.merge {
		return r, nil
	}
	var earlier report
	if err := recorded.Read(o.out, &earlier); err != nil {
		return nil, fmt.Errorf("--merge needs the results in %s: %w", o.out, err)
	}
	if earlier.Scale != r.Scale || earlier.Hardware != r.Hardware {
		return nil, fmt.Errorf("--merge: %s is of scale %g on %s, this run of scale %g on %s",
			o.out, earlier.Scale, earlier.Hardware, r.Scale, r.Hardware)
	}
	if earlier.Kafka == "" {
		earlier.Kafka = r.Kafka
	}
	return &earlier, nil
}

// of is the results of a row on a server.
func (r *report) of(row, server string) (results []result) {
	for _, m := range r.Results {
		if m.Row == row && m.Server == server {
			results = append(results, m)
		}
	}
	return results
}

func (r *report) hasFailed(row, server string) bool {
	return slices.ContainsFunc(r.Failures, failureOf(row, server))
}

// hasRun reports whether a row has a result or a failure on one of the servers.
func (r *report) hasRun(row string, servers []string) bool {
	return slices.ContainsFunc(servers, func(server string) bool {
		return len(r.of(row, server)) > 0 || r.hasFailed(row, server)
	})
}

func failureOf(row, server string) func(failure) bool {
	return func(f failure) bool { return f.Row == row && f.Server == server }
}

// forget removes what is known of a row on a server.
func (r *report) forget(row, server string) {
	r.Results = slices.DeleteFunc(r.Results, func(m result) bool {
		return m.Row == row && m.Server == server
	})
	r.Failures = slices.DeleteFunc(r.Failures, failureOf(row, server))
	r.Complete = slices.DeleteFunc(r.Complete, func(name string) bool { return name == row })
}
