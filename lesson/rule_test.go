package lesson

import (
	"strings"
	"testing"
)

// Links and answers of earlier releases name no election rule.
func TestAnAnswerWithoutARuleIsGradedByKafkas(t *testing.T) {
	l := Find("8")
	answer, err := l.Solve(1)
	if err != nil {
		t.Fatal(err)
	}
	answer.Options.Properties = nil
	if g, err := l.Grade(answer, Limit{}); err != nil || !g.Passed {
		t.Fatalf("%+v, %v", g, err)
	}
	if v, err := l.View(Limit{}); err != nil || !strings.Contains(v.Rule, "kafka, as in Apache Kafka") {
		t.Fatalf("%+v, %v", v, err)
	}
}
