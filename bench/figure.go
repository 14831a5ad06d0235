package main

import (
	"fmt"
	"math"
	"slices"
	"strconv"
)

// result is one measurement. A row sets the fields that it measures. CPU time is the server's alone.
type result struct {
	Row     string `json:",omitzero"`
	Server  string `json:",omitzero"`
	Build   string `json:",omitzero"` // of lockstepd
	Command int    `json:",omitzero"` // its index in the report

	Seconds           float64 `json:",omitzero"`
	Bytes             int64   `json:",omitzero"` // of records
	Count             int64   `json:",omitzero"` // requests, or records for a stock client
	Segments          int     `json:",omitzero"` // of the first partition, afterwards
	MBPerSecond       float64
	RequestsPerSecond float64
	CPUSecondsPerGB   float64
	LoopBusyShare     float64 // of wall time, all nodes together
	LoopMicroseconds  float64 `json:",omitzero"` // for each of Count
	Cores             float64 `json:",omitzero"` // that all nodes used
	Cost              bySize  `json:",omitzero"`
	CompilerShare     float64 `json:",omitzero"` // cores that JIT compilers used

	MedianMs            float64   `json:",omitzero"`
	P99Ms               float64   `json:",omitzero"`
	P999Ms              float64   `json:",omitzero"`
	WorstMs             float64   `json:",omitzero"`
	Over50Ms            int64     `json:",omitzero"` // requests that took longer
	WorstAtSeconds      float64   `json:",omitzero"`
	WorstMsByTenSeconds []float64 `json:",omitzero"`

	RoundTripMs float64 `json:",omitzero"` // of the link between two nodes

	HighestRate         float64 `json:",omitzero"` // batches a second
	ConsumedMBPerSecond float64 `json:",omitzero"`
	CRCSecondsPerGB     float64 `json:",omitzero"` // of one pass, if the server checks the records

	UnflushedRate float64 `json:",omitzero"` // requests a second
	UnflushedMs   float64 `json:",omitzero"`
	FsyncMs       float64 `json:",omitzero"`
	Fsyncs        float64 `json:",omitzero"`

	StartSeconds         float64 `json:",omitzero"`
	StopSeconds          float64 `json:",omitzero"`
	RecoverySeconds      float64 `json:",omitzero"`
	FailoverSeconds      float64 `json:",omitzero"`
	DefaultClientSeconds float64 `json:",omitzero"`
	TunedClientSeconds   float64 `json:",omitzero"`
	ResidentMB           float64 `json:",omitzero"`
	CPUMsPerSecond       float64 `json:",omitzero"`

	DownloadMBPerSecond float64   `json:",omitzero"`
	ConsumerCPU         float64   `json:",omitzero"` // s/GB
	StoreCPU            float64   `json:",omitzero"` // s/GB, of the S3 server
	UntieredP99Ms       float64   `json:",omitzero"`
	UploadedShare       float64   `json:",omitzero"` // of Bytes, when the load ended
	JoinSeconds         joinTimes `json:",omitzero"`

	Standby standbyResult `json:",omitzero"`

	Limit *result `json:",omitzero"` // of the same round: see limit.go

	SeedsPerSecond float64 `json:",omitzero"`
	SimulatedSpeed float64 `json:",omitzero"` // simulated seconds a second
}

// figure is a number of a result that tables show.
type figure struct {
	name, unit string
	of         func(*result) float64
}

const ofCore = "% of a core"

