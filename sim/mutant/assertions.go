package mutant

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/lockstep/lockstep/sim/internal/schemata"
)

// An assertion often stops a mutant before its checker can see it. So a build with mutants of the
// suite gets a switch for the core's assertions. Only the compiler's overlay has that switch.

// assertion stands for a checker in a run that an assertion has stopped.
const assertion = "invariant"

const (
	checkFile = "core/invariant/invariant.go"
	checkCall = "invariant.Check(ok, "

	switchFile   = "core/invariant/switch.go"
	switchedCall = "invariant.Check(ok || off, "
	switchSource = `package invariant

import (
	"cmp"
	"os"
)

var byDefault string

var off = cmp.Or(os.Getenv("` + schemata.AssertionsVariable + `"), byDefault) == "off"
`

	// offByDefault is a flag of go build.
	offByDefault = "-ldflags=-X " + modulePath + "/core/invariant.byDefault=off"
)

// testsChecker reports whether the mutant must be found with the assertions switched off.
func (m *Mutant) testsChecker() bool {
	return !m.outside && slices.Index(m.Checkers, assertion) != 0
}

// addAssertionSwitch adds the switch to the files of an overlay, if one of its mutants needs it.
func (w *Workshop) addAssertionSwitch(files map[string][]byte, mutants ...*Mutant) error {
	if !slices.ContainsFunc(mutants, (*Mutant).testsChecker) {
		return nil
	}
	source, err := os.ReadFile(filepath.Join(w.Root, checkFile))
	if err != nil {
		return err
	}
	if !bytes.Contains(source, []byte(checkCall)) {
		return fmt.Errorf("cannot switch assertions off: %s lacks %q", checkFile, checkCall)
	}
	files[checkFile] = bytes.ReplaceAll(source, []byte(checkCall), []byte(switchedCall))
	files[switchFile] = []byte(switchSource)
	return nil
}
