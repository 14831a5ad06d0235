package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/trialstart"
	"github.com/lockstep/lockstep/cmd/lockstepd/internal/verify"
	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/spf13/pflag"
)

const verifyUsage = `Find corrupt records in log directories, or in directories of partitions.
Without --patch-from and --cut it only reads, and the broker may run meanwhile. If the broker is
stopped, it also finds the corrupt and missing files that the next start would report.

With them it repairs a stopped broker's segments for which no replica has a good copy, and keeps
the originals. It prints the offsets that would be lost, and loses none without --confirm.

The exit code is 1 if a corrupt range or file is left or a file cannot be opened, and 2 if an
argument is wrong.

Usage: lockstepd verify DIR... [--rate N] [--json]
       lockstepd verify DIR... [--patch-from DIR] [--cut [--confirm CODE]] [--dry-run] [--json]

`

// runVerify is "lockstepd verify".
func runVerify(args []string, stdout, stderr io.Writer) int {
	flags, repair := pflag.NewFlagSet("lockstepd verify", pflag.ContinueOnError), &repairOptions{}
	rateText := flags.String("rate", "0", "read at most `N` MiB per second; 0: no limit")
	asJSON := flags.Bool("json", false, "print the result as JSON")
	repair.addFlags(flags)
	flags.Usage = func() { terminal.Help(stdout, verifyUsage, flags) }
	err := terminal.ParseFlags(flags, args)
	if errors.Is(err, pflag.ErrHelp) {
		return exitOK
	}
	if err == nil && flags.NArg() == 0 {
		err = errors.New("verify takes a log directory; see lockstepd verify --help")
	}
	rate, badRate := parseVerifyRate(*rateText)
	if err = cmp.Or(err, badRate, repair.validate(flags)); err != nil {
		return usageError(stderr, err)
	}
	started := verify.Report{AtStart: []trialstart.Finding{}, NotStarted: []string{}}
	for _, dir := range flags.Args() { // before the lock, which looks like a running broker's
		tryStart(&started, dir)
	}
	unlock, err := repair.lock(flags.Args())
	defer unlock()
	if err != nil {
		fmt.Fprintln(stderr, "lockstepd:", safetext.Line(err.Error()))
		return exitFailed
	}
	report, err := verify.Check(flags.Args(), verifyProgress(stderr, "checked", rate))
	if err != nil {
		return usageError(stderr, err)
	}
	report.AtStart, report.NotStarted = started.AtStart, started.NotStarted
	report.Recoveries = started.Recoveries
	report.Errors = append(report.Errors, started.Errors...)
	return concludeVerify(report, repair, *asJSON, stdout, stderr)
}

// concludeVerify prints the findings, repairs them if it may, and returns the exit code.
func concludeVerify(r *verify.Report, o *repairOptions, asJSON bool, stdout, stderr io.Writer) int {
	var err error
	text, isWhole := stderr, len(r.Corrupt) == 0
	if !asJSON {
		text = stdout
		_, err = io.WriteString(stdout, verifyText(r))
	}
	if err == nil && o.isOn() {
		isWhole = o.repair(r, text, stderr)
	}
	if asJSON {
		err = printJSON(stdout, r)
	}
	if err != nil {
		fmt.Fprintf(stderr, "lockstepd: the output is incomplete: %v\n", err)
	}
	if err != nil || !isWhole || len(r.Errors) > 0 || hasOpenFindings(r) {
		return exitFailed
	}
	return exitOK
}

func parseVerifyRate(text string) (float64, error) {
	const least = 0.001
	if rate, err := strconv.ParseFloat(text, 64); err == nil && (rate == 0 || rate >= least) {
		return rate, nil
	}
	return 0, fmt.Errorf("--rate: %q is not a number of MiB per second from %v on, or 0 for no "+
		"limit", text, least)
}

// verifyProgress keeps the reads below a rate in MiB per second, and prints a line every 2 s.
func verifyProgress(stderr io.Writer, verb string, rate float64) func(read, total int64) {
	began, printed := time.Now(), time.Now()
	return func(read, total int64) {
		if rate > 0 {
			due := float64(read) / (1 << 20) / rate * float64(time.Second)
			time.Sleep(time.Duration(due) - time.Since(began))
		}
		if time.Since(printed) >= 2*time.Second {
			printed = time.Now()
			fmt.Fprintf(stderr, "%s %d of %d MiB (%d%%)\n", verb, read>>20, total>>20,
				100*read/total)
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
	for _, name := range r.Journaled {
		fmt.Fprintln(&b, "journal:", safetext.Line(name+": the next start replays records to this "+
			"file, which may repair it. Start the broker, stop it, and repeat the command"))
	}
	for _, m := range r.Missing {
		fmt.Fprintln(&b, safetext.Line(missingText(m)))
	}
	for _, f := range r.AtStart {
		fmt.Fprintln(&b, "at start:", safetext.Line(f.Problem+". "+f.Effect))
	}
	for _, recovery := range r.Recoveries {
		if recovery.TruncatedBytes > 0 {
			fmt.Fprintln(&b, "recovery:", safetext.Line(recovery.String()))
		}
	}
	for _, why := range r.NotStarted {
		fmt.Fprintln(&b, "only records checked:", safetext.Line(why))
	}
	for _, e := range r.Errors {
		fmt.Fprintln(&b, "not checked:", safetext.Line(e))
	}
	fmt.Fprintf(&b, "Files checked: %d (%.1f MiB). Corrupt ranges: %d.",
		r.Files, float64(r.Bytes)/(1<<20), len(r.Corrupt))
	if len(r.Missing) > 0 {
		fmt.Fprintf(&b, " Partitions with missing offsets: %d.", len(r.Missing))
	}
	if len(r.AtStart) > 0 {
		fmt.Fprintf(&b, " Findings of a start: %d.", len(r.AtStart))
	}
	return b.String() + "\n"
}

func missingText(m verify.Missing) string {
	const mostShown = 3
	var gaps []string
	for _, g := range m.Gaps[:min(len(m.Gaps), mostShown)] {
		text := fmt.Sprint(g.FirstOffset)
		if g.LastOffset > g.FirstOffset {
			text += fmt.Sprint(" to ", g.LastOffset)
		}
		gaps = append(gaps, text)
	}
	if len(m.Gaps) > mostShown {
		gaps = append(gaps, "and more")
	}
	text := fmt.Sprintf("missing offsets: %s: %s (%d in all). That is normal only if the topic is "+
		"or was compacted, or after --cut", m.Directory, strings.Join(gaps, ", "), m.Offsets)
	if m.BeforeLastBatch {
		text += fmt.Sprintf(". The log's last batch follows a gap, so its offset %d may be corrupt",
			m.Gaps[len(m.Gaps)-1].LastOffset+1)
	}
	return text
}
