//go:build synctests

package billing

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// Each planted bug is found and shrunk to at most three faults, which the correct service survives.
func TestFuzzFindsEveryBug(t *testing.T) {
	bugs := []Bug{IgnoredProduceError, NoIdempotence, AcksOne, CommitFirst, Zombie, ReadUncommitted}
	for _, bug := range bugs {
		t.Run(string(bug), func(t *testing.T) {
			dir, began := t.TempDir(), time.Now()
			output, _ := runTestBilling(t, dir, bug, "200")
			took := time.Since(began).Round(100 * time.Millisecond)
			files, _ := filepath.Glob(filepath.Join(dir, "testdata/kafkatest/TestBilling/*.faults"))
			if len(files) != 1 {
				t.Fatalf("the bug was not found:\n%s", output)
			}
			file, err := os.ReadFile(files[0])
			if err != nil {
				t.Fatal(err)
			}
			t.Logf("found and shrunk in %s:\n%s", took, file)
			if !regexp.MustCompile(`has \d+ invoices`).Match(file) {
				t.Errorf("the test failed for another reason:\n%s", output)
			}
			if n := strings.Count(string(file), "\nat "); n > 3 {
				t.Errorf("%d faults are left, more than 3", n)
			}
			if output, err := runTestBilling(t, dir, "", "0"); err != nil {
				t.Errorf("the correct service fails with these faults:\n%s", output)
			}
		})
	}
}

// runTestBilling runs TestBilling in a process of its own, whose files all go into dir.
func runTestBilling(t *testing.T, dir string, bug Bug, seeds string) ([]byte, error) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), self, "-test.run=^TestBilling$", "-bug="+string(bug))
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "LOCKSTEP_SEEDS="+seeds, "TMPDIR="+dir)
	return cmd.CombinedOutput()
}
