package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
)

// No session expires during these tests, so only fast fail-over can move a partition.
const endlessSession = `
broker.session.timeout.ms=600000
broker.heartbeat.interval.ms=200
replica.lag.time.max.ms=600000
controller.quorum.fetch.timeout.ms=10000
`

// activeNode returns the node whose log has the last change to an active controller.
func activeNode(t *testing.T, nodes []*proc) (active *proc) {
	t.Helper()
	eventually(t, "one controller is active", func() bool {
		for _, p := range nodes {
			log := p.logged()
			if strings.LastIndex(log, "became the active") > strings.LastIndex(log, "resigned as the active") {
				active = p
			}
		}
		return active != nil
	})
	return active
}

func TestKilledNodeIsReplacedAndReturnsWithinItsSession(t *testing.T) {
	t.Parallel()
	const partitions = 6
	nodes := newCluster(t, 3, endlessSession)
	seeds := addrs(nodes)
	client := newClient(t, seeds)
	createTopic(t, client, partitions, 3, "2")
	w := startWorkload(t, seeds, partitions)
	w.awaitProgressEverywhere(50)
	for _, distance := range []int{1, 0} { // a broker, then the active controller
		if distance == 0 { // from now on each broker is the last in-sync replica of a partition
			if _, err := kadm.NewClient(client).CreateTopic(deadline(t), 3, 1, nil, "single"); err != nil {
				t.Fatal(err)
			}
		}
		at := (slices.Index(nodes, activeNode(t, nodes)) + distance) % len(nodes)
		nodes[at].kill()
		line := fmt.Sprintf("broker %d is fenced early", at+1)
		eventually(t, "a controller logs: "+line, func() bool {
			return slices.ContainsFunc(nodes, func(p *proc) bool { return strings.Contains(p.logged(), line) })
		})
		w.awaitProgressEverywhere(50)
		nodes[at].start()
		nodes[at].awaitReady()
		awaitFullISR(t, kadm.NewClient(client), 3)
	}
	killAllAndRestart(nodes)
	w.awaitProgressEverywhere(50)
	w.stop()
	w.verify(seeds)
}

func TestSecondProcessDoesNotGetTheIDOfALiveBroker(t *testing.T) {
	t.Parallel()
	ports := freePorts(t, 3)
	common := fmt.Sprintf("controller.quorum.voters=1@127.0.0.1:%d\ncontroller.listener.names=CONTROLLER\n%s",
		ports[0], endlessSession)
	node := func(name string, id int, role, listener string, port int) *proc {
		p := newProc(t, name, "--config", "server.properties")
		write(t, filepath.Join(p.dir, "server.properties"), fmt.Sprintf(
			"node.id=%d\nprocess.roles=%s\nlisteners=%s://127.0.0.1:%d\n%s", id, role, listener, port, common))
		return p
	}
	controller := node("controller", 1, "controller", "CONTROLLER", ports[0])
	broker := node("broker", 2, "broker", "PLAINTEXT", ports[1])
	twin := node("twin", 2, "broker", "PLAINTEXT", ports[2])
	startAll([]*proc{controller, broker})
	meta, err := os.ReadFile(filepath.Join(broker.data(), "meta.properties"))
	if err == nil {
		err = os.MkdirAll(twin.data(), 0o755)
	}
	if err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(twin.data(), "meta.properties"), string(meta)) // as on a cloned disk
	twin.start()
	twin.awaitLog("DUPLICATE_BROKER_REGISTRATION")
	if strings.Contains(controller.logged(), "early") {
		t.Error("the controller ended the session of a live broker")
	}
}
