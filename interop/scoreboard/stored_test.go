package scoreboard

import (
	"os"
	"strings"
	"testing"
)

// The measurements take hours, so the stored page is compared in all that is not measured.
func TestStoredPageHasTheGeneratorsText(t *testing.T) {
	stored, err := os.ReadFile("../../docs/clients.md")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(Page(nil, nil)) {
		if !strings.Contains(string(stored), line) && !strings.Contains(line, "the same 0 outages") {
			t.Errorf("docs/clients.md lacks the line %q", line)
		}
	}
}
