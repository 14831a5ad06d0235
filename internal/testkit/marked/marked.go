// Package marked has the inputs of the test that secrets stay secret and text stays text. The
// simulator and the daemon each put them into their inputs, and pass their outputs to Check.
package marked

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/internal/base/safetext"
)

const (
	// Secret is a password that no output may contain.
	Secret = "Hunter2Secret"
	// Text has a space, quotes, a formula, escape sequences, a forged line and invalid UTF-8.
	Text = "a b\"c\\;=1+1;\x1b[2J\u009b1A\u202e\r\n" + forged + " \xff"

	forged = "FORGED"
)

// URL returns a URL of a host with Secret as its password and in its query.
func URL(host string) string {
	return fmt.Sprintf("http://user:%s@%s/keys?key=%[1]s", Secret, host)
}

// Check fails the test if an output has Secret, or a part of Text that does not stay text.
func Check(t testing.TB, name, output string) {
	t.Helper()
	for line := range strings.Lines(output) {
		plain := strings.NewReplacer("\n", "", "\t", "").Replace(line)
		switch {
		case strings.Contains(line, Secret):
			t.Errorf("%s reveals the secret: %.300q", name, line)
		case safetext.Line(plain) != plain:
			t.Errorf("%s has control characters or invalid UTF-8: %.300q", name, line)
		case strings.HasPrefix(line, forged):
			t.Errorf("%s has a forged line: %.300q", name, line)
		}
	}
}
