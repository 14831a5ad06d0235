package main

import "testing"

func TestAFailedBrokerTestComesWithItsLastMessages(t *testing.T) {
	const out = `=== RUN   TestA
    a_test.go:3: begun
=== CONT  TestB
    b_test.go:7: fine
=== NAME  TestA
    a_test.go:9: timed out
    a_test.go:2: topic kept
--- PASS: TestB (0.10s)
--- FAIL: TestA (240.00s)
`
	err := judgeKgo(out, true, nil)
	if err == nil || err.Error() != "fail: TestA (begun) (timed out) (topic kept)" {
		t.Errorf("the error is %v", err)
	}
}
