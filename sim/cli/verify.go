package cli

import (
	"errors"
	"fmt"

	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/otherseeds"
	"github.com/lockstep/lockstep/sim/table"
)

// exitUntestable tells git bisect run to try another commit.
const exitUntestable = 125

// verified is verify's answer in JSON.
type verified struct {
	True    bool   `json:"true"`
	Says    string `json:"says"`    // the report: "passed", or the promise that was broken, as P1
	Is      string `json:"is"`      // this build
	Reason  string `json:"reason"`  // what this build shows, in a sentence
	Digest  string `json:"digest"`  // of its run
	Told    string `json:"told"`    // the digest that the report has; empty: none
	Same    bool   `json:"same"`    // the digest is the report's: the run is the same to the bit
	Build   string `json:"build"`   // this one
	Written string `json:"written"` // the build that wrote the report

	Unchecked []judge.Gap `json:"unchecked"` // what this build's run did not check

	OtherSeeds *otherSeeds `json:"otherSeeds,omitempty"` // with --bisect, if the run lacks the bug
}

// otherSeeds is the outcome of a report's schedule under other values of its seed line.
type otherSeeds struct {
	Tried  int    `json:"tried"`
	Seed   uint64 `json:"seed,omitempty"`   // under which the run failed
	Is     string `json:"is,omitempty"`     // its outcome; empty: no run failed
	Reason string `json:"reason,omitempty"` // in a sentence
}

const verifyUsage = `verify FILE [--bisect]

Runs the schedule or recording of a bug report. The exit code is 0 if the run ends as the report's
last lines specify, and 1 if not. For git bisect run, --bisect exits with 0 if this build does not
have the bug, with 1 if it does, and with 125 if the result is inconclusive. A change of timing
can hide a bug from one run, so --bisect tries other values of seed before it exits with 0.

`

// verify checks a bug report by itself.
func (p *program) verify(args []string) int {
	f := p.flags("verify", verifyUsage)
	bisect := f.Bool("bisect", false, "use the exit codes of git bisect run")
	tries := f.Uint("other-seeds", 20, "with --bisect: how many other values of seed to try")
	asJSON := f.Bool("json", false, "print the result as JSON")
	if code, ended := parse(f, args); ended {
		return code
	}
	s, _, err := p.load(f, source{})
	if err == nil && s.Expected.Outcome == "" {
		err = fmt.Errorf("%s has no expected outcome; add a last line such as: outcome P1", f.Arg(0))
	}
	if err == nil && f.Changed("other-seeds") && !*bisect {
		err = errors.New("--other-seeds requires --bisect")
	}
	if err == nil && *tries > mostOtherSeeds {
		err = fmt.Errorf("--other-seeds %d: the limit is %d", *tries, mostOtherSeeds)
	}
	if err == nil && *bisect && s.Expected.Outcome == sim.Passed.String() {
		err = fmt.Errorf("%s reports a run without a violation: there is nothing to bisect", f.Arg(0))
	}
	if err != nil {
		if code := p.failed(err); !*bisect {
			return code
		}
		return exitUntestable
	}
	r := p.run(s, sim.RunOptions{}, false)
	if r.Verdict() == sim.Interrupted {
		return exitInterrupted
	}
	v := compareReport(s, r)
	if *bisect && v.Says != v.Is {
		if v.OtherSeeds = p.tryOtherSeeds(s, *tries); p.interrupted() {
			return exitInterrupted
		}
	}
	if *asJSON {
		p.printJSON(v)
	} else {
		p.printVerified(v)
		printScope(p.out, r)
		p.printOtherSeeds(v.OtherSeeds)
		if *bisect {
			fmt.Fprintln(p.out, bisectLine(bisectCode(v, r.Verdict())))
		}
	}
	switch {
	case *bisect:
		return bisectCode(v, r.Verdict())
	case r.Verdict() == sim.Broken:
		return sim.Broken.ExitCode()
	case v.True:
		return exitOK
	}
	return sim.Violated.ExitCode()
}

// compareReport compares a run with what its schedule says of an earlier one. Of the same build the
// digest has to be the same, too.
func compareReport(s *sim.Schedule, r *sim.Result) *verified {
	is := r.Expected()
	v := &verified{
		Says: s.Expected.Outcome, Is: is.Outcome, Reason: r.Reason(), Digest: is.Digest, Told: s.Expected.Digest,
		Same: s.Expected.Digest == is.Digest, Build: sim.Build(), Written: s.Build,
		Unchecked: gapsOf(r),
	}
	v.True = v.Says == v.Is && (v.Same || s.Expected.Digest == "" || v.Written != v.Build)
	return v
}

// tryOtherSeeds runs a report's schedule under other seed values, until one has the report's outcome.
func (p *program) tryOtherSeeds(s *sim.Schedule, tries uint) *otherSeeds {
	o := &otherSeeds{}
	for _, c := range otherseeds.Of(s, int(tries)) {
		if o.Is == s.Expected.Outcome || p.interrupted() {
			break
		}
		o.Tried++
		r := p.run(c, sim.RunOptions{}, false)
		if is := r.Expected().Outcome; is == s.Expected.Outcome ||
			r.Verdict() == sim.Violated || r.Verdict() == sim.Broken {
			o.Seed, o.Is, o.Reason = c.Seed, is, r.Reason()
		}
	}
	return o
}

const mostOtherSeeds = 10_000

func (p *program) printOtherSeeds(o *otherSeeds) {
	switch {
	case o == nil || o.Tried == 0:
	case o.Is == "":
		fmt.Fprintf(p.out, "no violation under %s\n", sim.Count(o.Tried, "other seed value"))
	default:
		table.Paragraph(p.out, "", fmt.Sprintf("with seed %d this build ends with %s: %s",
			o.Seed, o.Is, o.Reason))
	}
}

// bisectCode is 1 for a build that has the report's bug, and 0 for one that passes. One that fails
// otherwise tells nothing.
func bisectCode(v *verified, verdict sim.Verdict) int {
	switch {
	case v.Says == v.Is || v.Says == v.OtherSeeds.Is:
		return 1
	case verdict == sim.Passed && v.OtherSeeds.Is == "":
		return 0
	}
	return exitUntestable
}

func bisectLine(code int) string {
	switch code {
	case exitOK:
		return "bisect: good"
	case exitUntestable:
		return "bisect: skip, because the run is inconclusive or fails in another way; " +
			"shrink the schedule first"
	}
	return "bisect: bad"
}

func (p *program) printVerified(v *verified) {
	answer := "true"
	if !v.True {
		answer = "not true"
	}
	if v.True == (v.Says == v.Is) {
		fmt.Fprintf(p.out, "%s: the report says %s, and this build ends with %s", answer, v.Says, v.Is)
	} else {
		fmt.Fprintf(p.out, "%s: this build ends with %s, too, but in another way", answer, v.Is)
	}
	if v.Reason != "" {
		fmt.Fprintf(p.out, ": %s", v.Reason)
	}
	fmt.Fprintln(p.out)
	switch {
	case v.Same:
		fmt.Fprintf(p.out, "the run is identical, digest %s\n", v.Digest)
	case v.Written != v.Build && v.Told != "":
		fmt.Fprintf(p.out, "the report was written by %s, this is %s: the runs differ, digest %s\n", v.Written, v.Build, v.Digest)
	case v.Told == "":
		fmt.Fprintf(p.out, "digest %s\n", v.Digest)
	default:
		fmt.Fprintf(p.out, "the run differs: digest %s, and the report has %s\n", v.Digest, v.Told)
	}
}
