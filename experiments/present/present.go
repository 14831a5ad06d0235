// Package present plays an experiment for its command, and prints what came of it in the form that is asked for.
package present

import (
	"encoding/json"
	"fmt"
	"io"
	"os"

	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/lockstep/lockstep/sim"
	"github.com/spf13/pflag"
)

// The exit codes that are no verdict, as of every command of lockstep.
const (
	ExitOK          = 0
	ExitUsage       = 2
	ExitBroken      = 4
	ExitInterrupted = 130
)

// Help prints the help of the experiment that f is named after. example has only the flags.
func Help(out io.Writer, question, example string, f *pflag.FlagSet) {
	command := "lockstep experiment " + f.Name()
	text := terminal.Introduction(question, command+" "+example)
	terminal.Help(out, text+"usage: "+command+" [--seeds N]", f)
}

// Answer is what an experiment has found out. It is also what --json prints.
type Answer interface {
	Print(w io.Writer)
	WriteSVG(w io.Writer) error
	ExitCode() int
}

// Form is how an answer is told.
type Form struct {
	SVG  string // a file for the picture; empty: none
	JSON bool
}

// Play plays so many runs with a line of progress, tells their answer, and returns the exit code.
func (f *Form) Play(runs uint64, play func(progress func(done uint64)) Answer, out, errOut io.Writer) int {
	var picture *os.File
	if f.SVG != "" {
		var err error
		if picture, err = os.Create(f.SVG); err != nil { // before the work, not after it
			fmt.Fprintf(errOut, "lockstep: %v\n", err)
			return ExitUsage
		}
		defer picture.Close()
	}
	progress := sim.NewProgress(errOut, runs)
	answer := play(func(done uint64) { progress.Show(done, "runs") })
	progress.Clear()
	if picture != nil {
		if err := answer.WriteSVG(picture); err != nil {
			fmt.Fprintf(errOut, "lockstep: %v\n", err)
			return ExitBroken
		}
	}
	if f.JSON {
		encoder := json.NewEncoder(out)
		encoder.SetIndent("", "  ")
		_ = encoder.Encode(answer)
	} else {
		answer.Print(out)
	}
	return answer.ExitCode()
}
