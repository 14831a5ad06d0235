package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/harness"
	"github.com/lockstep/lockstep/internal/testkit/skips"
	"github.com/spf13/pflag"
)

type options struct {
	only, names               []string // of rows, of servers
	settings                  []string // of brokers
	repeat                    int
	scale                     float64
	timeout, longestWarmUp    time.Duration
	topic                     map[string]string
	out                       string
	merge, page, list         bool
	binary, simulator, before string
	buildName, loadNamespace  string
	tls, metrics              bool
	batchRate                 int
	restart, memory           int

	// Of the row of produce latency.
	acknowledgements bool
	length           time.Duration
	rate             float64
	partitions       int

	command  string // as the page shows it
	kafkaLib string
	stdout   io.Writer
}

func parseOptions(args []string) (*options, error) {
	o := &options{command: commandOf(args)}
	f := pflag.NewFlagSet("bench", pflag.ContinueOnError)
	f.StringArrayVar(&o.only, "rows", nil,
		"only rows whose name contains this `text`; =NAME is that row alone; may be repeated")
	f.BoolVar(&o.list, "list", false, "print the names of the rows")
	f.StringSliceVar(&o.names, "servers", nil,
		"only these of lockstepd, before, kafka, kfake and ceiling")
	f.IntVar(&o.repeat, "repeat", 0, "rounds per row and server (default 3; fewer for long rows)")
	f.Float64Var(&o.scale, "scale", 1, "share of the usual volume, time and partitions")
	f.DurationVar(&o.timeout, "timeout", 90*time.Second,
		"limit for one round; longer with many partitions")
	f.DurationVar(&o.longestWarmUp, "warm-up", 4*time.Minute,
		"longest warm-up of Apache Kafka for a row; it ends when the JIT compilers are idle")
	f.StringToStringVar(&o.topic, "topic-config", nil, "configuration of the rows' topics")
	f.StringArrayVar(&o.settings, "set", nil,
		"`key=value` for the brokers' server.properties; may be repeated")
	f.StringVar(&o.out, "json", "results.json", "file for all measurements, written after each")
	f.BoolVar(&o.merge, "merge", false,
		"add to the results in that file; without --rows, run the rows that it lacks")
	f.BoolVar(&o.page, "page", false, "write the tables of docs/figures.md and README.md")
	f.StringVar(&o.binary, "lockstepd", "", "measure this `program` instead of building it")
	f.StringVar(&o.simulator, "lockstep", "", "measure this `program` instead of building it")
	f.StringVar(&o.before, "before", "", "another lockstepd to compare with")
	f.StringVar(&o.buildName, "build", "", "the `commit` of --lockstepd and --lockstep, for --page")
	f.StringVar(&o.loadNamespace, "load-netns", "",
		"run the loads in this network `namespace`; namespaces.sh sets it up")
	f.BoolVar(&o.tls, "tls", false, "only the throughput of 1 KiB records with and without TLS")
	f.BoolVar(&o.metrics, "metrics", false,
		"compare lockstepd whose metrics are read each second with one without metrics")
	f.BoolVar(&o.acknowledgements, "acknowledgements", false, "only the row of produce latency")
	f.DurationVar(&o.length, "for", 0, "duration of a round of produce latency (default 15s)")
	f.Float64Var(&o.rate, "rate", 0, "MB/s that it sends (default 80)")
	f.IntVar(&o.partitions, "partitions", 0, "partitions that it sends to in turn (default 1)")
	f.IntVar(&o.batchRate, "batch-rate", 0, "batches a second of the mixed load (default 500)")
	f.IntVar(&o.restart, "restart", 0, "only the row of restarts, with so many partitions")
	f.IntVar(&o.memory, "memory", 0,
		"instead of the rows: a node with this memory budget in MiB under heavy loads")
	if err := f.Parse(args); err != nil {
		return nil, err
	}
	switch {
	case f.NArg() > 0:
		return nil, fmt.Errorf("unexpected argument %q: select rows with --rows", f.Arg(0))
	case !(o.scale > 0):
		return nil, fmt.Errorf("--scale is %g, and must be above 0", o.scale)
	case min(o.repeat, o.partitions, o.restart, o.memory) < 0 || o.rate < 0 || o.length < 0:
		return nil, errors.New(
			"--repeat, --partitions, --restart, --memory, --rate and --for cannot be negative")
	}
	if o.acknowledgements {
		o.only = append(o.only, "="+latencyRow)
	}
	if o.restart > 0 {
		o.only = append(o.only, "="+restartRow)
	}
	if o.tls && o.only == nil {
		o.only = []string{"=" + startupRow, "=" + throughputRow, throughputRow + ", TLS"}
	}
	var err error
	for _, program := range []*string{&o.binary, &o.simulator, &o.before} {
		if *program != "" && err == nil {
			*program, err = filepath.Abs(*program)
		}
	}
	return o, err
}

