package main

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
)

// No session expires and no follower lags for long enough, so only the silence timeout can take a
// stopped broker out of an ISR. It is long so that a busy machine causes no mistaken fence.
const onlySilence = `
broker.session.timeout.ms=600000
replica.lag.time.max.ms=600000
broker.silence.timeout.ms=6000
controller.quorum.fetch.timeout.ms=5000
`

func TestStoppedNodeLosesItsPartitionsAndReturns(t *testing.T) {
	t.Parallel()
	for distance, c := range []struct{ role, reason string }{
		{"the active controller", "has not reached its successor"},
		{"a broker", "no metadata fetch"},
	} {
		t.Run(c.role, func(t *testing.T) {
			t.Parallel()
			nodes := newCluster(t, 3, onlySilence)
			client := newClient(t, addrs(nodes))
			createTopic(t, client, 3, 3, "2")
			awaitFullISR(t, kadm.NewClient(client), 3)
			at := (slices.Index(nodes, activeNode(t, nodes)) + distance) % len(nodes)
			others := slices.Delete(slices.Clone(nodes), at, at+1)
			awaitLine := func(format string) {
				line := fmt.Sprintf(format, at+1)
				eventually(t, "a controller logs: "+line, func() bool {
					return slices.ContainsFunc(others, func(p *proc) bool {
						return strings.Contains(p.logged(), line)
					})
				})
			}

			nodes[at].signal(syscall.SIGSTOP)
			awaitLine("broker %d is fenced early")
			if log := activeNode(t, others).logged(); !strings.Contains(log, c.reason) {
				t.Errorf("the fence has another reason:\n%s", log)
			}
			w := startWorkload(t, addrs(others), 3)
			w.awaitProgressEverywhere(50)

			nodes[at].signal(syscall.SIGCONT)
			awaitLine("broker %d was fenced early, but is alive")
			awaitFullISR(t, kadm.NewClient(client), 3)
			w.awaitProgressEverywhere(50)
			w.stop()
			w.verify(addrs(nodes))
		})
	}
}
