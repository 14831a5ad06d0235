// Reach measures how much of the core default seeds run, and fails if they reach too little.
//
// It builds lockstep with statement coverage of core/... and with the costly invariants, runs one
// campaign, and compares each package with its floor in floors.txt. It also fails if the campaign
// never used a feature, never sent an API version, or never reached a comparison of a checker,
// if it missed a case of log recovery, and if the availability bounds applied in too few seeds.
// Run it with "make reach".
//
// The coverage includes the code of the costly invariants. REACH='-uncovered FILE' lists the
// functions with uncovered statements.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
)

const floorsFile = "internal/dev/reach/floors.txt"

type options struct {
	goTool    string
	seeds     int
	workers   int
	update    bool
	uncovered string
}

func main() {
	var o options
	flag.StringVar(&o.goTool, "go", "go", "the go command")
	flag.IntVar(&o.seeds, "seeds", 2000, "number of default seeds; the floors are for 2000")
	flag.IntVar(&o.workers, "workers", 0, "number of seeds to run in parallel; 0: one per CPU")
	flag.BoolVar(&o.update, "update", false, "set each floor a little below the measured coverage")
	flag.StringVar(&o.uncovered, "uncovered", "", "list the uncovered functions in this file")
	flag.Parse()
	if err := run(&o); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(o *options) error {
	text, err := os.ReadFile(floorsFile)
	if err != nil {
		return fmt.Errorf("run reach in the module's root directory: %w", err)
	}
	table, err := parseFloors(string(text))
	if err != nil {
		return fmt.Errorf("%s: %w", floorsFile, err)
	}
	c, err := runCampaign(o)
	if err != nil {
		return err
	}
	measured := table.counted(c.packages)
	if o.uncovered != "" {
		if err := writeUncovered(o.uncovered, measured); err != nil {
			return err
		}
	}
	if o.update {
		table.update(measured)
		if err := os.WriteFile(floorsFile, []byte(table.String()), 0o644); err != nil {
			return err
		}
	}
	printCoverage(os.Stdout, table, measured)
	cases, err := os.ReadFile(casesFile)
	if err != nil {
		return err
	}
	missed := checkCases(os.Stdout, caseNames(string(cases)), c.summary.RecoveryCases)
	return errors.Join(slices.Concat(
		table.check(measured), c.summary.check(), checkSites(c.sites, c.blocks), missed)...)
}

func printCoverage(w io.Writer, table *floors, measured []*coverage) {
	const format = "%-24s %10v %8s %6v\n"
	fmt.Fprintf(w, format, "package", "statements", "covered", "floor")
	for _, c := range withTotal(measured) {
		floor := "none"
		if r := table.find(c.name); r != nil {
			floor = fmt.Sprintf("%d %%", r.percent)
		}
		fmt.Fprintf(w, format, c.name, c.statements, fmt.Sprintf("%.1f %%", c.percent()), floor)
	}
	for _, r := range table.rows {
		if r.excluded {
			fmt.Fprintf(w, "%s is not counted: %s\n", r.name, r.reason)
		}
	}
}
