package run

import "testing"

// The checkers see no records after the fork, so they must not compare later responses.
func TestResponsesAfterAForkAreNoViolation(t *testing.T) {
	r := Run(mustParse(t, `seed 1
for 12s
settle 90s
cluster brokers=3 voters=3 combined=true
topic name=t0 partitions=1 rf=3 min.isr=2
transactions version=1 partitions=1 rf=3 min.isr=2 compact=true
txn ids=2 topics=t0 interval=50ms batches=1 records=1 size=100 timeout=10s delivery=1.5s churn=1s
fault label=r kind=replaced-majority at=1s for=4s target=controller size=2
`), RunOptions{})
	if r.Verdict() != Inconclusive || r.cutShort() == nil || r.Stats.Compared["I44"] == 0 {
		t.Errorf("%s: %s; I44 compared %d", r.Verdict(), r.Reason(), r.Stats.Compared["I44"])
	}
}
