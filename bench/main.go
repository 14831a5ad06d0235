// Command bench measures lockstepd beside Apache Kafka, beside franz-go's kfake and beside a ceiling: a program that
// takes the same frames, checks their CRC, appends them to a file and answers from it, without being Kafka.
//
//	cd bench && go run .                              all rows: some fifteen minutes on two cores
//	go run . --rows "64 KiB" --repeat 5               rows whose name contains this
//	go run . --scale 0.2                              a fifth of the volume
//	go run . --before /tmp/lockstepd                  another build in the same run, for a change's ratio
//	go run . --tls                                    lockstepd and Apache Kafka, each with and without TLS
//	go run . --metrics                                lockstepd whose metrics are read each second, and without any
//	go run . --acknowledgements                       how long acknowledgements take at 80 MB/s, for two minutes
//	go run . --restart 5000                           how long a broker of 5,000 partitions takes to start
//	go run . --memory 512                             peak memory and another client's latency, with this budget in MiB
//
// With --acknowledgements there are no rows: one request after the other is sent at a steady rate, and the median,
// the 99.9th percentile and the worst time to its answer are printed. --topic-config segment.bytes=33554432 and the like make rolls, retention and
// compaction frequent. With --restart each partition gets a record, and the broker is stopped, started, killed and started.
//
// Apache Kafka takes part where KAFKA_LIB names a folder of its jars, which make bench sees to if there are Java and
// Maven. It runs with its defaults and 1 GiB of heap, and gets each load once before it is measured, for the sake of its
// compiler.
//
// Each measurement starts a fresh server process on a fresh directory and puts the same load on it from a
// process of its own. The servers take turns within a row, so that a machine whose speed drifts slows
// all of them; medians are printed, then whether they meet the project's bars, and every measurement goes to
// results.json. MB are 10^6 bytes of records. CPU is the server's alone; "loop busy" is the share of wall time that
// lockstepd's loop ran, of all its loops together where there are three nodes. Read ratios: absolute figures
// are the machine's.
//
// It is a module of its own, so that the broker does not depend on what it is compared with. It needs Linux, for /proc.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/pflag"
)

func main() {
	if len(os.Args) > 2 && runChild(os.Args[1], os.Args[2]) {
		return
	}
	var o options
	pflag.IntVar(&o.repeat, "repeat", 3, "measurements per row and server")
	pflag.StringVar(&o.only, "rows", "", "only rows whose name contains this")
	pflag.StringVar(&o.out, "json", "results.json", "where the results go")
	pflag.Float64Var(&o.scale, "scale", 1, "how much of the usual volume to send")
	pflag.StringVar(&o.before, "before", "", "another lockstepd to compare with the one that is built")
	pflag.BoolVar(&o.tls, "tls", false, "measure lockstepd and Apache Kafka with TLS, too, and not the others")
	pflag.BoolVar(&o.metrics, "metrics", false, "measure lockstepd while its metrics are read each second, and without metrics")
	pflag.DurationVar(&o.timeout, "timeout", 2*time.Minute, "what a measurement may take")
	a := &o.acknowledgements
	pflag.BoolVar(&a.on, "acknowledgements", false, "measure how long acknowledgements take, in place of the rows")
	pflag.DurationVar(&a.length, "for", 2*time.Minute, "duration of a measurement of acknowledgements")
	pflag.Float64Var(&a.rate, "rate", 80, "MB/s that it sends")
	pflag.IntVar(&a.partitions, "partitions", 1, "partitions that it sends to in turn")
	pflag.StringToStringVar(&a.topic, "topic-config", nil, "configuration of its topic")
	pflag.IntVar(&o.restart, "restart", 0, "measure starts of a broker with so many partitions, in place of the rows")
	pflag.IntVar(&o.memory, "memory", 0, "measure a node with this memory budget in MiB under heavy loads, in place of the rows")
	pflag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, &o); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// runChild is what the processes that bench starts of itself do.
func runChild(role, arg string) bool {
	switch role {
	case "serve-kfake":
		serveKfake()
	case "serve-ceiling":
		serveCeiling(arg)
	case "probe":
		runProbe(arg)
	case "load":
		load(arg)
	default:
		return false
	}
	return true
}

type options struct {
	repeat            int
	only, out, before string
	scale             float64
	timeout           time.Duration
	acknowledgements  acknowledgements
	restart, memory   int
	tls, metrics      bool
}

// report is what goes to the JSON file.
type report struct {
	Go      string
	CPUs    int
	Time    time.Time
	Scale   float64
	Idle    []idle
	Results []result
}

