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
	// unindented is a line with a word that starts in the first column.
	unindented = regexp.MustCompile(`(?m)^(\S.*)?\pL.*`)
	// crash is the line of a panic of Go, or of an uncaught exception of Java, Python or Node.js.
	crash = regexp.MustCompile(`(?m)^(panic: .*)|^(?:Exception in thread ".*?" |E +)?` +
		`((?:\w+\.)*\w*(?:Error|Exception): .*)`)
)

// withoutFrameworkFrames shortens JVM stack traces. One of JUnit has some 70 frames, which would
// push the assertion's message out of a report.
func withoutFrameworkFrames(output string) string {
	return frameworkFrame.ReplaceAllString(output, "")
}

// WithAssertion adds to a command's exit status the first failed assertion in its output, or else
// the last crash.
func WithAssertion(status, output string) string {
	m := assertion.FindStringSubmatch(output)
	if m == nil {
		if crashes := crash.FindAllStringSubmatch(output, -1); crashes != nil {
			m = crashes[len(crashes)-1]
		}
	}
	if m == nil {
		return status
	}
	return withMessage(status, m[1]+m[2])
}

// WithCause is WithAssertion, or else adds the output's last line. It prefers one that has a word
// and is not indented, because a stack trace or a dumped object may follow the message.
func WithCause(status, output string) string {
	if reason := WithAssertion(status, output); reason != status {
		return reason
	}
	lines := unindented.FindAllString(output, -1)
	if lines == nil {
		lines = strings.Split(strings.TrimSpace(output), "\n")
	}
	if last := lines[len(lines)-1]; last != "" {
		return withMessage(status, last)
	}
	return status
}

// withMessage adds a line of a command's output to its exit status.
func withMessage(status, line string) string {
	const most = 160
	message := []rune(strings.TrimSpace(line))
	if len(message) > most {
		message = append(message[:most], '…')
	}
	return status + ": " + safetext.Line(string(message))
}
