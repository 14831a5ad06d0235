package appfuzz

import (
	"regexp"
	"strings"

	"github.com/lockstep/lockstep/internal/base/safetext"
)

var (
	// frameworkFrame is a line of a JVM stack trace in the JDK or in a test runner.
	frameworkFrame = regexp.MustCompile(`(?m)^[ \t]+(at )?(app//)?` +
		`(java\.base/|jdk\.|org\.junit\.|org\.apache\.maven\.|org\.gradle\.|worker\.org\.gradle\.)` +
		`\S+\([^()\n]*\)\r?\n`)
	// assertion is the message of a failed assertion of JUnit, AssertJ, Python or Node.js.
	assertion = regexp.MustCompile(`(?m)\b(?:Assertion(?:Failed)?Error|ComparisonFailure)` +
		`(?: \[ERR_ASSERTION\])?:\s+(\S.*)|^E +(assert .*)`)
)

// withoutFrameworkFrames shortens JVM stack traces. One of JUnit has some 70 frames, which would
// push the assertion's message out of a report.
func withoutFrameworkFrames(output string) string {
	return frameworkFrame.ReplaceAllString(output, "")
}

// WithAssertion adds to a command's exit status the first failed assertion in its output.
func WithAssertion(status, output string) string {
	const most = 160
	m := assertion.FindStringSubmatch(output)
	if m == nil {
		return status
	}
	message := []rune(strings.TrimSpace(m[1] + m[2]))
	if len(message) > most {
		message = append(message[:most], '…')
	}
	return status + ": " + safetext.Line(string(message))
}
