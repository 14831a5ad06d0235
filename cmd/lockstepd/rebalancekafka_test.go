package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

// kafkaNode prepares a node of a cluster whose only controller is node 1.
func kafkaNode(t *testing.T, id, controllerPort int) *kafka {
	k := newKafka(t, "", "")
	roles, listeners := "broker", "PLAINTEXT://"+k.addr
	if id == 1 {
		roles = "broker,controller"
		listeners += fmt.Sprint(",CONTROLLER://127.0.0.1:", controllerPort)
	}
	write(t, k.properties, fmt.Sprintf("node.id=%d\nprocess.roles=%s\nlisteners=%s\n"+
		"controller.listener.names=CONTROLLER\ncontroller.quorum.voters=1@127.0.0.1:%d\n"+
		"log.dirs=%s\nlog.cleaner.dedupe.buffer.size=2097152\nbroker.session.timeout.ms=600000\n"+
		"initial.broker.registration.timeout.ms=600000\n",
		id, roles, listeners, controllerPort, filepath.Join(k.dir, "data")))
	return k
}

// startKafkas formats and starts nodes at the same time, and waits until each lists total brokers.
// Several JVMs may take minutes to start on a busy machine.
func startKafkas(t *testing.T, nodes []*kafka, total int) (seeds []string) {
	var formatting sync.WaitGroup
	errs := make([]error, len(nodes))
	for i, k := range nodes {
		formatting.Go(func() { errs[i] = k.format() })
	}
	formatting.Wait()
	mustSucceed(t, errors.Join(errs...))
	for _, k := range nodes {
		k.launch()
		seeds = append(seeds, k.addr)
	}
	for _, seed := range seeds {
		admin := kadm.NewClient(newClient(t, []string{seed}))
		for end := time.Now().Add(10 * patience); ; time.Sleep(200 * time.Millisecond) {
			if brokers, _ := admin.ListBrokers(deadline(t)); len(brokers) == total {
				break
			}
			if t.Failed() || time.Now().After(end) {
				t.Fatalf("Apache Kafka at %s does not list %d brokers", seed, total)
			}
		}
	}
	return seeds
}

// make rebalance-test runs this test.
func TestKafkaClusterIsRebalancedAndDecommissioned(t *testing.T) {
	var nodes []*kafka
	for id, controllerPort := 1, freePorts(t, 1)[0]; id <= 5; id++ {
		nodes = append(nodes, kafkaNode(t, id, controllerPort))
	}
	m := newMoving(t, startKafkas(t, nodes[:3], 3))
	m.interruptAndResume()
	m.growAndShrink(20, 100, func() { startKafkas(t, nodes[3:], 5) })
	m.expect("rebalance --uncordon 4,5 --execute", exitOK)
	m.expectEven(5)
}
