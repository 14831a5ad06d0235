package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

// campaign is the result of running default seeds in a build that records coverage.
type campaign struct {
	packages []*coverage
	blocks   []block // of the core, and of the packages that have sites
	sites    []site
	summary  summary
}

// summary is the part of the output of "lockstep fuzz --json" that reach checks.
type summary struct {
	Verdict string
	// BoundsApplied counts the seeds that had all availability bounds after their last change.
	Seeds, BoundsApplied int
	RecoveryCases        map[string]int // seeds, by the name of the case
	Failures             []struct{ Reason, Repro string }
	// Unreached has a list of names for each kind of gap. Any name fails the check.
	Unreached map[string][]string
}

// boundsFloor is the lowest percentage of the seeds in summary.BoundsApplied.
const boundsFloor = 80

// gaps are the keys of summary.Unreached, each with its error message.
var gaps = []struct{ key, message string }{
	{"features", "features that no seed used"},
	{"faults", "faults that never had an effect"},
	{"apis", "APIs that were never sent"},
	{"apiVersions", "API versions that were never sent"},
	{"checkers", "checkers that compared nothing"},
	{"thresholds", "thresholds that the core never read while they were lowered"},
}

// check returns an error for each failed seed and for each kind of gap.
func (s *summary) check() (failures []error) {
	if s.Verdict != "passed" {
		failures = append(failures, fmt.Errorf("the campaign's verdict is %q", s.Verdict))
	}
	for _, f := range s.Failures {
		failures = append(failures, fmt.Errorf("%s: %s", f.Repro, f.Reason))
	}
	if 100*s.BoundsApplied < boundsFloor*s.Seeds {
		failures = append(failures, fmt.Errorf("the availability bounds applied after the last "+
			"change in %d of %d seeds, below the floor of %d %%", s.BoundsApplied, s.Seeds, boundsFloor))
	}
	for _, gap := range gaps {
		switch names, ok := s.Unreached[gap.key]; {
		case !ok:
			failures = append(failures, fmt.Errorf("the summary lacks unreached.%s", gap.key))
		case len(names) > 0:
			failures = append(failures, fmt.Errorf("%s: %s", gap.message, strings.Join(names, ", ")))
		}
	}
	return failures
}

func runCampaign(o *options) (*campaign, error) {
	dir, err := os.MkdirTemp("", "lockstep-reach-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	c := new(campaign)
	if c.sites, err = findSites(os.DirFS(".")); err != nil {
		return nil, err
	}
	program := filepath.Join(dir, "lockstep")
	// The costly invariants share this campaign, because they change no digest.
	// A program writes its counters only if its main package is instrumented, too.
	instrumented := append(packagesOf(c.sites), "./core/...", "./cmd/lockstep")
	_, err = output(exec.Command(o.goTool, "build", "-tags=invariants", "-cover",
		"-coverpkg="+strings.Join(instrumented, ","), "-o", program, "./cmd/lockstep"))
	if err != nil {
		return nil, err
	}
	if err := c.fuzz(o, program, dir); err != nil {
		return nil, err
	}
	return c, c.readCounters(o.goTool, dir)
}

// fuzz runs the seeds. The program writes its counters to dir.
func (c *campaign) fuzz(o *options, program, dir string) error {
	fuzz := exec.Command(program, "fuzz", "--json", "--no-canary", "--shard", "0/1",
		"--seeds", strconv.Itoa(o.seeds))
	if o.workers > 0 {
		fuzz.Args = append(fuzz.Args, "--workers", strconv.Itoa(o.workers))
	}
	fuzz.Env = append(os.Environ(), "GOCOVERDIR="+dir)
	// A campaign with a violation has a summary too, and the summary has the verdict.
	out, exit := output(fuzz)
	if err := json.Unmarshal(out, &c.summary); err != nil {
		return errors.Join(exit, fmt.Errorf("reading the summary of lockstep fuzz: %w", err))
	}
	return nil
}

func (c *campaign) readCounters(goTool, dir string) error {
	file := filepath.Join(dir, "profile.txt")
	_, err := output(exec.Command(goTool, "tool", "covdata", "textfmt", "-i", dir, "-o", file))
	if err != nil {
		return err
	}
	profile, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	paths, err := output(exec.Command(goTool, "list", "./core/..."))
	if err != nil {
		return err
	}
	c.blocks, err = parseProfile(string(profile))
	c.packages = byPackage(c.blocks, strings.Fields(string(paths)))
	return err
}

// output runs a command. An error includes what the command wrote to its standard error.
func output(c *exec.Cmd) ([]byte, error) {
	out, err := c.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%s: %w\n%s", c, err, exit.Stderr)
	}
	return out, err
}
