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

// causes match the line of a report's timeline that shows each bug.
var causes = map[Bug]string{
	// A shop that fails at its start sends no Produce, so the timeline has only the fault.
	IgnoredProduceError: `shop +gets (no write acknowledged|.* does not retry: not in the log)|` +
		`fault: isolate clients|fault: lose-\w+ (InitProducerID|ApiVersions) from shop`,
	NoIdempotence: `shop +sends .* without idempotence: the log has duplicates`,
	AcksOne:       `shop +produces .* with acks=1, acknowledged by n\d and lost later`,
	// The commit is followed by a failed write or an abort, or its own response is lost.
	CommitFirst: `(?s)biller-\d +commits orders.*(not in the log|never written again)|` +
		`takes effect nevertheless|biller-\d +gets (no write acknowledged|\w+ for InitProducerID)|` +
		`fault: lose-\w+ InitProducerID from biller`,
	Zombie:          `biller-\d +writes a key and value that the log has already: invoices`,
	ReadUncommitted: `ledger +fetches invoices.* with read_uncommitted`,
	UnlistedError:   `fault: fail-request.*Fetch|ledger +fault: its Fetch fails`,
}

// Each planted bug is found and shrunk to at most three faults, which the correct service survives.
func TestFuzzFindsEveryBug(t *testing.T) {
	bugs := []Bug{
		IgnoredProduceError, NoIdempotence, AcksOne, CommitFirst, Zombie, ReadUncommitted,
		UnlistedError,
	}
	for _, bug := range bugs {
		t.Run(string(bug), func(t *testing.T) {
			dir, began := t.TempDir(), time.Now()
			search := testBilling(t, dir, bug, "200")
			output, _ := search.CombinedOutput()
			files, _ := filepath.Glob(filepath.Join(dir, "testdata/kafkatest/TestBilling/*.faults"))
			if len(files) != 1 {
				t.Fatalf("the bug was not found:\n%s", output)
			}
			file, err := os.ReadFile(files[0])
			if err != nil {
				t.Fatal(err)
			}
			cpu := search.ProcessState.UserTime() + search.ProcessState.SystemTime()
			t.Logf("found and shrunk in %.1f s (%.1f CPU seconds):\n%s",
				time.Since(began).Seconds(), cpu.Seconds(), file)
			if !regexp.MustCompile(`has \d+ invoices`).Match(file) {
				t.Errorf("the test failed for another reason:\n%s", output)
			}
			if !regexp.MustCompile(causes[bug]).Match(output) {
				t.Errorf("the report does not show the cause, %s:\n%s", causes[bug], output)
			}
			if n := strings.Count(string(file), "\nat "); n > 3 {
				t.Errorf("%d faults are left, more than 3", n)
			}
			if output, err := testBilling(t, dir, "", "0").CombinedOutput(); err != nil {
				t.Errorf("the correct service fails with these faults:\n%s", output)
			}
		})
	}
}

// testBilling runs TestBilling in a process of its own, whose files all go into dir.
func testBilling(t *testing.T, dir string, bug Bug, seeds string) *exec.Cmd {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), self, "-test.run=^TestBilling$", "-bug="+string(bug))
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "LOCKSTEP_SEEDS="+seeds, "TMPDIR="+dir)
	return cmd
}
