package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/verify"
	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/spf13/pflag"
)

// runVerify is "lockstepd verify": exit code 0 if all records are valid, 1 if some are corrupt or
// a file could not be checked, 2 if an argument is wrong.
func runVerify(args []string, stdout, stderr io.Writer) int {
	flags := pflag.NewFlagSet("lockstepd verify", pflag.ContinueOnError)
	rate := flags.Uint32("rate", 0, "read at most `N` MiB per second; 0: no limit")
	asJSON := flags.Bool("json", false, "print the result as JSON")
	flags.Usage = func() {
		terminal.Help(stdout, "Find corrupt records in log directories, or in directories of "+
			"partitions. It only reads, and the broker may run meanwhile.\n\n"+
			"Usage: lockstepd verify DIR... [--rate N] [--json]", flags)
	}
	err := flags.Parse(args)
	if errors.Is(err, pflag.ErrHelp) {
		return exitOK
	}
	if err == nil && flags.NArg() == 0 {
		err = errors.New("verify takes a log directory; see lockstepd verify --help")
	}
	var report *verify.Report
	if err == nil {
		report, err = verify.Check(flags.Args(), verifyProgress(stderr, *rate))
	}
	if err != nil {
		return usageError(stderr, err)
	}
	if *asJSON {
		e := json.NewEncoder(stdout)
		e.SetIndent("", "  ")
		err = e.Encode(report)
	} else {
		_, err = io.WriteString(stdout, verifyText(report))
	}
	if err != nil {
		fmt.Fprintf(stderr, "lockstepd: the output is incomplete: %v\n", err)
	}
	if err != nil || len(report.Corrupt)+len(report.Errors) > 0 {
		return exitFailed
	}
	return exitOK
}

// verifyProgress keeps the reads below a rate in MiB per second, and prints a line every 2 s.
func verifyProgress(stderr io.Writer, rate uint32) func(read, total int64) {
	began, printed := time.Now(), time.Now()
	return func(read, total int64) {
		if rate > 0 {
			due := float64(read) / (1 << 20) / float64(rate) * float64(time.Second)
			time.Sleep(time.Duration(due) - time.Since(began))
		}
		if time.Since(printed) >= 2*time.Second {
			printed = time.Now()
			fmt.Fprintf(stderr, "checked %d of %d MiB (%d%%)\n", read>>20, total>>20, 100*read/total)
		}
	}
}

func verifyText(r *verify.Report) string {
	var b strings.Builder
	for _, c := range r.Corrupt {
		offsets := fmt.Sprintf(", offsets %d to %d", c.FirstOffset, c.LastOffset)
		if c.FirstOffset < 0 {
			offsets = ""
		} else if c.LastOffset < 0 {
			offsets = fmt.Sprintf(", offsets from %d on", c.FirstOffset)
		}
		fmt.Fprintln(&b, safetext.Line(fmt.Sprintf("corrupt: %s: %d bytes at position %d%s: %s",
			c.File, c.Length, c.Position, offsets, c.Problem)))
	}
	for _, e := range r.Errors {
		fmt.Fprintln(&b, "not checked:", safetext.Line(e))
	}
	fmt.Fprintf(&b, "Files checked: %d (%.1f MiB). Corrupt ranges: %d.\n",
		r.Files, float64(r.Bytes)/(1<<20), len(r.Corrupt))
	return b.String()
}
