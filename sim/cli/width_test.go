package cli

import (
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"
)

func checkWidth(t *testing.T, columns int, command []string, out string) {
	t.Helper()
	for line := range strings.Lines(out) {
		if n := utf8.RuneCountInString(strings.TrimSuffix(line, "\n")); n > columns {
			t.Errorf("%v: a line has %d columns, the terminal %d:\n%s", command, n, columns, line)
		}
	}
}

func TestFuzzEndsWithOneScreen(t *testing.T) {
	t.Setenv("COLUMNS", "")
	for next, flags := range map[string][]string{ // order: each alone
		"next: lockstep fuzz --seeds 4..6": {"--seeds", "3"},
		"next: lockstep explain --seed ":   {"--seeds", "30", "--strict", "acks-0", "--kind", "large"},
	} {
		command := append([]string{"fuzz", "--no-canary"}, flags...)
		_, out, stderr := call(command...)
		checkWidth(t, 100, command, out+stderr)
		if lines := strings.Count(out+stderr, "\n"); lines > 24 || !strings.Contains(out, next) {
			t.Errorf("%v: %d lines, which must have %q:\n%s%s", command, lines, next, stderr, out)
		}
	}
}

func TestTablesFitTheTerminal(t *testing.T) {
	const columns = 80
	t.Setenv("COLUMNS", strconv.Itoa(columns))
	for _, command := range [][]string{
		{"help"}, {"help", "all"},
		{"promises"}, {"promises", "--excuses"}, {"promises", "--checkers"}, {"faults"},
		{"lesson"}, {"lesson", "--facts"}, {"lesson", "cap"}, {"experiment", "--help"},
		{"experiment", "racks", "--seeds", "1"},
		{"experiment", "availability", "--seeds", "1", "--rows", "rf3-isr2-one-clean$"},
		{"fuzz", "--seeds", "2", "--no-canary", "--details", "--buggify", "--coverage"},
		{"fuzz", "--help"}, {"ctl", "--help"}, {"serve", "--help"}, {"rebuild", "--help"},
		{"campaign", "--help"}, {"class", "--help"}, {"verdict", "--help"},
		{"replay", "--seed", "1", "--length", "2s"},
	} {
		code, out, stderr := call(command...)
		if code != exitOK {
			t.Errorf("%v: exit code %d: %s", command, code, stderr)
		}
		checkWidth(t, columns, command, out)
	}
}
