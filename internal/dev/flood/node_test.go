//go:build memory && linux

package flood

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/internal/testkit/harness"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The ports of a node, counted from its first.
const (
	plainPort = iota // for the neighbour and other nodes
	floodPort
	controllerPort
	httpPort
	portsPerNode
)

// settings let the flood's user do everything, and shorten waits. They change no limit.
const settings = `
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,FLOOD:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT
controller.listener.names=CONTROLLER
sasl.enabled.mechanisms=PLAIN
listener.name.flood.plain.sasl.jaas.config=\
  org.apache.kafka.common.security.plain.PlainLoginModule required user_flood="secret";
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
allow.everyone.if.no.acl.found=true
super.users=User:ANONYMOUS
delegation.token.secret.key=secret
http.profiles.enable=true
connection.failed.authentication.delay.ms=0
broker.session.timeout.ms=4000
broker.heartbeat.interval.ms=200
group.initial.rebalance.delay.ms=0
group.streams.initial.rebalance.delay.ms=0
group.consumer.assignment.interval.ms=0
group.share.assignment.interval.ms=0
group.streams.assignment.interval.ms=0
`

// node is a lockstepd whose cap is its memory.max.bytes.
type node struct {
	*harness.Capped // the latest start
	dir             string
	firstPort       int
	isKilled        bool // by the test
}

func (n *node) addr(port int) string { return harness.Addr(n.firstPort + port) }

func (n *node) configure(id int, voters []string, coordinators int) error {
	text := settings + fmt.Sprintf("node.id=%d\nmemory.max.bytes=%d\n", id, memoryCap) +
		fmt.Sprintf("listeners=PLAINTEXT://%s,FLOOD://%s,CONTROLLER://%s\nhttp.listeners=%s\n",
			n.addr(plainPort), n.addr(floodPort), n.addr(controllerPort), n.addr(httpPort)) +
		fmt.Sprintf("controller.quorum.voters=%s\n", strings.Join(voters, ","))
	for _, topic := range []string{
		"offsets.topic", "transaction.state.log", "share.coordinator.state.topic",
	} {
		text += fmt.Sprintf("%s.replication.factor=%d\n", topic, len(voters))
		text += fmt.Sprintf("%s.num.partitions=%d\n", topic, coordinators)
	}
	text += fmt.Sprintf("default.replication.factor=%d\n", len(voters))
	text += fmt.Sprintf("transaction.state.log.min.isr=%d\n", len(voters)/2+1)
	text += fmt.Sprintf("share.coordinator.state.topic.min.isr=%d\n", len(voters)/2+1)
	return os.WriteFile(filepath.Join(n.dir, "server.properties"), []byte(text), 0o600)
}

func (n *node) start() (err error) {
	cmd := harness.Command(context.Background(), *program, "--config", "server.properties")
	cmd.Dir, n.isKilled = n.dir, false
	n.Capped, err = harness.StartCapped(cmd, filepath.Join(n.dir, "log"), memoryCap)
	return err
}

func (n *node) kill() {
	n.isKilled = true
	n.Kill()
}

// askCoordinators fails while a group or transaction coordinator is loading.
func (n *node) askCoordinators() error {
	c := newClient(n)
	defer c.close()
	_, groups := c.request(n.addr(plainPort), "admin",
		&kmsg.ListGroupsRequest{StatesFilter: []string{"Dead"}})
	_, transactions := c.request(n.addr(plainPort), "admin",
		&kmsg.ListTransactionsRequest{StateFilters: []string{"Dead"}})
	return errors.Join(groups, transactions)
}

// failure returns why the node is not running, or nil.
func (n *node) failure() error {
	if n.Capped == nil {
		return nil
	}
	if err := n.Exceeded(); err != nil || n.Running() {
		return err
	}
	return fmt.Errorf("the node has exited: %v\n%s", n.Wait(), harness.Tail(n.Log()))
}

// heap returns the bytes that a garbage collection leaves. For a release without profiles it
// returns all anonymous memory.
func (n *node) heap() (int64, error) {
	var bytes int64
	for range 2 { // a sync.Pool survives one collection
		page, err := n.get("/debug/pprof/heap?gc=1&debug=1")
		if bytes = sumOf(string(page), "# HeapAlloc"); bytes <= maxHeap {
			return cmp.Or(bytes, n.Memory()), err
		}
	}
	return bytes, fmt.Errorf("the heap has %d KiB between requests; the limit is %d KiB",
		bytes>>10, maxHeap>>10)
}

// counted returns the bytes of the clients' state, by the node's own count.
func (n *node) counted() (int64, error) {
	page, err := n.get("/metrics")
	return sumOf(string(page), "lockstep_memory_state_used_bytes"), err
}

func (n *node) get(path string) ([]byte, error) {
	resp, err := (&http.Client{Timeout: patience}).Get("http://" + n.addr(httpPort) + path)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	return io.ReadAll(resp.Body)
}

// sumOf adds up the numbers that end the lines of a metric.
func sumOf(page, metric string) (sum int64) {
	for line := range strings.Lines(page) {
		if strings.HasPrefix(line, metric+" ") || strings.HasPrefix(line, metric+"{") {
			words := strings.Fields(line)
			value, _ := strconv.ParseFloat(words[len(words)-1], 64)
			sum += int64(value)
		}
	}
	return sum
}
