package check

import (
	"regexp"
	"strings"
	"testing"
)

// A verdict is a sentence: the promise, what it was about and its fate; then the first cause, with who and when.
var (
	aboutSomething = regexp.MustCompile(`^P\d+ broken: .*(\w-\d+(@\d+)?|broker \d|node \d|nodes \d|leader \d|controller \d|quorum|metadata|producer \d|transactional id)`)
	aCause         = regexp.MustCompile(`^(broker|node|leader|controller|consumer|producer|nothing|the metadata) .* (at|before|until) \d+\.\d{3} s$`)
)

// checkSentence is asked of every violation that any test of this package provokes.
func checkSentence(t *testing.T, v *Violation) {
	t.Helper()
	if !aboutSomething.MatchString(v.Text) || !strings.HasPrefix(v.Text, v.Promise+" broken: ") {
		t.Errorf("%s: the sentence names no promise or nothing that it is about: %s", v.Checker, v.Text)
	}
	if !aCause.MatchString(v.FirstCause) {
		t.Errorf("%s: the first cause does not say who did what and when: %q in: %s", v.Checker, v.FirstCause, v.Error())
	}
}

func TestSentencesHaveTheirShape(t *testing.T) {
	for _, v := range []Violation{{
		Promise: "P1", Checker: "I1",
		Text:       "P1 broken: record orders-2@1841 (acknowledged to producer 3 at 12.402 s with acks=all) is missing from leader 2's log",
		FirstCause: "broker 1 truncated to its high watermark at 12.611 s",
	}} {
		checkSentence(t, &v)
	}
	for _, bad := range []string{"", "broker 1 truncated", "at 12.611 s", "it happened at 1 s"} {
		if aCause.MatchString(bad) {
			t.Errorf("%q is no cause", bad)
		}
	}
}
