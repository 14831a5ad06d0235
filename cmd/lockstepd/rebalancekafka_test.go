package main

import (
	"testing"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// make rebalance-test runs this test.
func TestKafkaClusterIsRebalancedAndDecommissioned(t *testing.T) {
	c := newKafkas(t, 3, "log.cleaner.dedupe.buffer.size=2097152",
		"broker.session.timeout.ms=600000", "initial.broker.registration.timeout.ms=600000")
	mustSucceed(t, c.Format())
	startKafkas(t, c.Nodes...)
	m := newMoving(t, c.Addrs())
	m.interruptAndResume()
	m.growAndShrink(20, 100, func() {
		for range 2 {
			_, err := c.Add(installedKafka(t))
			mustSucceed(t, err)
		}
		added := c.Nodes[3:]
		mustSucceed(t, harness.Each(added, func(n *harness.Node) error { return n.Format() }))
		startKafkas(t, added...)
	})
	m.expect("rebalance --uncordon 4,5 --execute", exitOK)
	m.expectEven(5)
}