var (
	throughput  = figure{"throughput", "MB/s", func(r *result) float64 { return r.MBPerSecond }}
	requestRate = figure{"requests", "/s", func(r *result) float64 { return r.RequestsPerSecond }}
	cpuPerGB    = figure{"CPU time", "s/GB", func(r *result) float64 { return r.CPUSecondsPerGB }}
	loopBusy    = figure{"loop busy", "%", func(r *result) float64 { return 100 * r.LoopBusyShare }}
	loopTime    = figure{"loop time per request", "µs", func(r *result) float64 {
		return r.LoopMicroseconds
	}}

	coresUsed = figure{"CPU use", "cores", func(r *result) float64 { return r.Cores }}
	compilers = figure{"JIT compilers", "cores", func(r *result) float64 { return r.CompilerShare }}
	capacity  = figure{"most batches with p99 below 100 ms", "/s", func(r *result) float64 {
		return r.HighestRate
	}}

	median = figure{"median", "ms", func(r *result) float64 { return r.MedianMs }}
	p99    = figure{"p99", "ms", func(r *result) float64 { return r.P99Ms }}
	p999   = figure{"p99.9", "ms", func(r *result) float64 { return r.P999Ms }}
	worst  = figure{"maximum", "ms", func(r *result) float64 { return r.WorstMs }}

	unflushed = figure{"without flush.messages", "ms", func(r *result) float64 {
		return r.UnflushedMs
	}}
	unflushedRate = figure{"requests without flush.messages", "/s", func(r *result) float64 {
		return r.UnflushedRate
	}}
	durableShare = requestRate.over(unflushedRate, "with ÷ without")

	operationRate   = figure{"operations", "/s", requestRate.of}
	cpuPerOperation = figure{cpuPerGB.name, "µs", func(r *result) float64 {
		return 1e6 * quotient(r.Cores, r.RequestsPerSecond)
	}}
	oldReads = figure{"reads", "MB/s", func(r *result) float64 { return r.ConsumedMBPerSecond }}

	plainFsync = figure{"one plain fsync", "ms", func(r *result) float64 { return r.FsyncMs }}
	fsyncs     = figure{"added wait", "fsyncs", func(r *result) float64 { return r.Fsyncs }}

	startTime  = figure{"until ready", "s", func(r *result) float64 { return r.StartSeconds }}
	cleanStart = figure{"start after a clean shutdown", "s", startTime.of}
	stopTime   = figure{"clean shutdown", "s", func(r *result) float64 { return r.StopSeconds }}
	recovery   = figure{"start after kill -9", "s", func(r *result) float64 {
		return r.RecoverySeconds
	}}
	resident = figure{"resident memory", "MB", func(r *result) float64 { return r.ResidentMB }}

	failover      = figure{"next write", "s", func(r *result) float64 { return r.FailoverSeconds }}
	servesAgain   = figure{"next write", "s", recovery.of}
	defaultClient = figure{"with franz-go's defaults", "s", func(r *result) float64 {
		return r.DefaultClientSeconds
	}}
	tunedClient = figure{"with short timeouts", "s", func(r *result) float64 {
		return r.TunedClientSeconds
	}}

	seedRate       = figure{"seeds", "/s", func(r *result) float64 { return r.SeedsPerSecond }}
	simulatedSpeed = figure{"simulated seconds", "/s", func(r *result) float64 {
		return r.SimulatedSpeed
	}}
)

// over is the quotient of two figures of the same result.
func (f figure) over(divisor figure, name string) figure {
	return figure{name, "×", func(r *result) float64 { return quotient(f.of(r), divisor.of(r)) }}
}

func (f figure) format(value float64) string {
	if f.unit == "×" {
		return times(value)
	}
	return number(value) + " " + f.unit
}

// sample is the values of a figure in all rounds, sorted.
type sample []float64

func (f figure) sample(results []result) (s sample) {
	for i := range results {
		s = append(s, f.of(&results[i]))
	}
	slices.Sort(s)
	return s
}

func (s sample) median() float64 { return (s[(len(s)-1)/2] + s[len(s)/2]) / 2 }

// spread is the lowest and the highest value, or empty if they look the same.
func (s sample) spread() string {
	low, high := number(s[0]), number(s[len(s)-1])
	if low == high {
		return ""
	}
	return fmt.Sprintf(" (%s–%s)", low, high)
}

// number has two significant digits or more, and at most three decimals.
func number(x float64) string {
	decimals := 0
	for limit := 10.0; x != 0 && math.Abs(x) < limit && decimals < 3; limit /= 10 {
		decimals++
	}
	return strconv.FormatFloat(x, 'f', decimals, 64)
}