func run(ctx context.Context, o *options) error {
	dir, err := os.MkdirTemp("", "lockstep-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if o.acknowledgements.on {
		return measureAcknowledgements(ctx, o, dir)
	}
	if o.memory > 0 {
		return measureMemory(ctx, o, dir)
	}
	if o.restart > 0 {
		return measureRestarts(ctx, o, dir)
	}
	servers, err := o.servers(dir)
	if err != nil {
		return err
	}
	r := report{Go: runtime.Version(), CPUs: runtime.NumCPU(), Time: time.Now(), Scale: o.scale}
	for _, row := range rows {
		if !strings.Contains(row.Name, o.only) {
			continue
		}
		row.Bytes = int64(float64(row.Bytes) * o.scale)
		if err := o.measureRow(ctx, row, servers, dir, &r.Results); err != nil {
			return err
		}
	}
	for _, s := range servers {
		if !s.isBroker() {
			continue
		}
		err = within(ctx, o.timeout, func(ctx context.Context) error {
			m, err := measureIdle(ctx, s, dir)
			r.Idle = append(r.Idle, m)
			return err
		})
		if err != nil {
			return fmt.Errorf("idle %s: %w", s.name, err)
		}
	}
	r.print(os.Stdout)
	return write(o.out, &r)
}

func (o *options) servers(dir string) ([]server, error) {
	binary, err := buildLockstepd(dir)
	if err != nil {
		return nil, err
	}
	own := server{name: "lockstepd", program: "lockstepd", binary: binary}
	if o.metrics {
		return withMetrics(own)
	}
	servers := []server{own}
	if !o.tls {
		servers = append(servers, server{name: "kfake", program: "kfake"}, server{name: "ceiling", program: "ceiling"})
	}
	if o.before != "" {
		before, err := filepath.Abs(o.before)
		if err != nil {
			return nil, err
		}
		servers = slices.Insert(servers, 1, server{name: "before", program: "lockstepd", binary: before})
	}
	if lib := os.Getenv("KAFKA_LIB"); lib != "" {
		servers = append(servers, server{name: "kafka", program: "kafka", binary: lib})
	} else {
		fmt.Fprintln(os.Stderr, "skipping Apache Kafka: KAFKA_LIB is not the directory of its jars")
	}
	if o.tls {
		for _, s := range slices.Clone(servers) {
			s.name, s.tls = s.name+withTLS, true
			servers = append(servers, s)
		}
	}
	return servers, nil
}

// brokers are the servers that are whole brokers.
func (o *options) brokers(dir string) ([]server, error) {
	servers, err := o.servers(dir)
	return slices.DeleteFunc(servers, func(s server) bool { return !s.isBroker() }), err
}

func (o *options) measureRow(ctx context.Context, row row, servers []server, dir string, results *[]result) error {
	for round := range o.repeat {
		if err := o.warmUp(ctx, servers[0], row, dir); err != nil {
			return fmt.Errorf("%s, warming up: %w", row.Name, err)
		}
		for _, s := range servers {
			if !row.runsOn(s) {
				continue
			}
			fmt.Fprintf(os.Stderr, "%s, %s, %d of %d\n", row.Name, s.name, round+1, o.repeat)
			err := within(ctx, o.timeout, func(ctx context.Context) error {
				r, err := measure(ctx, s, row, dir)
				*results = append(*results, r)
				return err
			})
			if err != nil {
				return fmt.Errorf("%s on %s: %w", row.Name, s.name, err)
			}
		}
	}
	return nil
}

// warmUp runs a row once without a result before two builds are compared. The first server of a
// round otherwise fills page cache that a virtual machine has returned to its host, and the second
// reuses it: a build compared with itself lost by a third.
func (o *options) warmUp(ctx context.Context, s server, row row, dir string) error {
	if o.before == "" || !row.runsOn(s) {
		return nil
	}
	return within(ctx, o.timeout, func(ctx context.Context) error {
		_, err := measure(ctx, s, row, dir)
		return err
	})
}

// within runs f, whose processes end with its context, and says so if the time was up.
func within(ctx context.Context, d time.Duration, f func(context.Context) error) error {
	timed, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	err := f(timed)
	switch {
	case ctx.Err() != nil:
		return fmt.Errorf("interrupted")
	case timed.Err() != nil:
		return fmt.Errorf("no result after %v (%w)", d, err)
	}
	return err
}

// write writes a report to a JSON file.
func write(file string, r any) error {
	data, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	if err := os.WriteFile(file, append(data, '\n'), 0o644); err != nil {
		return err
	}
	if abs, err := filepath.Abs(file); err == nil {
		file = abs
	}
	fmt.Printf("All measurements: %s\n", file)
	return nil
}
