// Command evidence runs every long check on one commit, and writes the results to
// docs/records/evidence.json and docs/evidence.md. "make evidence" calls it.
//
// The steps run in a clone of that commit, so the working tree may change meanwhile. The record is
// written after each step, and a later call continues it, also on another machine.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"github.com/lockstep/lockstep/internal/apptest/procgroup"
	"github.com/spf13/pflag"
)

type options struct {
	only, skip                   []string // patterns of steps' names
	scores                       []string // their names
	why                          string
	isNew, replay, again, isList bool
	work                         string
	isCI                         bool
}

func main() {
	o := options{isCI: os.Getenv("CI") != ""}
	cache, _ := os.UserCacheDir() // without one, the directory is relative
	pflag.BoolVar(&o.isList, "list", false, "only print the steps and their results")
	pflag.BoolVar(&o.isNew, "new", false, "start a record for HEAD although the last is unfinished")
	pflag.StringSliceVar(&o.only, "only", nil,
		"run only these `steps`, also if they were skipped; \"seeds\" means seeds-1, seeds-2, ...")
	pflag.StringSliceVar(&o.skip, "skip", nil, "record these `steps` as skipped")
	pflag.StringVar(&o.why, "why", "", "the `reason` of --skip, for the record")
	pflag.BoolVar(&o.replay, "replay", false,
		"run the failed cases on HEAD, and record that result next to the first one")
	pflag.BoolVar(&o.again, "again", false,
		"run the same seeds and the enumerations again on HEAD, after a change of the core")
	pflag.StringSliceVar(&o.scores, "score", nil,
		"only measure these `scores` on HEAD, and add them to the record: blind, mechanical")
	pflag.StringVar(&o.work, "work", filepath.Join(cache, "lockstep-evidence"),
		"`directory` for the clone, the logs and the progress within a step")
	pflag.Parse()
	if pflag.NArg() > 0 {
		exit(fmt.Errorf("unexpected argument %q: select steps with --only", pflag.Arg(0)))
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	ctx, stopHangUp := procgroup.UntilHangUp(ctx)
	defer stopHangUp()
	r := runner{options: o, plan: fullPlan, scorePlan: scorePlan, prepare: buildSimulator,
		out: os.Stdout}
	if err := r.run(ctx); err != nil {
		exit(err)
	}
}

// exit ends the process with 1 if a step has failed, and with 2 after any other error.
func exit(err error) {
	if errors.Is(err, context.Canceled) {
		err = errors.New("interrupted; make evidence continues here")
	}
	fmt.Fprintln(os.Stderr, "evidence:", err)
	if errors.Is(err, errFailed) {
		os.Exit(1)
	}
	os.Exit(2)
}
