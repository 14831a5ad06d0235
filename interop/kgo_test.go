package main

import (
	"errors"
	"testing"
)

func TestAFailedBrokerTestComesWithItsLastMessages(t *testing.T) {
	const out = `=== RUN   TestA
    a_test.go:3: begun
    a_test.go:4: phase 1
    a_test.go:5: phase 2
=== CONT  TestB
    b_test.go:7: fine
=== NAME  TestA
    a_test.go:9: timed out
    a_test.go:2: unable to delete share group "g": NON_EMPTY_GROUP
    a_test.go:1: FAILED TESTING -- NOT DELETING TOPIC t
--- PASS: TestB (0.10s)
--- FAIL: TestA (240.00s)
`
	err := judgeKgo(out, true, nil)
	if err == nil || err.Error() != "fail: TestA (timed out) (phase 2) (phase 1)" {
		t.Errorf("the error is %v", err)
	}
}

func TestACrashOfTheBrokerTestsComesWithItsCause(t *testing.T) {
	const cause = "panic: test timed out after 10m0s"
	err := judgeKgo("=== RUN   TestA\n"+cause+"\n\ngoroutine 1:\n", true, errors.New("exit status 2"))
	if err == nil || err.Error() != cause {
		t.Errorf("the error is %v", err)
	}
}
