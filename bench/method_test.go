package main

import (
	"context"
	"io"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestLoadsOfTheReadmeLastLongAndHaveARange(t *testing.T) {
	rows := allRows()
	for _, h := range headlines {
		r := rows[slices.IndexFunc(rows, func(r row) bool { return r.Name == h.row })]
		const fastest = 100e9 // bytes a second
		endsEarly := r.Bytes > 0 && (float64(r.Bytes) < fastest*r.For.Seconds() || r.retention == 0)
		if r.Kind != "" && (r.For < 15*time.Second || endsEarly) {
			t.Errorf("%s ends after %v or %d bytes", r.Name, r.For, r.Bytes)
		}
		if r.roundsOn(server{program: kafka}, 0) < 2 && r.Kind != endToEndKind {
			t.Errorf("%s has one round", r.Name)
		}
	}
}

func TestKafkaWarmsUpUntilItsCompilersStayIdle(t *testing.T) {
	shares := []float64{0.9, 0.01, 0.5, 0.05, 0.05, 0.05}
	passes := 0
	measure := func(context.Context, *trial) ([]result, error) {
		passes++
		return []result{{Seconds: 1, CompilerShare: shares[passes-1]}}, nil
	}
	o := &options{scale: 1, timeout: time.Hour, longestWarmUp: time.Hour, stdout: io.Discard}
	warming := trial{
		row: &row{warmed: true, measure: measure}, server: server{name: kafka, program: kafka},
		runner: &runner{options: o, clusters: map[string]*cluster{kafka: {}}},
	}
	if err := warming.warmUp(t.Context()); err != nil || passes != 5 {
		t.Errorf("%d passes, %v", passes, err)
	}
}

func TestRowsWithAColdKafkaAreNamed(t *testing.T) {
	r := report{Results: []result{
		{Row: mixedRow, Server: kafka, CompilerShare: 0.5},
		{Row: latencyRow, Server: kafka, CompilerShare: 0.05},
	}}
	var out strings.Builder
	r.printCold(&out, allRows())
	if !strings.Contains(out.String(), mixedRow) || strings.Contains(out.String(), latencyRow) {
		t.Error(out.String())
	}
}

func TestHighestRateIsFoundDespiteAStall(t *testing.T) {
	for limit, least := range map[float64]float64{1: 0, 90: 81, 500: 500, 7000: 6300, 1e9: 64_000} {
		calls := 0
		got := highestRate(500, func(rate float64) bool { calls++; return calls > 1 && rate <= limit })
		if got < least || got > limit {
			t.Errorf("found %g for a server that carries %g", got, limit)
		}
	}
}

func TestPerfTestCountsOnlyWithAllRecords(t *testing.T) {
	const produced = "900 records sent, 1.0 records/sec (1 MB/sec), 2.0 ms avg latency.\n" +
		"1000 records sent, 250.5 records/sec (0.24 MB/sec), 3 ms 99th, 4 ms 99.9th.\n"
	const consumed = "10:00:00:000, 10:00:05:000, 0.97, 0.19, 1000, 200.0, 1008, 3992, 0.24, 250.5\n"
	for _, records := range []int64{900, 1000, 1001} {
		in, errIn := recordRate(produced, producerSummary, records)
		out, errOut := recordRate(consumed, consumerSummary, records)
		complete := records == 1000
		if complete && (in != 250.5 || out != 250.5) || !complete && (errIn == nil || errOut == nil) {
			t.Errorf("%d records: %g, %v; %g, %v", records, in, errIn, out, errOut)
		}
	}
}
