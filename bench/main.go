// Command bench compares lockstepd with Apache Kafka, with franz-go's kfake and with a ceiling: a
// program that takes the same frames, checks their CRC, appends them to a file and responds from it.
//
//	cd bench && go run .                 all rows
//	go run . --rows "64 KiB" --repeat 5  rows whose name contains this; --list prints the names
//	go run . --merge                     the rows that failed or did not run last time
//	go run . --page                      all rows, and the tables of docs/figures.md and README.md
//	go run . --rows fail-over --page     these rows, also on the pages; the other rows stay
//	go run . --before /tmp/lockstepd     another build in the same run; names slower rows
//	go run . --memory 512                peak memory and latency under heavy loads, with this budget
//
// Apache Kafka takes part where KAFKA_LIB names the directory of its jars, which make bench sees to
// if there are Java and Maven. The rows on S3 run where S3_SERVER names SeaweedFS's program.
// docs/figures.md describes the rows and the method.
//
// It is a module of its own, so that the broker does not depend on what it is compared with. It needs
// Linux, for /proc.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/spf13/pflag"

	"github.com/lockstep/lockstep/internal/testkit/harness"
	"github.com/lockstep/lockstep/internal/testkit/recorded"
)

func main() {
	if runChild(os.Args[1:]) {
		return
	}
	o, err := parseOptions(os.Args[1:])
	if err == nil {
		o.kafkaLib, o.stdout = os.Getenv("KAFKA_LIB"), os.Stdout
		ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
		defer stop()
		err = run(ctx, o)
	}
	if err != nil && !errors.Is(err, pflag.ErrHelp) {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// runChild is what the processes that bench starts of itself do.
func runChild(args []string) bool {
	if len(args) != 2 {
		return false
	}
	log.SetFlags(0)
	switch role, arg := args[0], args[1]; role {
	case "serve-kfake":
		serveKfake()
	case "serve-ceiling":
		serveCeiling(arg)
	case "serve-bare":
		serveBare(arg)
	case "probe":
		runProbe(arg)
	case "load":
		runJob(arg)
	default:
		return false
	}
	return true
}

func run(ctx context.Context, o *options) error {
	if o.list {
		for _, r := range allRows() {
			fmt.Fprintln(o.stdout, r.Name)
		}
		return nil
	}
	if o.buildName == "" && o.binary == "" && o.simulator == "" {
		o.buildName = recorded.Build()
	}
	if o.page {
		if err := o.checkPage(); err != nil {
			return err
		}
	}
	dir, err := os.MkdirTemp("", "lockstep-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if o.memory > 0 {
		if err := o.build(ctx, dir); err != nil {
			return err
		}
		return measureMemory(ctx, o, o.binary, dir)
	}
	r := &runner{options: o, dir: dir}
	if r.report, err = openReport(o); err != nil {
		return err
	}
	rows, err := o.rows(r.report)
	if err == nil && len(rows) > 0 {
		r.report.Commands = append(r.report.Commands, o.command)
		err = o.build(ctx, dir)
	}
	if err != nil {
		return err
	}
	if r.servers, err = o.servers(ctx, rows); err != nil {
		return err
	}
	err = r.run(ctx, rows)
	return errors.Join(err, r.finish())
}

func (o *options) build(ctx context.Context, dir string) (err error) {
	if o.binary == "" {
		fmt.Fprintln(o.stdout, "building lockstepd")
		o.binary, err = harness.Build(ctx, lockstepd, dir)
	}
	return err
}

// finish prints the tables and writes the pages. It fails if a row has failed; a missed goal is a
// result.
func (r *runner) finish() error {
	measured := slices.DeleteFunc(namesOf(r.servers), func(name string) bool {
		return name != lockstepd &&
			!slices.ContainsFunc(r.report.Results, func(m result) bool { return m.Server == name })
	})
	r.report.print(r.stdout, measured)
	fmt.Fprintln(r.stdout, "All measurements:", r.out)
	var errs []error
	for _, f := range r.report.Failures {
		errs = append(errs, fmt.Errorf("%s failed on %s: %s", f.Row, f.Server, f.Error))
	}
	if len(errs) > 0 {
		errs = append(errs, errors.New("--merge repeats the rows that failed, and keeps the other results"))
	}
	if r.page {
		err := r.report.writePages("..")
		if err == nil {
			fmt.Fprintf(r.stdout, "Wrote %s and %s\n", figuresPage, readme)
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}
