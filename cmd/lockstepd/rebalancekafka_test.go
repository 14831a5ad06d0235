package main

import (
	"fmt"
	"path/filepath"
	"testing"
)

// kafkaBrokers returns a function that starts more nodes of one Apache Kafka cluster, and returns
// their addresses. The first node is the controller, too.
func kafkaBrokers(t *testing.T) (add func(n int) []string) {
	id, controller := 0, freePorts(t, 1)[0]
	return func(n int) (seeds []string) {
		for range n {
			k := newKafka(t, "", "")
			roles, listeners := "broker", "PLAINTEXT://"+k.addr
			if id++; id == 1 {
				roles = "broker,controller"
				listeners += fmt.Sprint(",CONTROLLER://127.0.0.1:", controller)
			}
			write(t, k.properties, fmt.Sprintf("node.id=%d\nprocess.roles=%s\nlisteners=%s\n"+
				"controller.listener.names=CONTROLLER\ncontroller.quorum.voters=1@127.0.0.1:%d\n"+
				"log.dirs=%s\nlog.cleaner.dedupe.buffer.size=2097152\nbroker.session.timeout.ms=60000\n",
				id, roles, listeners, controller, filepath.Join(k.dir, "data")))
			format := k.java("kafka.tools.StorageTool", "format", "-t", "4L6g3nShT-eMCtK--X86sw",
				"-c", k.properties)
			if out, err := format.CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			t.Cleanup(func() {
				if t.Failed() {
					t.Logf("the log of %s:\n%s", k.addr, read(t, filepath.Join(k.dir, "log")))
				}
			})
			k.start()
			seeds = append(seeds, k.addr)
		}
		return seeds
	}
}

// make rebalance-test runs this test.
func TestKafkaClusterIsRebalancedAndDecommissioned(t *testing.T) {
	add := kafkaBrokers(t)
	m := newMoving(t, add(3))
	m.interruptAndResume()
	m.growAndShrink(20, 100, func() { add(2) })
	m.expect("rebalance --uncordon 4,5 --execute", exitOK)
	m.expectEven(5)
}
