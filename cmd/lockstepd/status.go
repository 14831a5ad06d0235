package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/clientconfig"
	"github.com/lockstep/lockstep/cmd/lockstepd/internal/kafkatools"
	"github.com/lockstep/lockstep/cmd/lockstepd/internal/status"
	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/spf13/pflag"
)

const statusUsage = `Show whether a cluster is healthy, and which groups lag most.

Usage: lockstepd status [--bootstrap-server HOST:PORT] [--watch] [--json]

Each problem comes with its likely cause and the page of the manual that has the remedy. The ` +
	`command changes nothing, and works on Apache Kafka too. Exit code 0: the cluster is healthy; ` +
	`1: it has a problem; 2: the command line is wrong; 3: no problem was found, but a part was ` +
	`not checked.`

const (
	exitUnchecked = 3
	watchInterval = 2 * time.Second
	clearScreen   = "\x1b[H\x1b[2J"
)

type statusCommand struct {
	status.Options
	watch, json bool
}

func runStatus(args []string, stdout, stderr io.Writer) int {
	c, err := parseStatus(args, stdout, stderr)
	if errors.Is(err, pflag.ErrHelp) {
		return exitOK
	}
	if err != nil {
		return usageError(stderr, fmt.Errorf("status: %w", err))
	}
	if c.watch {
		return c.keepWatching(stdout)
	}
	report := status.Check(context.Background(), c.Options)
	if c.json {
		_ = printJSON(stdout, report) // the reader may be gone
	} else {
		fmt.Fprint(stdout, report.Text(terminal.Columns(stdout)))
	}
	return exitCodeOf(report)
}

func parseStatus(args []string, stdout, stderr io.Writer) (*statusCommand, error) {
	c, flags := &statusCommand{}, pflag.NewFlagSet("lockstepd status", pflag.ContinueOnError)
	servers := flags.StringP("bootstrap-server", "b", fmt.Sprint("127.0.0.1:", firstPort),
		"brokers of the cluster: `host:port,...`")
	config := flags.String("command-config", "", "a client properties `file` with the TLS and "+
		"SASL settings, as for Kafka's tools")
	flags.BoolVarP(&c.watch, "watch", "w", false, "check again every two seconds, until interrupted")
	flags.BoolVar(&c.json, "json", false, "print the report as JSON; with --watch, one on each line")
	flags.DurationVar(&c.Timeout, "timeout", 5*time.Second, "wait this `time` for each response")
	flags.IntVar(&c.MaxDiskUse, "max-disk-use", 90, "warn of a disk that is more than `PERCENT` full")
	flags.Usage = func() { terminal.Help(stdout, statusUsage, flags) }
	kafkatools.AllowWrapper(flags, stderr)
	err := terminal.ParseFlags(flags, args)
	switch c.Servers = kafkatools.ParseServers(*servers); {
	case err != nil:
	case flags.NArg() > 0:
		err = fmt.Errorf("unexpected argument %q; pass brokers with --bootstrap-server", flags.Arg(0))
	case len(c.Servers) == 0:
		err = errors.New("--bootstrap-server is empty")
	case c.Timeout < 100*time.Millisecond || c.Timeout > 10*time.Minute:
		err = fmt.Errorf("--timeout %s: must be between 100ms and 10m", c.Timeout)
	case c.MaxDiskUse < 0 || c.MaxDiskUse > 100:
		err = fmt.Errorf("--max-disk-use %d: must be between 0 and 100", c.MaxDiskUse)
	default:
		c.ClientFile = *config
		if c.Client, err = clientconfig.FromFile(*config); err == nil {
			err = c.Validate()
		}
	}
	return c, err
}

func exitCodeOf(r *status.Report) int {
	switch {
	case len(r.Problems) > 0:
		return exitFailed
	case len(r.Unchecked) > 0:
		return exitUnchecked
	}
	return exitOK
}

// keepWatching returns the exit code of the last whole report.
func (c *statusCommand) keepWatching(stdout io.Writer) int {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	code, given := exitUnchecked, c.Servers
	for {
		report := status.Check(ctx, c.Options)
		if ctx.Err() != nil || c.show(stdout, report) != nil {
			return code
		}
		code = exitCodeOf(report)
		if others := report.Reachable(); len(others) > 0 { // the given brokers may fail next
			c.Servers = slices.Concat(given, others[:min(len(others), 3)])
		}
		select {
		case <-ctx.Done():
			return code
		case <-time.After(watchInterval):
		}
	}
}

// show replaces the previous report on a terminal, and appends to it elsewhere.
func (c *statusCommand) show(stdout io.Writer, report *status.Report) error {
	if c.json {
		return json.NewEncoder(stdout).Encode(report)
	}
	if terminal.Is(stdout) {
		fmt.Fprint(safetext.Innermost(stdout), clearScreen)
	}
	_, err := fmt.Fprintf(stdout, "%s\n%s\n", report.Time.Format(time.RFC3339),
		report.Text(terminal.Columns(stdout)))
	return err
}