var plainWord = regexp.MustCompile(`^[-\w=.,/]+$`)

// commandOf is the make command that passes these arguments.
func commandOf(args []string) string {
	if len(args) == 0 {
		return "make bench"
	}
	words := slices.Clone(args)
	for i, word := range words {
		if !plainWord.MatchString(word) {
			words[i] = "'" + word + "'"
		}
	}
	return `make bench BENCH="` + strings.Join(words, " ") + `"`
}

func (o *options) scaled(d time.Duration) time.Duration {
	return time.Duration(float64(d) * o.scale)
}

func matches(pattern, name string) bool {
	return pattern == "="+name || !strings.HasPrefix(pattern, "=") && strings.Contains(name, pattern)
}

func (o *options) selects(name string) bool {
	return o.only == nil || slices.ContainsFunc(o.only, func(p string) bool { return matches(p, name) })
}

// rows is the rows to run, given the results that are there.
func (o *options) rows(r *report) (rows []row, err error) {
	for _, pattern := range o.only {
		if !slices.ContainsFunc(allRows(), func(r row) bool { return matches(pattern, r.Name) }) {
			return nil, fmt.Errorf("--rows %q matches no row: --list prints their names", pattern)
		}
	}
	for _, row := range allRows() {
		if o.selects(row.Name) && (o.only != nil || !slices.Contains(r.Complete, row.Name)) {
			rows = append(rows, row.adjusted(o))
		}
	}
	return rows, nil
}

// servers is the servers to compare. The ratio in tables is that of the first two.
func (o *options) servers(ctx context.Context, rows []row) ([]server, error) {
	own := server{name: lockstepd, program: lockstepd, binary: o.binary}
	if o.metrics {
		silent := own
		own.scraped, silent.noMetrics, silent.name = true, true, "lockstepd without metrics"
		return withListeners([]server{own, silent}, rows), nil
	}
	servers := []server{own}
	if o.before != "" {
		servers = append(servers, server{name: otherBuild, program: lockstepd, binary: o.before})
	}
	if kafkaVersion(o.kafkaLib) != "" {
		servers = append(servers, server{name: kafka, program: kafka, binary: o.kafkaLib})
	} else if o.kafkaLib != "" {
		return nil, fmt.Errorf("KAFKA_LIB is %s, which does not have Kafka's jars", o.kafkaLib)
	} else if o.names == nil {
		const reason = "KAFKA_LIB does not name the directory of its jars"
		fmt.Fprintln(o.stdout, "skipping Apache Kafka:", reason)
		skips.Record("Apache Kafka", reason)
	}
	release, err := o.release(ctx, rows)
	if err != nil {
		return nil, err
	}
	servers = append(servers, release...)
	servers = append(servers, server{name: kfakeProgram, program: kfakeProgram},
		server{name: ceilingProgram, program: ceilingProgram})
	for _, name := range o.names {
		if !slices.Contains(namesOf(servers), name) {
			return nil, fmt.Errorf("--servers has %q, but the servers are %s; "+
				"kafka needs KAFKA_LIB, before needs --before", name, strings.Join(namesOf(servers), ", "))
		}
	}
	servers = slices.DeleteFunc(servers, func(s server) bool {
		return o.names != nil && !slices.Contains(o.names, s.name)
	})
	return withListeners(servers, rows), nil
}

// release builds the earlier release if a row compares with it.
func (o *options) release(ctx context.Context, rows []row) ([]server, error) {
	isPeer := func(r row) bool { return slices.Contains(r.peers, singleFetchRelease) }
	if !slices.Contains(o.names, singleFetchRelease) &&
		(o.names != nil || !slices.ContainsFunc(rows, isPeer)) {
		return nil, nil
	}
	binary, err := harness.BuildCommit(ctx, lockstepd, singleFetchCommit)
	if errors.Is(err, harness.ErrNoCommit) {
		fmt.Fprintf(o.stdout, "skipping lockstepd %s: %v\n", singleFetchRelease, err)
		skips.Record("lockstepd "+singleFetchRelease, err.Error())
		return nil, nil
	}
	return []server{{name: singleFetchRelease, program: lockstepd, binary: binary}}, err
}

// withListeners gives the brokers a TLS listener if one of the rows needs it.
func withListeners(servers []server, rows []row) []server {
	for i := range servers {
		servers[i].tls = slices.ContainsFunc(rows, func(r row) bool {
			return r.TLS || r.Name == startupRow
		})
	}
	return servers
}

func namesOf(servers []server) (names []string) {
	for _, s := range servers {
		names = append(names, s.name)
	}
	return names
}
