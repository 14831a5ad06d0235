package run

import (
	"strings"
	"testing"
)

func TestRunWithoutCheckersSaysSo(t *testing.T) {
	r := Run(mustParse(t, "for 1s\nsettle 30s\n"), RunOptions{Unchecked: true})
	if len(r.Unchecked) == 0 || !strings.Contains(r.Unchecked[0].Reason, "checkers") {
		t.Errorf("%s; unchecked: %+v", r.Verdict(), r.Unchecked)
	}
}
